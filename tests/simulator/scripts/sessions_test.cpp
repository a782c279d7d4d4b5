// Clients that move from one node to another.

#include "tests/simulator/scripts/script.hpp"

SCRIPT("a session moves to a follower that has not yet received what the client has seen", .voters = 3) {
  s.start({1, 2, 3});
  s.transfer_leadership(1);
  s.expect_in_sync({1, 2, 3});
  auto& client = s.open_session(2);
  s.hold(1, 3);
  s.write(client, {"/a"});
  client.stay_with(3);
  s.pass(200);
  s.expect("node 3 has not accepted the client", [&] { return client.connected_to() == 0; });
  s.release(1, 3);
  s.move(client, 3);
}
