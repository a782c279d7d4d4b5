/// The classes that decide for the broadcast actor beside zab_peer.

#include <doctest/doctest.h>

#include "cluster/zab/commit_point_schedule.hpp"
#include "cluster/zab/membership_log.hpp"
#include "cluster/zab/proposal_queue.hpp"
#include "cluster/zab/send_queue_limit.hpp"

namespace troupe::zab {
namespace {

std::vector<commit::prepared> prepared_transactions(std::size_t count, std::size_t bytes) {
  commit::prepared one;
  one.txn = shared_bytes::take(std::string(bytes, 'x'));
  std::vector<commit::prepared> list(count, one);
  return list;
}

TEST_CASE("proposals gather into batches of a limited size, and do not outlive their role") {
  proposal_queue queue;
  queue.on_role(4);
  CHECK(queue.is_current(4));
  queue.add(prepared_transactions(3, proposal_queue::batch_bytes / 4));
  queue.add(prepared_transactions(3, proposal_queue::batch_bytes / 4));
  CHECK(queue.take_batch().size() == 4);
  CHECK(queue.take_batch().size() == 2);
  CHECK(queue.empty());

  queue.add(prepared_transactions(1, 1));
  queue.on_role(5);
  CHECK(queue.empty());
  CHECK_FALSE(queue.is_current(4));
}

TEST_CASE("the commit point is stored once per tick and epoch, and in read-only mode before each delivery") {
  using occasion = commit_point_schedule::occasion;
  commit_point_schedule usual(make_zxid(1, 1), false);
  CHECK_FALSE(usual.is_due(occasion::tick, make_zxid(1, 1)));
  CHECK_FALSE(usual.is_due(occasion::before_delivery, make_zxid(1, 2)));
  CHECK_FALSE(usual.is_due(occasion::after_step, make_zxid(1, 2)));
  CHECK(usual.is_due(occasion::tick, make_zxid(1, 2)));
  CHECK_FALSE(usual.is_due(occasion::tick, make_zxid(1, 2)));
  CHECK(usual.is_due(occasion::after_step, make_zxid(2, 1)));

  commit_point_schedule read_only(make_zxid(1, 1), true);
  CHECK(read_only.is_due(occasion::before_delivery, make_zxid(1, 2)));
}

TEST_CASE("a send queue may exceed its limit by the proposals that are not committed yet") {
  health::node_health leader;
  leader.memory_limit_bytes = 64 << 20;
  const auto limit_bytes = health::max_send_queue_bytes(leader, 0);
  send_queue_limit queues;
  CHECK_FALSE(queues.is_exceeded(limit_bytes, leader, 0));
  CHECK(queues.is_exceeded(limit_bytes + 1, leader, 0));
  queues.on_proposed({{7, shared_bytes::take(std::string(1000, 'x'))}}, 6);
  CHECK_FALSE(queues.is_exceeded(limit_bytes + 1000, leader, 6));
  CHECK(queues.is_exceeded(limit_bytes + 1, leader, 7));
}

TEST_CASE("the server log names the ensemble id, a replacement and the node's removal once each") {
  membership now;
  now.members.emplace_back().id = 1;
  now.identity.id = 0xab;
  now.committed_instances.bind({1, make_instance(1, false)});
  membership_log log(1);
  CHECK(log.on_members(now).notices == std::vector<std::string>{"the ensemble id is 00000000000000ab"});
  CHECK(log.on_members(now).notices.empty());

  now.committed_instances.bind({1, make_instance(2, false)});
  const auto replaced = log.on_members(now).notices;
  REQUIRE(replaced.size() == 1);
  CHECK(replaced.front().starts_with("node 1 was replaced"));

  now.former = now.members;
  now.members.front().id = 2;
  CHECK(log.on_members(now).warnings.empty());
  now.former.clear();
  CHECK(log.on_members(now).warnings.size() == 1);
  CHECK(log.on_members(now).warnings.empty());
}

}  // namespace
}  // namespace troupe::zab
