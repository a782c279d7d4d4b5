#include "simulator/clients/client.hpp"

#include <algorithm>

#include "schema/jute.hpp"
#include "schema/limit_errors.hpp"
#include "schema/zookeeper_records.hpp"
#include "simulator/history/client_codec.hpp"

namespace troupe::sim {

namespace {
// Readers go on asking while nobody answers: a sync that is answered late must not show what was true before it.
constexpr int reader_depth = 60;
constexpr std::int64_t reader_think_us = 50'000;

/// Of one setWatches, so that it stays below any limit of a request: the Java client splits them as well.
constexpr std::size_t most_watches = 30;
}  // namespace

client::client(world& w, ports& p, history::history& h, history::client_id id, std::vector<node_id> nodes)
    : world_(w),
      ports_(p),
      history_(h),
      id_(id),
      nodes_(std::move(nodes)),
      chance_(w.chance_of("client " + std::to_string(id))),
      reader_(id_ <= static_cast<unsigned>(w.set.readers)) {
  hooks_.connected = [this](conn_id c) { on_connected(c); };
  hooks_.frame = [this](conn_id c, std::string_view f) { on_frame(c, f); };
  hooks_.kept_alive = [this] { heard_us_ = world_.now_us(); };
  hooks_.ended = [this](conn_id c) { on_ended(c); };
  wanted_timeout_ms_ = static_cast<std::int32_t>(chance_.between(200, reader_ ? 4000 : 2500));
  content_to_read_ = w.set.read_only_mode && !chance_.one_in(4);
  linearizable_ = w.set.linearizable_clients && id_ % 2 == 1;
  if (w.set.sasl && !chance_.one_in(3)) user_ = &sasl_users[chance_.draw(sasl_users.size())];
}

void client::start() {
  connect();
  work();
}

history::entry& client::record(history::entry::kind what) {
  history::entry e;
  e.what = what, e.at_us = world_.now_us(), e.client = id_, e.session = session_, e.node = node_;
  world_.note(0x300 + static_cast<std::uint64_t>(what), id_, static_cast<std::uint64_t>(session_));
  history_.entries.push_back(std::move(e));
  return history_.entries.back();
}

void client::connect() {
  if (state_ != state::offline || vanished_ || left_) return;
  state_ = state::connecting;
  if (wanted_) {
    node_ = wanted_;
  } else {
    do node_ = nodes_[chance_.draw(nodes_.size())];
    while (node_ == avoided_ && nodes_.size() > 1);
  }
  avoided_ = 0;
  if (!stays_) wanted_ = 0;
  ++connections_;
  heard_us_ = world_.now_us();
  conn_ = ports_.connect(node_, &hooks_);
  keep_alive(connections_);
}

void client::on_connected(conn_id c) {
  if (c != conn_ || state_ != state::connecting) return;
  state_ = state::handshake;
  // At a limit, half of the clients get errors as Troupe's commands do, and the writes of the others wait.
  if (id_ % 2 == 0) next_xid_ = first_xid_for_limit_errors;
  heard_us_ = world_.now_us();
  handshake_call_ = next_call();
  auto& e = record(history::entry::kind::call);
  e.call = handshake_call_;
  e.asked.op = zk::op::create_session, e.asked.session = session_, e.asked.timeout_ms = wanted_timeout_ms_;
  e.asked.zxid = last_zxid_;
  std::string frame;
  jute::writer w(frame);
  zk::write(w, zk::connect_request{.last_zxid_seen = last_zxid_,
                                   .timeout_ms = wanted_timeout_ms_,
                                   .session = session_,
                                   .password = password_,
                                   .read_only = content_to_read_});
  ports_.send(conn_, std::move(frame));
}

void client::on_ended(conn_id c) {
  if (c != conn_) return;
  if (state_ == state::online) disturbed("ends its connection");
  connection_over();
}

void client::connection_over() {
  if (state_ == state::offline) return;
  world_.trace([&] { return "client " + std::to_string(id_) + " lost its connection to " + std::to_string(node_); });
  if (state_ == state::handshake) record(history::entry::kind::lost).call = handshake_call_;
  if (const auto response = std::exchange(login_, {}).call) record(history::entry::kind::lost).call = response;
  for (auto* list : {&calls_, &pings_, &auths_}) {
    for (auto& call : *list) record(history::entry::kind::lost).call = call.id;
    list->clear();
  }
  if (state_ == state::handshake || state_ == state::online) record(history::entry::kind::disconnected);
  state_ = state::offline;
  conn_ = 0, node_ = 0;
  read_back_sent_ = false;
  if (closing_ || provisional_) forget_session();  // whether a closing took effect is unknown: the next one is new
  world_.after(chance_.between(1000, 60000), [this] { connect(); });
}

void client::forget_session() {
  session_ = 0, password_.assign(16, '\0'), last_zxid_ = 0;
  data_watches_.clear(), exist_watches_.clear(), child_watches_.clear();
  closing_ = provisional_ = false;
}

void client::expect_calm() {
  calm_ = calm::moving;
  read_back_sent_ = finished_ = false;
  vanish(chance_.between(1000, 50000));
}

/// Short sessions may end under slow links.
/// A node that comes upon damage in its files ends, too, and heals.
std::uint64_t client::troubles() const { return world_.times("role changed") + world_.times("node stopped itself"); }

void client::disturbed(const char* by) {
  if (calm_ != calm::settled || timeout_ms_ < 1000 || troubles() != calm_troubles_) return;
  world_.breach("calm", "client " + std::to_string(id_) + ", session " + std::to_string(session_) + ": node " +
                            std::to_string(node_) + " " + by);
}

void client::leave() {
  left_ = true;
  vanished_ = true;
  if (conn_) ports_.close(conn_);
  connection_over();
}

void client::vanish(std::int64_t us) {
  if (vanished_) return;
  vanished_ = true;
  if (conn_) ports_.close(conn_);
  connection_over();
  world_.after(us, [this] {
    vanished_ = false;
    connect();
  });
}

void client::move() {
  avoided_ = node_;
  vanish(chance_.between(100, 2000));
}

void client::visit(node_id node) {
  if (connected_to() == node) return;
  wanted_ = node;
  vanish(chance_.between(100, 2000));
}

void client::stay_with(node_id node) {
  stays_ = true;
  wanted_timeout_ms_ = static_cast<std::int32_t>(world_.set.max_session_timeout_ms);
  visit(node);
}

history::call_id client::ask(history::request request) {
  const auto id = next_call();
  send(std::move(request), next_xid_++);
  return id;
}

void client::keep_alive(std::uint64_t connection_count) {
  if (connection_count != connections_ || state_ == state::offline) return;
  auto timeout_us = std::int64_t{1000} * (session_ ? timeout_ms_ : wanted_timeout_ms_);
  if (world_.now_us() - heard_us_ > timeout_us * 2 / 3) {
    world_.trace([&] { return "client " + std::to_string(id_) + " gives up " + std::to_string(node_); });
    ports_.close(conn_);
    return connection_over();
  }
  if (state_ == state::online && pings_.empty() && world_.now_us() - sent_us_ > timeout_us / 3)
    send(history::request{}, zk::xid_ping);
  world_.after(timeout_us / 10, [this, connection_count] { keep_alive(connection_count); });
}

void client::send(history::request r, std::int32_t xid) {
  call c{next_call(), xid, std::move(r)};
  auto& e = record(history::entry::kind::call);
  e.call = c.id, e.asked = c.asked;
  world_.note(0x310, static_cast<std::uint64_t>(c.asked.op), static_cast<std::uint64_t>(xid));
  std::string frame;
  jute::writer w(frame);
  w.i32(xid), w.i32(static_cast<std::int32_t>(history::op_on_the_wire(c.asked.op)));
  frame += history::encode(c.asked);
  ports_.send(conn_, std::move(frame));
  sent_us_ = world_.now_us();
  if (c.asked.op == zk::op::close_session) closing_ = true, ports_.belongs_to(conn_, 0);
  calls_of(xid).push_back(std::move(c));
}

/// Replies to pings and auth overtake those to other calls.
std::deque<client::call>& client::calls_of(std::int32_t xid) {
  return xid == zk::xid_ping ? pings_ : xid == zk::xid_auth ? auths_ : calls_;
}

void client::send_next() {
  if (world_.set.identities && chance_.one_in(30)) {
    auto who = any_identity();
    if (std::find(identities_.begin(), identities_.end(), who) != identities_.end()) return;
    identities_.push_back(who);
    return prove(who);
  }
  send(choose(), next_xid_++);
}

void client::prove(const zk::id& who) {
  world_.count("identity proved");
  send(history::prove(who.name), zk::xid_auth);
}

void client::set_watches_again() {
  history::request s;
  s.op = zk::op::set_watches, s.zxid = last_zxid_;
  auto next = s;
  std::size_t n = 0;
  auto add = [&](const std::set<std::string>& watches, std::vector<std::string> history::request::*list) {
    for (auto& path : watches) {
      (next.*list).push_back(path);
      if (++n % most_watches == 0) send(std::exchange(next, s), zk::xid_set_watches);
    }
  };
  add(data_watches_, &history::request::data_watches);
  add(exist_watches_, &history::request::exist_watches);
  add(child_watches_, &history::request::child_watches);
  if (n % most_watches) send(std::move(next), zk::xid_set_watches);
}

void client::on_frame(conn_id c, std::string_view frame) {
  if (c != conn_) return;
  heard_us_ = world_.now_us();
  if (state_ == state::handshake) return on_connect_response(frame);
  if (state_ == state::online) on_reply(frame);
}

void client::on_connect_response(std::string_view frame) {
  jute::reader r(frame);
  r.i32();
  auto timeout = r.i32();
  auto session = r.i64();
  auto password = r.buffer();
  read_only_ = r.boolean();
  if (!r.ok()) world_.breach("protocol", "a ConnectResponse is malformed");
  if (read_only_ && !content_to_read_)
    world_.breach("protocol", "a node without a quorum takes a client that needs one");
  if (session == 0 || timeout <= 0) {
    record(history::entry::kind::expired).call = handshake_call_;
    disturbed("says that its session is over");
    world_.count("session expired");
    world_.trace([&] { return "client " + std::to_string(id_) + " is told that its session is over"; });
    forget_session();
    versions_.clear();
    ports_.close(conn_);
    state_ = state::connecting;  // nothing is under way
    return connection_over();
  }
  bool again = session_ != 0;
  if (again && session != session_) world_.breach("protocol", "a re-attached session has another id");
  state_ = state::online;
  if (calm_ == calm::moving) calm_ = calm::settled, calm_troubles_ = troubles();
  session_ = session, timeout_ms_ = timeout, password_ = password;
  ports_.belongs_to(conn_, session);
  auto& e = record(history::entry::kind::connected);
  e.call = handshake_call_, e.timeout_ms = timeout, e.reattached = again;
  e.read_only = read_only_;
  provisional_ = read_only_ && !again;
  if (read_only_) world_.count(again ? "session re-attached without a quorum" : "session opened without a quorum");
  world_.count(again ? "session re-attached" : "session opened");
  user_ ? send_token({}) : begin_service();
}

void client::begin_service() {
  if (linearizable_) send(history::ask_for_linearizable_reads(), zk::xid_auth);
  for (auto& who : identities_) prove(who);
  set_watches_again();
}

void client::on_reply(std::string_view frame) {
  jute::reader r(frame);
  auto xid = r.i32();
  auto zxid = r.i64();
  auto error = static_cast<zk::err>(r.i32());
  if (!r.ok()) world_.breach("protocol", "a reply without a header");
  if (xid == zk::xid_watch_event) return on_event(r.rest(), zxid);
  if (xid == login_.xid) return on_token(error, r.rest());
  auto& list = calls_of(xid);
  if (list.empty() || list.front().xid != xid)
    world_.breach("protocol",
                  "client " + std::to_string(id_) + " gets a reply to xid " + std::to_string(xid) +
                      (list.empty() ? " but waits for none" : " but waits for " + std::to_string(list.front().xid)));
  if (list.empty()) return;
  auto call = std::move(list.front());
  list.pop_front();
  history::result got;
  if (!history::decode(call.asked, error, r.rest(), got))
    world_.breach("protocol",
                  "the reply to operation " + std::to_string(static_cast<int>(call.asked.op)) + " is malformed");
  if (zxid > 0 && xid != zk::xid_ping) last_zxid_ = zxid;
  if (got.stat) versions_[got.path.empty() ? call.asked.path : got.path] = got.stat->version;
  if ((call.asked.flags & history::request::sequential) && error == zk::err::ok) made_.push_back(got.path);
  remember_watch(call, error);
  if (call.asked.op == zk::op::remove_watches && error == zk::err::ok) forget_watches(call.asked);
  world_.count(error == zk::err::ok ? "reply" : "refusal");
  if (error == zk::err::no_auth) world_.count("refused: no permission");
  if (error == zk::err::quota_exceeded) world_.count("refused: quota");
  if (history::is_lack_of_room(error)) world_.count("refused: no space");
  if (error == zk::err::not_read_only) world_.count("refused: no quorum");
  auto& e = record(history::entry::kind::reply);
  e.call = call.id, e.zxid = zxid, e.got = std::move(got);
  if (read_back_sent_ && calls_.empty()) finished_ = true;
  if (call.asked.op == zk::op::close_session && error == zk::err::not_read_only) move();  // it goes all the same
}

void client::remember_watch(const call& c, zk::err error) {
  if (!c.asked.watch || error == zk::err::not_read_only) return;
  bool ok = error == zk::err::ok;
  if (c.asked.op == zk::op::exists)
    (ok ? data_watches_ : exist_watches_).insert(c.asked.path);
  else if (ok)
    (c.asked.op == zk::op::get_data ? data_watches_ : child_watches_).insert(c.asked.path);
}

void client::forget_watches(const history::request& removal) {
  constexpr std::int32_t of_children = 1;
  constexpr std::int32_t of_data = 2;
  world_.count("watch removed");
  if (removal.version != of_data) child_watches_.erase(removal.path);
  if (removal.version == of_children) return;
  data_watches_.erase(removal.path);
  exist_watches_.erase(removal.path);
}

void client::on_event(std::string_view body, zxid_t zxid) {
  jute::reader r(body);
  auto type = static_cast<zk::event>(r.i32());
  r.i32();
  std::string path(r.ustring());
  if (!r.done()) world_.breach("protocol", "a watch event is malformed");
  auto& e = record(history::entry::kind::event);
  e.event = type, e.path = path, e.zxid = zxid;
  world_.count("watch event");
  if (type == zk::event::node_children_changed) {
    child_watches_.erase(path);
    return;
  }
  data_watches_.erase(path), exist_watches_.erase(path);
  if (type == zk::event::node_deleted) child_watches_.erase(path);
}

void client::work() {
  // At full memory a write waits for as long as no other request follows it.
  const bool may_read_back = calls_.empty() || (world_.set.small_memory != 0 && !closing_);
  if (working_) {
    auto depth = static_cast<std::size_t>(reader_ ? reader_depth : world_.set.depth);
    if (may_ask() && !closing_ && calls_.size() < depth) send_next();
  } else if (finishing_ && may_ask() && !read_only_ && may_read_back && !read_back_sent_) {
    read_back();
  }
  world_.after(chance_.between(1, 2 * (reader_ ? reader_think_us : world_.set.think_us)), [this] { work(); });
}

void client::read_back() {
  read_back_sent_ = true;
  history::request r;
  r.op = zk::op::sync, r.path = "/";
  send(r, next_xid_++);
  r.op = zk::op::get_children2;
  send(r, next_xid_++);
  for (int i = 0; i < world_.set.keys; ++i) {
    r.path = "/k" + std::to_string(i);
    r.op = zk::op::get_data;
    send(r, next_xid_++);
    r.op = zk::op::get_children2;
    send(r, next_xid_++);
  }
}

std::string client::state_text() const {
  static const char* names[] = {"offline", "connecting", "in its handshake", "online"};
  return "client " + std::to_string(id_) + " is " + names[static_cast<int>(state_)] + " with node " +
         std::to_string(node_) + ", " + std::to_string(calls_.size()) + " calls wait";
}

}  // namespace troupe::sim
