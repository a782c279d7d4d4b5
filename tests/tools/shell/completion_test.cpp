#include "tools/shell/completion.hpp"

#include <doctest/doctest.h>

using namespace troupe::tools::cli;

namespace {

std::vector<std::string> names_below(const std::string& path) {
  if (path == "/") return {"app", "apple", "zookeeper"};
  if (path == "/zookeeper") return {"config", "with blank"};
  return {};
}

std::string completed(const std::string& line) {
  const auto found = complete(line, names_below);
  return found.choices.empty() ? line : line.substr(0, found.begin) + found.common;
}

}  // namespace

TEST_CASE("Tab completes commands, options and paths") {
  CHECK(completed("getAllC") == "getAllChildrenNumber ");
  CHECK(completed("ls /; getAllC") == "ls /; getAllChildrenNumber ");
  CHECK(completed("help who") == "help whoami ");
  CHECK(completed("tree -") == "tree -");
  CHECK(completed("create --j") == "create --json ");
  CHECK(completed("ls /a") == "ls /app");
  CHECK(completed("ls /z") == "ls /zookeeper");
  CHECK(completed("ls /none/x") == "ls /none/x");
}

TEST_CASE("Tab behind a whole path goes on below it") {
  CHECK(completed("ls /zookeeper") == "ls /zookeeper/");
  CHECK(complete("ls /zookeeper/", names_below).choices ==
        std::vector<std::string>{"/zookeeper/config", "/zookeeper/with blank"});
  CHECK(completed("ls /zookeeper/config") == "ls /zookeeper/config");
}

TEST_CASE("a name with a blank gets quotes") {
  CHECK(completed("get /zookeeper/w") == "get \"/zookeeper/with blank");
  CHECK(completed("get '/zookeeper/with b") == "get '/zookeeper/with blank");
}
