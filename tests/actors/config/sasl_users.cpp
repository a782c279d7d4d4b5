// The users of SASL, in a JAAS file as ZooKeeper's servers take it.

#include "actors/config/sasl_users.hpp"

#include <doctest/doctest.h>

using namespace troupe;

TEST_CASE("the users of the section Server are taken, whatever else the file has") {
  const auto found = parse_sasl_users(
      "/* ours */\nClient { x required user_no=\"a\"; };\n"
      "Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required  # all of them\n"
      "    user_ann=\"her \\\"password\\\"\"\n    // user_old=\"x\"\n    user_bob = \"\";\n};\nQuorumServer { x "
      "user_q=\"q\"; };",
      "jaas.conf");
  CHECK(found.error.empty());
  CHECK(found.users == tree::sasl_users{{"ann", "her \"password\""}, {"bob", ""}});
}

TEST_CASE("a file of users that names none, or one twice, is refused with the reason") {
  CHECK(parse_sasl_users("", "f").error.find("f names no user: its section Server") == 0);
  CHECK(parse_sasl_users("Client { user_ann=\"x\"; };", "f").error.find("f names no user") == 0);
  CHECK(parse_sasl_users("Server { user_ann=\"x\" user_ann=\"y\"; };", "f").error == "f names the user ann twice");
  CHECK(parse_sasl_users("Server { user_ann", "f").error.find("f names no user") == 0);
  CHECK_FALSE(read_sasl_users("/no/such/file").error.empty());
}
