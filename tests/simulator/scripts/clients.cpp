/// The clients of a script. They are the simulator's ZooKeeper clients, and ask only what the script tells them to.

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <stdexcept>

#include "simulator/checks/history_verdict.hpp"
#include "simulator/history/client_codec.hpp"
#include "tests/simulator/scripts/script.hpp"

namespace troupe::sim {

namespace {

history::request request_for(zk::op op, const std::string& path = {}, const std::string& data = {}) {
  history::request request;
  request.op = op;
  request.path = path;
  request.data = data;
  return request;
}

}  // namespace

script::client_group& script::group_of(const client& wanted) {
  for (auto& [lineage, group] : groups_)
    if (std::ranges::any_of(group.clients, [&](const client& one) { return &one == &wanted; })) return group;
  throw std::logic_error("the client belongs to another script");
}

client& script::open_session(node_id id) {
  expect_service(id);
  auto& group = groups_[at(id).lineage];
  const auto number = static_cast<history::client_id>(group.clients.size() + 1);
  auto& one = group.clients.emplace_back(world_, nodes_.doors(), group.seen, number, nodes_.ids());
  one.stay_with(id);
  expect(fmt::format("node {} opens a session", id), [&] { return one.may_ask(); });
  return one;
}

/// A call that has lost its connection has the error CONNECTIONLOSS.
history::result script::await_reply(client& caller, history::call_id call) {
  const auto& entries = group_of(caller).seen.entries;
  std::size_t position = call;  // The id of a call is its position in the history, from 1.
  const auto is_outcome = [&](const history::entry& one) {
    return one.call == call && (one.what == history::entry::kind::reply || one.what == history::entry::kind::lost);
  };
  expect("the client gets its reply", [&] {
    while (position < entries.size() && !is_outcome(entries[position])) ++position;
    return position < entries.size();
  });
  if (entries[position].what == history::entry::kind::reply) return entries[position].got;
  history::result lost;
  lost.error = history::connection_loss;
  return lost;
}

void script::write(client& writer, const std::vector<std::string>& paths, const std::string& data) {
  announce(fmt::format("create {}", fmt::join(paths, " ")));
  std::vector<history::call_id> calls;
  calls.reserve(paths.size());
  for (const auto& path : paths) calls.push_back(writer.ask(request_for(zk::op::create, path, data)));
  for (const auto call : calls)
    if (const auto error = await_reply(writer, call).error; error != zk::err::ok)
      throw std::runtime_error(fmt::format("a create has failed with the error {}", static_cast<int>(error)));
  group_of(writer).written.insert(paths.begin(), paths.end());
}

void script::write(node_id id, const std::string& path) {
  auto& writer = open_session(id);
  write(writer, {path});
  close_session(writer);
}

std::size_t script::lock(client& owner, const std::vector<std::string>& paths, const std::string& data) {
  announce(fmt::format("create {} ephemeral znodes, beginning with {}", paths.size(), paths.front()));
  std::vector<history::call_id> calls;
  calls.reserve(paths.size());
  for (const auto& path : paths) {
    auto create = request_for(zk::op::create, path, data);
    create.flags = history::request::ephemeral;
    calls.push_back(owner.ask(std::move(create)));
  }
  const auto is_granted = [&](history::call_id call) { return await_reply(owner, call).error == zk::err::ok; };
  return static_cast<std::size_t>(std::ranges::count_if(calls, is_granted));
}

void script::move(client& one, node_id id) {
  const auto session = one.session();
  one.stay_with(id);
  expect(fmt::format("the client moves to node {}", id), [&] { return one.connected_to() == id; });
  if (one.session() != session)
    throw std::runtime_error(fmt::format("node {} has reported the session as expired", id));
}

void script::close_session(client& one) {
  await_reply(one, one.ask(request_for(zk::op::close_session)));
  one.leave();
}

writer& script::open_writer(node_id id) {
  constexpr history::client_id first_number = 1'000;
  expect_service(id);
  auto& group = groups_[at(id).lineage];
  const auto number = static_cast<history::client_id>(first_number + group.writers.size());
  const auto timeout_ms = static_cast<std::int32_t>(world_.set.max_session_timeout_ms);
  auto& one = group.writers.emplace_back(world_, nodes_, group.seen, number, timeout_ms);
  one.dial_only(id);
  one.start(false);
  expect(fmt::format("node {} opens a session", id), [&] { return one.connected_to() == id; });
  return one;
}

void script::expect_outcome(const writer& one, writer::number write, std::int32_t code) {
  expect(fmt::format("write {} ends", write), [&] { return one.code_of(write).has_value(); });
  if (const auto got = one.code_of(write).value_or(code); got != code)
    throw std::runtime_error(fmt::format("write {} has ended with the code {} instead of {}", write, got, code));
}

script::znodes script::read_root(node_id id) {
  auto& reader = open_session(id);
  reader.ask(request_for(zk::op::sync, "/"));
  const auto reply = await_reply(reader, reader.ask(request_for(zk::op::get_children, "/")));
  if (reply.error != zk::err::ok)
    throw std::runtime_error(
        fmt::format("a read at node {} has failed with the error {}", id, static_cast<int>(reply.error)));
  close_session(reader);
  znodes paths;
  for (const auto& name : reply.children)
    if (name != "zookeeper") paths.insert("/" + name);
  return paths;
}

void script::judge_histories() {
  for (const auto id : nodes_.ids())
    if (at(id).up && nodes_.belongs(id) && !at(id).tree_released) nodes_.watch().compare_tree(at(id));
  for (auto& [lineage, group] : groups_) {
    complete_history(world_, nodes_.watch(lineage), group.seen);
    for (auto& one : group.writers) one.judge();
    judge_history(world_, group.seen, inherited_.contains(lineage));
  }
}

}  // namespace troupe::sim
