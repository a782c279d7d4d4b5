#include "simulator/clients/writer.hpp"

#include <format>
#include <map>

#include "base/text.hpp"
#include "schema/jute.hpp"

namespace troupe::sim {

namespace {

constexpr std::size_t max_open_requests = 6;
constexpr troupe::client::ticket writer_read = troupe::client::nobody - 1;

}  // namespace

writer::writer(world& w, ensemble& nodes, history::history& h, history::client_id id, std::int32_t timeout_ms)
    : library_client(w, nodes, h, id, "writer", timeout_ms) {}

void writer::start(bool works) {
  working_ = works;
  work();
}

void writer::work() {
  if (gone_) return;
  turn([this] {
    machine_.start(world_.now_ms());
    machine_.on_tick(world_.now_ms());
  });
  for (auto left = chance_.between(1, 3); working_ && left > 0; --left) ask();
  world_.after(chance_.between(1000, 60'000), [this] { work(); });
}

/// A create fails once the znode exists, and so leaves no transaction.
void writer::ask() {
  using troupe::client::kind;
  const auto dice = chance_.draw(40);
  if (dice == 0 && machine_.connected()) return turn([this] { report_loss("it goes elsewhere"); });
  if (dice == 1 && machine_.connected()) return vanish();
  if (machine_.outstanding() >= max_open_requests) return;
  if (dice < 6) {
    return turn([this] {
      machine_.ask(world_.now_ms(), writer_read, kind::read, zk::op::exists, 0, [](jute::writer& out) {
        out.ustring("/");
        out.boolean(false);
      });
    });
  }
  const auto op = dice < 11 ? zk::op::create2 : zk::op::set_data;
  const auto what = chance_.one_in(8) ? kind::write_once : kind::write;
  const auto deadline_ms = chance_.one_in(10) ? chance_.between(1, 500) : 0;
  write(op, what, deadline_ms);
}

writer::number writer::write(zk::op op, troupe::client::kind what, std::int64_t deadline_ms) {
  const auto next = static_cast<number>(writes_.size());
  writes_.push_back({.op = op});
  const auto encode = [&](jute::writer& out) {
    out.ustring(path_);
    out.buffer(std::to_string(next));
    if (op == zk::op::create2) zk::write(out, zk::acl_list{{zk::perm::all, {"world", "anyone"}}});
    out.i32(op == zk::op::create2 ? 0 : -1);  // the flags, or the version
  };
  turn([&] { machine_.ask(world_.now_ms(), next, what, op, deadline_ms, encode); });
  return next;
}

bool writer::has_finished(std::string* why) const {
  if (machine_.outstanding() == 0) return true;
  if (why != nullptr) *why = name_ + " has open requests";
  return false;
}

void writer::breach(number write, const std::string& what) const {
  world_.breach("outcomes_true", std::format("{}: write {} {}", name_, write, what));
}

void writer::on_sending(std::string_view frame) {
  jute::reader in(frame);
  const auto xid = in.i32();
  const auto op = static_cast<zk::op>(in.i32());
  if (xid <= 0 || (op != zk::op::create2 && op != zk::op::set_data)) return;
  in.ustring();
  const auto sent = parse_integer<number>(in.buffer()).value_or(troupe::client::nobody);
  auto& write = writes_.at(sent);
  if (write.code) breach(sent, "is sent after it has ended");
  if (write.is_stopped) breach(sent, "is sent, although an earlier write has ended as unknown or as not applied");
  if (std::exchange(write.was_sent, true)) world_.count("write sent again");
  write.has_lost_connection = false;
}

void writer::session_is(troupe::client::session_event now) {
  library_client::session_is(now);
  if (now.session != 0) sessions_.insert(now.session);
  if (now.state != troupe::client::session_state::disconnected) return;
  for (auto& write : writes_) write.has_lost_connection = write.was_sent;
}

void writer::answer(troupe::client::ticket who, const troupe::client::outcome& got) {
  namespace code = troupe::client::code;
  if (who == writer_read) return;
  world_.note(0x402, id_, who, static_cast<std::uint64_t>(got.code));
  world_.trace([&] { return std::format("{}: write {} ends with the code {} {}", name_, who, got.code, got.why); });
  auto& write = writes_.at(who);
  if (write.code) breach(who, "ends twice");
  write.code = got.code;
  if (got.code == code::connection_loss || got.code == code::not_applied) {
    world_.count(got.code == code::not_applied ? "write reported as not applied" : "write with an unknown outcome");
    for (auto later = who + 1; later < writes_.size(); ++later) writes_[later].is_stopped = true;
  }
  if (got.code != 0) return;
  if (write.has_lost_connection) world_.count("write settled as applied");
  if (who < std::exchange(last_success_, who)) breach(who, "succeeds after a later one");
  jute::reader in(got.body);
  if (write.op == zk::op::create2) in.ustring();
  in.i64();  // czxid
  write.zxid_in_stat = in.i64();
  write.zxid = got.zxid;
}

void writer::judge() {
  std::map<number, zxid_t> applied;
  for (auto& transaction : history_.log) {
    if (sessions_.contains(transaction.session)) transaction.is_of_writer = true;
    if (transaction.changes.empty() || transaction.changes.front().path != path_) continue;
    const auto one = parse_integer<number>(transaction.changes.front().data).value_or(troupe::client::nobody);
    if (applied.contains(one)) breach(one, "was applied twice");
    if (!applied.empty() && one < applied.rbegin()->first) breach(one, "was applied after a later one");
    applied[one] = transaction.zxid;
  }
  for (number one = 0; one < writes_.size(); ++one) {
    const auto& write = writes_[one];
    const auto code = write.code.value_or(troupe::client::code::connection_loss);
    const auto zxid = applied.contains(one) ? applied.at(one) : 0;
    if (code == 0 && (zxid == 0 || write.zxid != zxid || write.zxid_in_stat != zxid))
      breach(one, "has succeeded with a reply that the log does not confirm");
    if (code != 0 && code != troupe::client::code::connection_loss && zxid != 0)
      breach(one, std::format("was applied, but has ended with the code {}", code));
  }
}

}  // namespace troupe::sim
