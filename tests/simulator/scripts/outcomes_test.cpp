// The library's writes that are in flight when its connection breaks. At the end of each script, the writer compares its outcomes
// with the committed log.

#include "tests/simulator/scripts/procedures.hpp"

namespace {

using troupe::zk::op;
using library_kind = troupe::client::kind;
namespace library_code = troupe::client::code;

/// Node 1 leads, and the writer is connected to node 2. Its next connection leads to node 3.
troupe::sim::writer& writer_at_follower(troupe::sim::script& s) {
  s.start({1, 2, 3});
  s.transfer_leadership(1);
  s.expect_in_sync({1, 2, 3});
  s.expect("transactions carry the numbers of their requests",
           [&] { return s.at(2).processor->database().level() >= troupe::level_since("Transaction.call"); });
  auto& one = s.open_writer(2);
  one.dial_only(3);
  return one;
}

void await_znode_of_writer(troupe::sim::script& s, const std::string& data) {
  s.expect("node 3 applies the write", [&] {
    const auto& tree = s.at(3).processor->database();
    const auto* znode = tree.find("/writer1000");
    return znode != nullptr && tree.data_of(*znode) == data;
  });
}

}  // namespace

SCRIPT("writes that were applied when their node died end with their results", .voters = 3) {
  auto& writer = writer_at_follower(s);
  s.hold(1, 2);
  const auto create = writer.write(op::create2);
  const auto set = writer.write(op::set_data);
  const auto call = writer.write(op::set_data, library_kind::write_once);
  await_znode_of_writer(s, std::to_string(call));
  s.expect("the reply is still to come", [&] { return !writer.code_of(create); });
  s.kill(2);
  for (const auto write : {create, set, call}) s.expect_outcome(writer, write, 0);
}

SCRIPT("writes that had not reached the leader when their node died are sent again", .voters = 3) {
  auto& writer = writer_at_follower(s);
  s.hold(2, 1);
  const auto create = writer.write(op::create2);
  const auto set = writer.write(op::set_data);
  s.pass(20);
  s.kill(2);
  for (const auto write : {create, set}) s.expect_outcome(writer, write, 0);
}

SCRIPT("a write that has failed is not sent again after a later one was applied", .voters = 3) {
  auto& writer = writer_at_follower(s);
  s.hold(1, 2);
  const auto set = writer.write(op::set_data);
  const auto create = writer.write(op::create2);
  await_znode_of_writer(s, std::to_string(create));
  s.kill(2);
  s.expect_outcome(writer, create, 0);
  s.expect_outcome(writer, set, library_code::not_applied);
}

SCRIPT("no write is sent behind a call that was not applied", .voters = 3) {
  auto& writer = writer_at_follower(s);
  s.hold(2, 1);
  const auto create = writer.write(op::create2);
  const auto call = writer.write(op::set_data, library_kind::write_once);
  const auto set = writer.write(op::set_data);
  s.pass(20);
  s.kill(2);
  s.expect_outcome(writer, create, 0);
  for (const auto write : {call, set}) s.expect_outcome(writer, write, library_code::not_applied);
}

SCRIPT("the former node does not send a write to the next leader after it was reported as not applied", .voters = 3) {
  auto& writer = writer_at_follower(s);
  s.hold(2, 1);
  s.hold(1, 2);
  const auto create = writer.write(op::create2, library_kind::write_once);
  s.pass(20);
  writer.vanish();
  s.expect_outcome(writer, create, library_code::not_applied);
  s.kill(1);
  s.release(1, 2);
  s.write(2, "/after");
}
