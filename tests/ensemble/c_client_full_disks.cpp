/// ZooKeeper's C client at nodes that refuse every write for lack of disk space.

#include <string>

#include "tests/ensemble/c_client.hpp"

using namespace troupe::ensemble;

TEST_CASE("the C client, which does not ping during a request, gets the code before it gives up its connection") {
  c_client client(hosts().front());
  CHECK(client.create("/small") == ZCONNECTIONLOSS);
  CHECK(zoo_state(client) == ZOO_CONNECTED_STATE);
  CHECK(client.exists("/"));
}

TEST_CASE("the C client's synchronous multi returns the code of a refusal") {
  c_client client(hosts().front());
  const std::string too_large_to_wait(5'000, 'x');
  zoo_op_t operations[2];
  zoo_op_result_t results[2];
  zoo_check_op_init(&operations[0], "/", -1);
  zoo_set_op_init(&operations[1], "/", too_large_to_wait.data(), static_cast<int>(too_large_to_wait.size()), -1,
                  nullptr);
  CHECK(zoo_multi(client, 2, operations, results) == ZCONNECTIONLOSS);
  CHECK(zoo_state(client) == ZOO_CONNECTED_STATE);
}
