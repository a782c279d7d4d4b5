#include "actors/tls/tls_port.hpp"

#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "actors/io/second_timer.hpp"
#include "actors/tls/distinguished_name.hpp"

namespace troupe::tls {
namespace {

constexpr std::size_t max_handshakes = 1'000;  ///< under way; others wait in the kernel's queue
constexpr std::int64_t handshake_ms = 10'000;  ///< as long as the gateway gives a client for its first request
constexpr const char* timed_out = "the TLS handshake timed out";
constexpr std::size_t max_silent = 4'096;
constexpr char handshake_record = 0x16;  ///< no frame length and no four-letter word begins with it
constexpr int accepts_per_turn = 64;
constexpr std::size_t most_held = 256;
constexpr std::ptrdiff_t most_held_of_one = 8;

}  // namespace

tls_port::tls_port(caf::actor_system& system, io::listener listener,
                   const std::shared_ptr<const live_certificates>& certificates, surroundings around)
    : around_(std::move(around)),
      listener_(std::move(listener)),
      clock_(io::second_timer()),
      loop_(system),
      handshakes_(system, certificates, [this](shaken s) {
        // What is posted can be copied, a descriptor cannot.
        loop_.post([this, held = std::make_shared<shaken>(std::move(s))] { on_shaken(*held); });
      }) {
  if (listener_.fd) loop_.watch(listener_.fd.get(), EPOLLIN, this);
  loop_.watch(clock_.get(), EPOLLIN, this);
  thread_ = std::thread([this] { loop_.run(); });
}

tls_port::~tls_port() {
  loop_.stop();
  thread_.join();
}

void tls_port::on_ready(int fd, std::uint32_t) {
  if (fd == clock_.get()) return on_second();
  if (fd == listener_.fd.get()) return accept_some();
  on_first_byte(fd);
}

void tls_port::adopt(unique_fd fd, io::peer_name peer) {
  loop_.post([this, held = std::make_shared<silent_caller>(silent_caller{std::move(fd), {std::move(peer), 0}})] {
    if (silent_.size() >= max_silent)
      return tell_refusal(held->who.peer, "too many clients have not sent anything yet");
    const int number = held->fd.get();
    held->who.deadline_ms = loop_.now_ms() + handshake_ms;
    io::no_delay(number);
    loop_.watch(number, EPOLLIN, this);
    silent_.emplace(number, std::move(*held));
  });
}

void tls_port::on_first_byte(int fd) {
  const auto found = silent_.find(fd);
  if (found == silent_.end()) return;
  char first = 0;
  const auto received = ::recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT);
  if (received < 0 && (errno == EAGAIN || errno == EINTR)) return;
  loop_.unwatch(fd);
  auto client = std::move(found->second);
  silent_.erase(found);
  if (received <= 0) return;
  auto& peer = client.who.peer;
  if (first != handshake_record) {
    shaken plain;
    plain.fd = std::move(client.fd);
    around_.take(std::move(plain), std::move(peer), {});
  } else if (callers_.size() < max_handshakes && bad_callers_.may_begin(peer.address, loop_.now_ms())) {
    begin_handshake(std::move(client.fd), std::move(peer));
  } else {
    hold_back(std::move(client.fd), std::move(peer));
  }
}

void tls_port::accept_some() {
  for (int i = 0; i < accepts_per_turn && callers_.size() < max_handshakes; ++i) {
    sockaddr_storage from{};
    auto fd = listener_.accept(from);
    if (!fd && (errno == EINTR || errno == ECONNABORTED)) continue;
    if (!fd && (errno == EAGAIN || errno == EWOULDBLOCK)) return;
    if (!fd) {
      const std::string why = std::strerror(errno);
      loop_.modify(listener_.fd.get(), 0);  // whoever waits keeps it ready: the loop would spin
      listening_ = false;
      if (may_log()) spdlog::error(fmt::format("{}: cannot accept connections: {}", around_.name, why));
      return;
    }
    io::no_delay(fd.get());
    io::keep_alive(fd.get());
    auto peer = io::name_of(from);
    if (bad_callers_.may_begin(peer.address, loop_.now_ms()))
      begin_handshake(std::move(fd), std::move(peer));
    else
      hold_back(std::move(fd), std::move(peer));
  }
  if (callers_.size() < max_handshakes || !listening_) return;
  loop_.modify(listener_.fd.get(), 0);
  listening_ = false;
}

void tls_port::begin_handshake(unique_fd fd, io::peer_name peer) {
  callers_.emplace(++last_number_, caller{std::move(peer), loop_.now_ms() + handshake_ms});
  handshakes_.begin(last_number_, std::move(fd), io::tls_stream::side::accepts);
}

void tls_port::on_shaken(shaken& s) {
  const auto found = callers_.find(s.number);
  if (found == callers_.end()) return;
  const auto peer = std::move(found->second.peer);
  callers_.erase(found);
  listen_again();
  if (s.secured) return serve(s, peer);
  if (!s.was_answered) return;  // a TCP health check, which has not attempted a handshake
  if (s.error != timed_out) bad_callers_.failed(peer.address, loop_.now_ms());  // a timeout may be our own fault
  tell_refusal(peer, s.error);
}

void tls_port::serve(shaken& s, const io::peer_name& peer) {
  bad_callers_.succeeded(peer.address);
  const auto* shown = SSL_get0_peer_certificate(s.secured->ssl());
  auto certificate = shown != nullptr ? distinguished_name(*X509_get_subject_name(shown)) : std::string();
  around_.take(std::move(s), peer, std::move(certificate));
}

void tls_port::hold_back(unique_fd fd, io::peer_name peer) {
  const auto same =
      std::count_if(held_.begin(), held_.end(), [&](const auto& one) { return one.second.address == peer.address; });
  if (same < most_held_of_one && held_.size() < most_held)
    held_.emplace_back(std::move(fd), std::move(peer));
  else
    tell_refusal(peer, "too many handshakes from this address have failed");
}

void tls_port::begin_held() {
  for (auto& [fd, peer] : std::exchange(held_, {})) begin_handshake(std::move(fd), std::move(peer));
}

void tls_port::listen_again() {
  if (listening_ || callers_.size() >= max_handshakes) return;
  loop_.modify(listener_.fd.get(), EPOLLIN);
  listening_ = true;
}

void tls_port::tell_refusal(const io::peer_name& peer, const std::string& why) {
  around_.refused(peer, why);
  if (may_log()) spdlog::warn(fmt::format("{}: refused {}:{}: {}", around_.name, peer.address, peer.port, why));
}

void tls_port::on_second() {
  io::clear_timer(clock_);
  for (const auto& [number, waiting] : callers_) {
    if (waiting.deadline_ms <= loop_.now_ms()) handshakes_.abort(number, timed_out);
  }
  std::erase_if(silent_, [&](const auto& one) {
    const bool is_overdue = one.second.who.deadline_ms <= loop_.now_ms();
    if (is_overdue) loop_.unwatch(one.first);
    return is_overdue;
  });
  bad_callers_.forget_old(loop_.now_ms());
  listen_again();
  begin_held();
}

bool tls_port::may_log() {
  if (loop_.now_ms() < log_again_ms_) return false;
  log_again_ms_ = loop_.now_ms() + 1'000;
  return true;
}

}  // namespace troupe::tls
