#include "server/http/port.hpp"

#include <spdlog/spdlog.h>
#include <sys/epoll.h>

#include <algorithm>
#include <cerrno>
#include <limits>
#include <system_error>
#include <utility>

#include "base/net/io/descriptor_limits.hpp"
#include "base/net/io/second_timer.hpp"

namespace troupe::http {
namespace {

/// From the accept to the last byte of the request, including a TLS handshake.
constexpr std::int64_t request_timeout_ms = 10'000;
/// From there to the response, and again from the response until the caller has read it.
constexpr std::int64_t response_timeout_ms = 30'000;
/// A stream may take longer, for as long as the caller reads this much within each such time.
constexpr std::uint64_t min_stream_progress_bytes = 256 << 10;
constexpr std::size_t max_unread_bytes = 32 << 20;
constexpr std::size_t small_response_bytes = 256 << 10;
/// Few enough that a caller's request is read before newer callers can displace it.
constexpr int accepts_per_turn = 8;
/// While this many requests are being handled, few connections can be displaced, so a new one would be closed almost at once. Each
/// connection then gets `undisturbed_ms` to send its request or to read its response.
constexpr std::size_t many_handled = port::max_connections / 4;
constexpr std::int64_t undisturbed_ms = 1'000;

}  // namespace

// The watch is edge-triggered, because the pipe stays readable while the engine waits for a slow caller.
port::watched_stream::watched_stream(port& owner, std::shared_ptr<const body_stream> stream)
    : loop(owner.loop_),
      source(std::move(stream)),
      is_watched(loop.try_watch(source->pipe.get(), EPOLLIN | EPOLLET, &owner)) {}

port::watched_stream::~watched_stream() {
  if (is_watched) loop.unwatch(source->pipe.get());
}

port::port(caf::actor_system& system, io::listener listener, options how)
    : options_(std::move(how)),
      listener_(std::move(listener)),
      clock_(io::second_timer()),
      loop_(system),
      // The engine keeps the socket of a closed connection until its handler has returned.
      engine_(
          4 * max_connections, options_.max_body_bytes,
          [this](std::uint64_t id, request received) { on_request(id, std::move(received)); }, options_.check_headers) {
  for (const int fd : {listener_.fd.get(), clock_.get(), engine_.descriptor()}) loop_.watch(fd, EPOLLIN, this);
  loop_.add_hook(this);
  thread_ = std::thread([this] { loop_.run(); });
}

port::~port() { stop(); }

void port::stop() {
  if (!thread_.joinable()) return;
  loop_.stop();
  thread_.join();
  callers_.clear();
}

void port::on_ready(int fd, std::uint32_t) {
  if (fd == listener_.fd.get()) accept_some();
  if (fd == clock_.get()) on_second();
  if (fd != listener_.fd.get() && fd != engine_.descriptor()) engine_.resume_streams();
}

void port::before_wait() {
  engine_.fit_to_memory(options_.fitting_request_bytes());
  if (engine_.run()) loop_.defer([] {});  // keeps the loop from sleeping
  if (const auto count = engine_.take_memory_refusals(); count != 0 && options_.count_memory_refusals)
    options_.count_memory_refusals(count);
}

void port::accept_some() {
  for (int i = 0; i < accepts_per_turn; ++i) {
    const bool is_full = callers_.size() >= max_connections;
    const auto displaced = is_full ? connection_to_displace() : 0;
    if (is_full && displaced == 0) return set_accepting(false);
    sockaddr_storage from{};
    auto socket = listener_.accept(from);
    if (!socket && (errno == EINTR || errno == ECONNABORTED)) continue;
    if (!socket && errno == EAGAIN) return;
    if (!socket || !io::may_keep_descriptor(io::descriptor_user::http, socket.get())) {
      const auto why = socket ? std::string(io::no_free_descriptor) : std::generic_category().message(errno);
      if (!std::exchange(accept_fails_, true))
        spdlog::error(fmt::format("{}: cannot accept connections: {}; retrying every second", options_.name, why));
      return set_accepting(false);  // the waiting caller keeps the socket ready, so the loop would spin
    }
    if (std::exchange(accept_fails_, false)) spdlog::info(options_.name + ": accepting connections again");
    callers_.erase(displaced);
    admit(std::move(socket), io::name_of(from).address);
  }
}

void port::admit(unique_fd socket, std::string address) {
  io::no_delay(socket.get());
  const auto id = ++last_id_;
  connection::options how;
  if (options_.certificates) how.tls = options_.certificates->context();
  how.allows_plain = options_.allows_plain;
  how.attach = [this, id](unique_fd end) { return engine_.add(id, std::move(end)); };
  how.finished = [this, id] {
    callers_.erase(id);
    if (!accept_fails_) set_accepting(true);
  };
  auto& added = callers_[id];
  added.address = std::move(address);
  added.idle_since_ms = loop_.now_ms();
  added.deadline_ms = loop_.now_ms() + request_timeout_ms;
  added.relay = std::make_unique<connection>(loop_, std::move(socket), std::move(how));
  added.relay->advance();
}

std::uint64_t port::connection_to_displace() const {
  std::map<std::string_view, std::size_t> per_address;
  std::size_t handled = 0;
  for (const auto& [id, one] : callers_) {
    if (one.relay->has_responded()) return id;
    ++per_address[one.address];
    if (one.is_being_handled) ++handled;
  }
  std::uint64_t chosen = 0;
  std::size_t most = 0;
  for (const auto& [id, one] : callers_) {
    if (one.is_being_handled || one.stream || per_address[one.address] <= most) continue;
    if (handled >= many_handled && loop_.now_ms() - one.idle_since_ms < undisturbed_ms) continue;
    chosen = id;
    most = per_address[one.address];
  }
  return chosen;
}

void port::set_accepting(bool accepting) {
  if (std::exchange(is_accepting_, accepting) != accepting)
    loop_.modify(listener_.fd.get(), accepting ? std::uint32_t{EPOLLIN} : 0);
}

void port::on_request(std::uint64_t id, request received) {
  const auto found = callers_.find(id);
  if (found == callers_.end()) return engine_.respond(id, {});  // nobody reads it
  auto& one = found->second;
  one.is_being_handled = true;
  const bool has_own_timeout = options_.has_own_timeout && options_.has_own_timeout(received);
  one.deadline_ms = has_own_timeout ? std::numeric_limits<std::int64_t>::max() : loop_.now_ms() + response_timeout_ms;
  received.address = one.address;
  received.certificate = one.relay->certificate();
  options_.handle(std::move(received), [this, id](response answer) {
    loop_.post([this, id, answer = std::move(answer)]() mutable { on_response(id, std::move(answer)); });
  });
}

void port::on_response(std::uint64_t id, response answer) {
  if (const auto found = callers_.find(id); found != callers_.end()) {
    found->second.is_being_handled = false;
    found->second.idle_since_ms = loop_.now_ms();
    found->second.deadline_ms = loop_.now_ms() + response_timeout_ms;
    found->second.response_bytes = answer.body.size();
    if (answer.stream) found->second.stream = std::make_unique<watched_stream>(*this, answer.stream);
    if (answer.body.size() > small_response_bytes) limit_unread_responses(id);
  }
  engine_.respond(id, std::move(answer));
  if (!accept_fails_) set_accepting(true);
}

/// Closes the oldest connections that hold a large response.
void port::limit_unread_responses(std::uint64_t newest) {
  const auto unread = [](const caller& one) { return one.relay->has_responded() ? 0 : one.response_bytes; };
  const auto limit_bytes = 4 * std::min(max_unread_bytes / 4, options_.fitting_request_bytes());
  std::size_t total = 0;
  for (const auto& [id, one] : callers_) total += unread(one);
  for (auto at = callers_.begin(); at != callers_.end() && total > limit_bytes;) {
    if (at->first == newest || unread(at->second) <= small_response_bytes) {
      ++at;
      continue;
    }
    total -= unread(at->second);
    spdlog::warn(fmt::format("{}: closed a connection from {}: unread responses exceed {} MiB", options_.name,
                             at->second.address, limit_bytes >> 20));
    at = callers_.erase(at);
  }
}

void port::renew_deadlines_of_streams() {
  for (auto& [id, one] : callers_) {
    if (!one.stream) continue;
    const auto sent = engine_.streamed_bytes(id);
    if (sent < one.stream->bytes_at_renewal + min_stream_progress_bytes) continue;
    one.stream->bytes_at_renewal = sent;
    one.deadline_ms = loop_.now_ms() + response_timeout_ms;
  }
}

void port::on_second() {
  io::clear_timer(clock_);
  renew_deadlines_of_streams();
  std::erase_if(callers_, [this](const auto& one) { return one.second.deadline_ms <= loop_.now_ms(); });
  set_accepting(true);
  if (options_.each_second) options_.each_second();
}

}  // namespace troupe::http
