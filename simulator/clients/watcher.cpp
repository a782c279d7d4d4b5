#include "simulator/clients/watcher.hpp"

#include <algorithm>

#include "persistence/store/log_store.hpp"
#include "schema/jute.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::sim {

namespace {

constexpr std::int32_t recursive = 1;
constexpr std::size_t most_syncs = 3;

}  // namespace

watcher::watcher(world& w, ensemble& nodes, history::history& h, history::client_id id)
    : world_(w),
      nodes_(nodes),
      history_(h),
      id_(id),
      chance_(w.chance_of("watcher " + std::to_string(id))),
      timeout_ms_(static_cast<std::int32_t>(chance_.between(500, w.set.max_session_timeout_ms))) {
  hooks_.connected = [this](conn_id c) { on_connected(c); };
  hooks_.frame = [this](conn_id c, std::string_view f) { on_frame(c, f); };
  hooks_.kept_alive = [this] { heard_us_ = world_.now_us(); };
  hooks_.ended = [this](conn_id c) { on_ended(c); };
}

// ---- what it does

void watcher::work() {
  if (gone_) return;
  const auto timeout_us = std::int64_t{1000} * timeout_ms_;
  if (!conn_) {
    connect();
  } else if (world_.now_us() - heard_us_ > timeout_us * 2 / 3 || (working_ && online_ && chance_.one_in(60))) {
    nodes_.doors().close(conn_);
    connection_over();
  } else if (online_ && waiting_ < most_syncs && (working_ ? chance_.one_in(40) : !knows_everything(nullptr))) {
    std::string body;
    jute::writer w(body);
    w.ustring("/");
    send(++xid_, zk::op::sync, body);
  } else if (online_ && world_.now_us() - sent_us_ > timeout_us / 3) {
    send(zk::xid_ping, zk::op::ping);
  }
  world_.after(chance_.between(1000, 50'000), [this] { work(); });
}

bool watcher::knows_everything(std::string* why) const {
  if (online_ && last_zxid_ >= nodes_.watch().last_committed()) return true;
  if (why) *why = name() + " has not been told everything";
  return false;
}

void watcher::leave() {
  gone_ = true;
  if (conn_) nodes_.doors().close(conn_);
  conn_ = 0;
}

void watcher::add_told(std::vector<const told_watch*>& list) const {
  for (auto& t : told_) list.push_back(&t);
}

// ---- its connection

void watcher::connect() {
  auto ids = nodes_.ids();
  node_ = ids[chance_.draw(ids.size())];
  heard_us_ = world_.now_us();
  conn_ = nodes_.doors().connect(node_, &hooks_);
}

void watcher::connection_over() {
  conn_ = 0;
  online_ = false;
  waiting_ = 0;
  if (!returning_) return;
  end_return();
  told_.back().heard.push_back({.what = told_watch::kind::returned, .log_lacks = true});
}

/// What was trimmed while it was read may be missing, too: that counts for everything since the return.
void watcher::end_return() {
  returning_ = false;
  if (!log_lacks(last_zxid_)) return;
  auto& heard = told_.back().heard;
  const auto is_return = [](const auto& h) { return h.what == told_watch::kind::returned; };
  std::find_if(heard.rbegin(), heard.rend(), is_return)->log_lacks = true;
}

void watcher::on_ended(conn_id c) {
  if (c == conn_) connection_over();
}

void watcher::on_connected(conn_id c) {
  if (c != conn_) return;
  heard_us_ = world_.now_us();
  boot_ = nodes_.at(node_).boot;
  applied_at_connect_ = nodes_.at(node_).up ? nodes_.at(node_).processor->database().zxid() : 0;
  if (!session_) {  // the log will show whether one was opened
    history::entry e;
    e.at_us = world_.now_us(), e.client = id_, e.call = history_.entries.size() + 1;
    e.asked.op = zk::op::create_session;
    history_.entries.push_back(std::move(e));
  }
  std::string frame;
  jute::writer w(frame);
  zk::write(w,
            zk::connect_request{
                .last_zxid_seen = last_zxid_, .timeout_ms = timeout_ms_, .session = session_, .password = password_});
  nodes_.doors().send(conn_, std::move(frame));
}

void watcher::send(std::int32_t xid, zk::op op, std::string_view body) {
  std::string frame;
  jute::writer w(frame);
  w.i32(xid), w.i32(static_cast<std::int32_t>(op));
  frame += body;
  nodes_.doors().send(conn_, std::move(frame));
  sent_us_ = world_.now_us();
  if (xid != zk::xid_ping) ++waiting_;
}

bool watcher::log_lacks(zxid_t since) const {
  auto& n = nodes_.at(node_);
  return !n.up || n.boot != boot_ || n.log->state().base > since;
}

// ---- what it hears

void watcher::on_frame(conn_id c, std::string_view frame) {
  if (c != conn_) return;
  heard_us_ = world_.now_us();
  if (!online_) return on_session(frame);
  jute::reader r(frame);
  auto xid = r.i32();
  auto zxid = r.i64();
  auto error = static_cast<zk::err>(r.i32());
  if (xid != zk::xid_watch_event) return on_reply(xid, zxid, error);
  auto type = static_cast<zk::event>(r.i32());
  r.i32();
  world_.note(0x410, id_, static_cast<std::uint64_t>(zxid), static_cast<std::uint64_t>(type));
  world_.count("persistent watch told of a change");
  told_.back().heard.push_back({told_watch::kind::event, zxid, type, std::string(r.ustring()), false, window()});
}

void watcher::on_session(std::string_view response) {
  jute::reader r(response);
  r.i32();
  auto timeout = r.i32();
  auto session = r.i64();
  auto password = r.buffer();
  if (session == 0) {
    session_ = 0;
    last_zxid_ = 0;
    password_.assign(16, '\0');
    nodes_.doors().close(conn_);
    return connection_over();
  }
  online_ = true;
  timeout_ms_ = timeout;
  password_ = password;
  nodes_.doors().belongs_to(conn_, session);
  std::string body;
  jute::writer w(body);
  if (session != session_ || told_.back().heard.empty()) {  // new, or it was never told that its watch stands
    session_ = session;
    told_.emplace_back();
    w.ustring("/"), w.i32(recursive);
    return send(++xid_, zk::op::add_watch, body);
  }
  w.i64(last_zxid_);
  for (int none = 0; none < 4; ++none) w.i32(0);
  w.i32(1), w.ustring("/");
  returning_ = true;
  told_.back().heard.push_back({.what = told_watch::kind::returned, .log_lacks = log_lacks(last_zxid_)});
  world_.count("persistent watch left again");
  world_.trace([&] {
    return name() + " returns to node " + std::to_string(node_) + " with " + persistence::zxid_text(last_zxid_);
  });
  send(zk::xid_set_watches, zk::op::set_watches2, body);
}

void watcher::on_reply(std::int32_t xid, zxid_t zxid, zk::err error) {
  if (xid == zk::xid_ping) return;
  if (error != zk::err::ok)
    world_.breach("protocol", name() + " is refused with " + std::to_string(static_cast<int>(error)));
  --waiting_;
  if (xid == zk::xid_set_watches) end_return();
  last_zxid_ = std::max(last_zxid_, zxid);
  told_.back().heard.push_back({.what = told_watch::kind::answered, .zxid = zxid, .window = window()});
}

}  // namespace troupe::sim
