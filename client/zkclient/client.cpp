#include "client/zkclient/client.hpp"

#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "base/clock.hpp"
#include "base/text.hpp"
#include "cluster/tree/operator_login.hpp"
#include "schema/limit_errors.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::zkclient {

namespace {

constexpr int connect_timeout_ms = 5000;
/// Requests that wait for their answers: enough to keep a server busy, and no more than it lets a client have.
constexpr std::size_t most_waiting = 500;
constexpr std::size_t send_at_once = 32 << 10;
constexpr std::size_t receive_at_once = 64 << 10;

void empty_body(jute::writer&) {}

std::string no_reply_text(const client_options& options) {
  return "does not answer: no reply in " + std::to_string(options.reply_timeout_s) + " s";
}

/// Handlers refer to their callers' variables, which an exception destroys. The replies must still be consumed.
void discard_handlers(std::deque<client::answer>& waiting) {
  for (auto& handler : waiting) handler = [](zk::err, jute::reader&) {};
}

}  // namespace

client::client(client_options options) : options_(std::move(options)) {
  std::string problems;
  bool was_closed = false;
  for (const auto& server : split_list(options_.servers)) try {
      connect(server);
      open_session();
      return;
    } catch (const connection_lost& e) {
      append_item(problems, "; ", e.what());
      was_closed = was_closed || dynamic_cast<const connection_closed*>(&e) != nullptr;
    }
  if (was_closed) throw connection_closed(problems);
  throw connection_lost(problems.empty() ? "no server was specified" : problems);
}

client::client(unique_fd socket, client_options options) : options_(std::move(options)), server_(options_.servers) {
  adopt(std::move(socket));
  open_session();
}

client::~client() {
  if (!socket_) return;
  discard_handlers(waiting_);
  try {
    send(zk::op::close_session, empty_body, [](zk::err, jute::reader&) {});
    flush();
    if (options_.wait_for_close) wait();
  } catch (const std::exception&) {  // the session ends by its timeout
  }
  leave();
}

void client::leave() { socket_.reset(); }

void client::discard_connection() {
  leave();
  waiting_.clear();
  unsent_.clear();
  received_.clear();
  taken_ = 0;
}

void client::lose(const std::string& why) {
  discard_connection();
  throw connection_lost(server_ + ": " + (lacks_login_ ? text_of(login_required) : why));
}

void client::lose(const socket_error& failure) {
  if (failure.number != EINTR) lose(failure.what());
  leave();  // Nobody takes the answers that are still to come.
  throw interrupted();
}

void client::adopt(unique_fd socket) {
  socket_.emplace(std::move(socket), connection::wait_limit{options_.reply_timeout_s * std::int64_t{1000},
                                                            no_reply_text(options_), INT64_MAX, options_.interrupted});
}

void client::connect(const std::string& server) try {
  const auto colon = server.rfind(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == server.size())
    throw std::runtime_error("'" + server + "' is not HOST:PORT");
  auto host = server.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);  // IPv6
  server_ = server;
  host_ = host;
  const auto port = parse_integer<std::uint16_t>(server.substr(colon + 1));
  if (!port) lose("the port is not a number from 1 to 65535");
  adopt(connect_to(resolve_host(host, *port), connect_timeout_ms));
  options_.tls.secure(*socket_, {host, *port}, tls_use::session);
} catch (const socket_error& e) {
  lose(e);
}

void client::open_session() {
  jute::writer w(unsent_);
  const auto frame = w.begin_frame();
  zk::write(w, zk::connect_request{.last_zxid_seen = options_.session.last_zxid,
                                   .timeout_ms = options_.session_timeout_ms,
                                   .session = options_.session.id,
                                   .password = options_.session.password,
                                   .read_only = options_.read_only});
  w.end_frame(frame);
  flush();
  const auto reply_frame = read_frame();
  jute::reader in(reply_frame);
  const auto response = zk::read_connect_response(in);
  if (response.timeout_ms <= 0) {
    leave();
    throw session_ended(server_ + ": the session has ended");
  }
  options_.session_timeout_ms = response.timeout_ms;
  options_.session.id = response.session;
  options_.session.password = response.password;
  read_only_ = response.read_only;
  log_in(options_.sasl, host_, [this](const std::string& token) { return exchange_sasl_token(token); });
  for (const auto& one : options_.identities)
    if (!add_identity(one)) throw std::runtime_error(server_ + ": refuses an identity of scheme " + one.scheme);
  logged_in_ = true;
}

std::string client::exchange_sasl_token(const std::string& token) {
  std::string body;
  jute::writer(body).buffer(token);
  const auto answered = request(zk::op::sasl, body);
  if (answered.error != zk::err::ok)
    throw std::runtime_error(server_ + ": the SASL login was refused; the server's log has the reason");
  return std::string(jute::reader(answered.body).buffer());
}

void client::queue_request(std::int32_t xid, zk::op op, const std::function<void(jute::writer&)>& body) {
  jute::writer w(unsent_);
  const auto frame = w.begin_frame();
  w.i32(xid);
  w.i32(static_cast<std::int32_t>(op));
  body(w);
  w.end_frame(frame);
}

bool client::add_identity(const client_options::identity& who) {
  if (who.scheme != tree::operator_scheme) return authenticate(who.scheme, who.credentials).error == zk::err::ok;
  const auto challenge = authenticate(tree::challenge_scheme, tree::challenge_request).body;
  const auto proof = tree::operator_proof(who.credentials, challenge);
  if (!proof) throw std::runtime_error(server_ + tree::no_challenge_text);
  return authenticate(who.scheme, *proof).error == zk::err::ok;
}

client::reply client::authenticate(std::string_view scheme, std::string_view secret) {
  queue_request(zk::xid_auth, zk::op::auth, [&](jute::writer& w) {
    w.i32(0);  // AuthPacket.type, unused
    w.ustring(scheme);
    w.buffer(secret);
  });
  while (identity_answers_.empty()) take_frame();
  auto answered = std::move(identity_answers_.front());
  identity_answers_.pop_front();
  return answered;
}

connection& client::connected() {
  if (!socket_) throw connection_lost(server_ + ": the connection was lost");
  return *socket_;
}

void client::flush() try {
  if (unsent_.empty()) return;
  last_sent_ = clock::now();
  connected().send(std::exchange(unsent_, {}));
} catch (const socket_error& e) {
  lose(e);
}

void client::receive() try {
  std::array<char, receive_at_once> piece;
  do {
    const auto size = connected().receive(piece.data(), piece.size());
    // With TLS, the last reply and the close come in one `receive`. The next one reports the close.
    if (size == 0 && has_frame()) return;
    if (size == 0 && lacks_login_) lose("closed the connection");
    if (size == 0) {
      discard_connection();
      throw connection_closed(server_ + ": closed the connection: the server is not serving, or refused a request");
    }
    last_heard_ = clock::now();
    received_.erase(0, std::exchange(taken_, 0));
    received_.append(piece.data(), size);
  } while (socket_->has_more());
} catch (const socket_error& e) {
  lose(e);
}

bool client::has_frame() const {
  jute::reader in(std::string_view(received_).substr(taken_));
  in.buffer();
  return in.ok();
}

// An idle server of ZooKeeper 3.8.0 can leave a request unprocessed until the next one arrives (ZOOKEEPER-4537). ZooKeeper's own
// clients get past that with their pings, so a late reply causes one ping. The ping's reply restarts the timeout, like any input.
// It replaces the keep-alive that Troupe sends to a slowed client after 12 s, so an earlier ping would shorten that client's wait.
void client::ping_if_reply_is_late() try {
  if (!logged_in_) return;  // A server that enforces a login would end the session.
  if (waiting_.empty() || pinged_for_reply_ || taken_ != received_.size()) return;
  const auto timeout_ms = options_.reply_timeout_s * std::int64_t{1000};
  const auto end_ms = steady_clock_ms() + timeout_ms;
  if (connected().await_input(end_ms - timeout_ms / 5)) return;
  pinged_for_reply_ = true;
  send_ping();
  if (!connected().await_input(end_ms)) lose(no_reply_text(options_));
} catch (const socket_error& e) {
  lose(e);
}

std::string client::read_frame() {
  while (!has_frame()) receive();
  jute::reader in(std::string_view(received_).substr(taken_));
  std::string out(in.buffer());
  taken_ += 4 + out.size();
  return out;
}

void client::take_frame() {
  flush();
  ping_if_reply_is_late();
  const auto frame = read_frame();
  jute::reader in(frame);
  const auto xid = in.i32();
  const auto zxid = in.i64();
  const auto error = static_cast<zk::err>(in.i32());
  lacks_login_ = lacks_login_ || error == login_required;
  if (xid == zk::xid_watch_event) {
    watch_event event;
    event.type = static_cast<zk::event>(in.i32());
    in.i32();
    event.path = in.ustring();
    event.zxid = zxid;
    had_event_ = true;
    if (options_.on_event) options_.on_event(event);
    return;
  }
  options_.session.last_zxid = std::max(options_.session.last_zxid, zxid);
  if (xid == zk::xid_ping) {
    if (unanswered_pings_ != 0) --unanswered_pings_;
    return;
  }
  if (xid == zk::xid_auth) return identity_answers_.push_back({error, std::string(in.rest())});
  if (waiting_.empty()) lose("sent a reply that matches no request");
  pinged_for_reply_ = false;
  const auto take = std::move(waiting_.front());
  waiting_.pop_front();
  try {
    take(error, in);
  } catch (...) {
    discard_handlers(waiting_);
    throw;
  }
}

void client::send(zk::op op, const std::function<void(jute::writer&)>& body, answer then) {
  connected();
  // Each wait sends what is queued. With room for only one more request, every request would cost a system call on both sides.
  if (waiting_.size() >= most_waiting)
    while (waiting_.size() > most_waiting / 2) take_frame();
  last_xid_ = std::max(last_xid_ + 1, first_xid_for_limit_errors);
  queue_request(last_xid_, op, body);
  waiting_.push_back(std::move(then));
  if (unsent_.size() > send_at_once) flush();
}

void client::wait() {
  while (!waiting_.empty()) take_frame();
}

client::reply client::request(zk::op op, std::string_view body) {
  reply result;
  send(
      op, [&](jute::writer& w) { w.out().append(body); },
      [&](zk::err error, jute::reader& in) { result = {error, std::string(in.rest())}; });
  wait();
  return result;
}

void client::send_ping() {
  queue_request(zk::xid_ping, zk::op::ping, empty_body);
  ++unanswered_pings_;
  flush();
}

void client::ping() {
  send_ping();
  while (unanswered_pings_ != 0) take_frame();
}

bool client::idle(std::chrono::milliseconds most, int other) {
  const auto end = clock::now() + most;
  const std::chrono::milliseconds ping_after(options_.session_timeout_ms / 3);
  for (;;) {
    while (has_frame()) take_frame();
    if (std::exchange(had_event_, false)) return false;
    const auto now = clock::now();
    if (now - last_heard_ > 2 * ping_after) lose("stopped responding");
    if (now - last_sent_ >= ping_after) send_ping();
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(std::min(end, last_sent_ + ping_after) - now);
    std::array<pollfd, 2> waited{{{connected().fd(), POLLIN, 0}, {other, POLLIN, 0}}};
    const int ready = ::poll(waited.data(), waited.size(), static_cast<int>(std::max<std::int64_t>(left.count(), 0)));
    if (ready < 0) return false;  // a signal
    if (waited[1].revents != 0) return true;
    if (waited[0].revents != 0) receive();
    if (clock::now() >= end && !has_frame()) return false;
  }
}

}  // namespace troupe::zkclient
