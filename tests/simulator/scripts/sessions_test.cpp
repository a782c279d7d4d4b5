// Clients that move from one node to another.

#include "tests/simulator/scripts/procedures.hpp"

SCRIPT("a session moves from a learner to the only voter, which has not yet applied what the client has seen",
       .voters = 1) {
  s.list(2, {1, 2});
  s.start({1, 2});
  s.expect_in_sync({1, 2});
  auto& client = s.open_session(2);
  s.slow_down_disk(1, 200);
  // The writes do not fit into the voter's memory for the log, so it has to read them from its disk before it applies them.
  s.write(client, {"/a", "/b", "/c", "/d", "/e", "/f"}, std::string(2000, 'x'));
  s.expect("the voter lags", [&] { return s.at(1).processor->database().zxid() < client.last_zxid(); });
  s.move(client, 1);
  s.expect("no loss of data is reported", [&] { return !s.has_logged("the data was lost"); });
}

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

SCRIPT("the only voter reports a loss of data after it was rolled back under a client", .voters = 1) {
  start_with_data(s, 1);
  const auto backup = s.snapshot(1);
  const auto history = s.remember_history();
  auto& client = s.open_session(1);
  s.restart(1);
  s.move(client, 1);
  s.write(client, {"/a", "/b", "/c"});
  s.stop(1);
  s.rewind(history, {backup});
  s.start(1);
  s.expect_log("the data was lost");
}
