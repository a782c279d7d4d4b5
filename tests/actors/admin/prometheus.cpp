#include "actors/admin/prometheus.hpp"

#include <doctest/doctest.h>

#include <regex>
#include <set>
#include <sstream>

using namespace troupe;
using namespace troupe::admin;

namespace {

std::string text_of(const node_stats& stats) { return prometheus_text({settings{}, stats, 5'000, 7}); }

}  // namespace

TEST_CASE("each number has a help line, a type and a value, once") {
  node_stats stats;
  stats.role = node_stats::role_is::leading;
  stats.request_types.emplace_back("say \"x\"\n");
  std::istringstream lines(text_of(stats));
  std::set<std::string> helped, typed;
  const std::regex sample(
      "([a-z_0-9]+)(\\{[a-z_]+=\"([^\"\\\\]|\\\\[\"\\\\n])*\"(,[a-z_]+=\"[^\"]*\")*\\})? -?[0-9.e+]+");
  for (std::string line; std::getline(lines, line);) {
    std::smatch found;
    if (std::regex_match(line, found, std::regex("# HELP (\\w+) .+"))) {
      CHECK_MESSAGE(helped.insert(found[1]).second, line);
    } else if (std::regex_match(line, found, std::regex("# TYPE (\\w+) (gauge|counter|untyped|summary)"))) {
      CHECK_MESSAGE(typed.insert(found[1]).second, line);
    } else {
      REQUIRE_MESSAGE(std::regex_match(line, found, sample), line);
      const auto name = std::regex_replace(found[1].str(), std::regex("_(sum|count)$"), "");
      CHECK_MESSAGE((typed.contains(name) || typed.contains(found[1])), line);
    }
  }
  CHECK(helped == typed);
  CHECK(typed.size() > 60);
}

TEST_CASE("ZooKeeper's numbers have its names, ours say that they are ours") {
  node_stats stats;
  stats.node_count = 5;
  stats.disk_free = 77;
  const auto text = text_of(stats);
  for (const char* line :
       {"\nznode_count 5\n", "\ntroupe_disk_free_bytes 77\n", "\nreadlatency{quantile=\"0.99\"} 0\n"})
    CHECK(text.find(line) != std::string::npos);
}
