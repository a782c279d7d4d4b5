/// Whom a node admits at its peer port, by instance id and by ancestry.

#include <doctest/doctest.h>

#include "actors/peer/admission.hpp"

using namespace troupe;

namespace {

peer::options admitting_node(node_id self, zab::instance_id instance) {
  peer::options result;
  result.self = self;
  result.ensemble = "e";
  result.members = {{1, "", 0}, {2, "", 0}};
  result.instance = instance;
  return result;
}

peer::hello_result hello_from(const peer::options& dialer, const peer::options& acceptor) {
  return peer::check_hello(acceptor, peer::make_hello(dialer, acceptor.self));
}

}  // namespace

TEST_CASE("a retired instance is refused, and reads the reason in the answer") {
  auto member = admitting_node(1, 10);
  member.instances = {{{2, 21}}, {20}};
  for (const zab::instance_id instance : {20, 21, 22}) {
    const auto dialer = admitting_node(2, instance);
    const auto heard = hello_from(dialer, member);
    CHECK(heard.error.empty() == (instance != 20));
    CHECK(peer::check_hello(dialer, peer::answer_hello(member, heard, first_level)).we_are_retired == (instance == 20));
  }
}

TEST_CASE("only the bound instance takes the connection from another instance of its node") {
  auto member = admitting_node(1, 10);
  member.instances.bind({2, 21});
  const auto replaces = [&](zab::instance_id newcomer, zab::instance_id connected) {
    return peer::replaces_connection(member, hello_from(admitting_node(2, newcomer), member), connected, true);
  };
  CHECK(replaces(21, 21));
  CHECK(replaces(21, 22));
  CHECK_FALSE(replaces(22, 21));
  CHECK_FALSE(replaces(22, 23));
}

TEST_CASE("a node that has run beside the member stays refused until it restarts, or the member moves") {
  auto member = admitting_node(1, 10);
  member.instances.bind({2, 21});
  auto second = hello_from(admitting_node(2, 22), member);
  peer::duplicate_guard guard;
  guard.on_refused(member, second, 0);
  guard.on_refused(member, second, member.timeout_ms);
  CHECK_FALSE(guard.bars(member, second));
  guard.on_refused(member, second, 2 * member.timeout_ms);
  CHECK(guard.bars(member, second));
  SUBCASE("restart") { ++second.boot; }
  SUBCASE("move") { guard.on_moved(); }
  CHECK_FALSE(guard.bars(member, second));
}

TEST_CASE("a node without data ends up with the later of two recovered ensembles, whichever it meets first") {
  auto earlier = admitting_node(2, 20);
  earlier.mark = "first";
  earlier.history = {0xa};
  auto later = earlier;
  later.mark = "second";
  later.history = earlier.history.child(0xb, 7).child(0xc, 9);
  auto empty = admitting_node(1, 10);
  empty.fresh = true;
  CHECK(peer::join_history(empty, hello_from(earlier, empty)));
  CHECK(peer::join_history(empty, hello_from(later, empty)));
  CHECK(empty.history == later.history);
  CHECK(hello_from(earlier, empty).error.ends_with("That node has the data from before the restore or recovery"));
  CHECK(hello_from(empty, earlier).error.ends_with("This node has the data from before the restore or recovery"));
}

TEST_CASE("a recovered ensemble reaches a node that has bootstrapped itself, which keeps its own mark") {
  auto recovered = admitting_node(2, 20);
  recovered.mark = "recovered";
  recovered.ensemble_id = 0xa;
  auto stray = admitting_node(1, 10);
  CHECK_FALSE(hello_from(recovered, stray).error.empty());
  stray.provisional = true;
  const auto heard = hello_from(recovered, stray);
  CHECK(heard.error.empty());
  CHECK_FALSE(peer::join_history(stray, heard));
  CHECK(peer::check_hello(recovered, peer::answer_hello(stray, heard, first_level)).error.empty());
}
