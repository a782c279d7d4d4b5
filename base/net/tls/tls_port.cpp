#include "base/net/tls/tls_port.hpp"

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

#include "base/net/io/descriptor_limits.hpp"
#include "base/net/io/second_timer.hpp"
#include "base/net/tls/connected_clients.hpp"
#include "base/net/tls/distinguished_name.hpp"
#include "base/net/tls/trust.hpp"

namespace troupe::tls {
namespace {

constexpr std::size_t max_handshakes = 1'000;  ///< under way; others wait in the kernel's queue
constexpr std::int64_t handshake_ms = 10'000;  ///< as long as the gateway gives a client for its first request
constexpr const char* timed_out = "the TLS handshake timed out";
constexpr std::size_t max_adopted = 5'000;  ///< connections that are silent or in a handshake
constexpr char handshake_record = 0x16;     ///< no frame length and no four-letter word begins with it
constexpr int accepts_per_turn = 64;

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
    if (silent_.size() + callers_.size() >= max_adopted)
      return tell_refusal(held->who.peer,
                          "too many clients have not sent anything yet, or have not completed their handshake");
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
  } else {
    begin_handshake(std::move(client.fd), std::move(peer));
  }
}

void tls_port::accept_some() {
  for (int i = 0; i < accepts_per_turn && callers_.size() < max_handshakes; ++i) {
    // Handshakes that end may free descriptors, so further clients wait for them in the kernel's queue.
    const bool has_descriptor = io::has_free_descriptor(io::descriptor_user::clients, clock_.get());
    if (!has_descriptor && !callers_.empty()) return stop_listening();
    sockaddr_storage from{};
    auto fd = listener_.accept(from);
    if (!fd && (errno == EINTR || errno == ECONNABORTED)) continue;
    if (!fd && (errno == EAGAIN || errno == EWOULDBLOCK)) return;
    if (!fd) {
      const std::string why = std::strerror(errno);
      stop_listening();
      if (may_log()) spdlog::error(fmt::format("{}: cannot accept connections: {}", around_.name, why));
      return;
    }
    if (!has_descriptor) {
      tell_refusal(io::name_of(from), io::no_free_descriptor);
      continue;
    }
    io::no_delay(fd.get());
    io::keep_alive(fd.get());
    begin_handshake(std::move(fd), io::name_of(from));
  }
  if (callers_.size() >= max_handshakes) stop_listening();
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
  tell_refusal(peer, s.error);
}

void tls_port::serve(shaken& s, const io::peer_name& peer) {
  record_use_of_ca(*s.secured->ssl());
  count_client(*s.secured->ssl());
  const auto* shown = SSL_get0_peer_certificate(s.secured->ssl());
  auto identity = shown != nullptr ? identity_of(*shown) : std::string();
  if (shown != nullptr && identity.empty() && may_log()) {
    spdlog::warn(
        fmt::format("{}: the certificate of {}:{} gives its client no identity; issue a certificate with a subject, a "
                    "URI or a DNS name",
                    around_.name, peer.address, peer.port));
  }
  around_.take(std::move(s), peer, std::move(identity));
}

/// A client that waits keeps the listener ready, so the loop would spin.
void tls_port::stop_listening() {
  if (std::exchange(listening_, false)) loop_.modify(listener_.fd.get(), 0);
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
  listen_again();
}

bool tls_port::may_log() {
  if (loop_.now_ms() < log_again_ms_) return false;
  log_again_ms_ = loop_.now_ms() + 1'000;
  return true;
}

}  // namespace troupe::tls
