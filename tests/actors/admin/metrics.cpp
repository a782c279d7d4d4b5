#include "actors/admin/metrics.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

using namespace troupe;

TEST_CASE("the metrics reference in the manual is current") {
  const char* root = std::getenv("TROUPE_SOURCE");
  const auto file = std::filesystem::path(root ? root : ".") / "docs/monitoring.md";
  std::ostringstream content;
  content << std::ifstream(file).rdbuf();
  auto page = content.str();
  const std::string opening = "<!-- generated from actors/admin/metrics.cpp -->\n";
  const auto opening_at = page.find(opening);
  const auto end = page.find("<!-- end of generated table -->", opening_at);
  REQUIRE_MESSAGE(end != page.npos, "no generated tables in " << file.string() << "; set TROUPE_SOURCE");
  const auto begin = opening_at + opening.size();
  const auto reference = "\n" + admin::metrics_reference() + "\n";
  if (std::getenv("TROUPE_UPDATE_DOCS")) {
    std::ofstream(file) << page.replace(begin, end - begin, reference);
    return;
  }
  const bool is_current = page.compare(begin, end - begin, reference) == 0;
  CHECK_MESSAGE(is_current, "regenerate the tables: TROUPE_UPDATE_DOCS=1 ./dev check actors/admin");
}

TEST_CASE("metric names are unique, and only summaries have a summary as their value") {
  const admin::settings config;
  const node_stats stats;
  const admin::metric_input input({config, stats});
  std::set<std::string> names;
  for (const auto& row : admin::metric_table()) {
    CAPTURE(row.name);
    CHECK(names.insert(row.name).second);
    CHECK(std::holds_alternative<admin::summary>(row.source(input)) == (row.type == admin::metric::kind::summary));
  }
}

TEST_CASE("the opcodes of one operation share a counter") {
  const admin::settings config;
  node_stats stats;
  for (const auto op : {zk::op::create, zk::op::create2, zk::op::close_session, zk::op::auth})
    stats.of_clients.front().operations.add(op);
  const auto entries = admin::monitor_entries({config, stats});
  const auto value = [&](const std::string& name) {
    const auto found = std::find_if(entries.begin(), entries.end(), [&](auto& entry) { return entry.name == name; });
    return found == entries.end() ? "missing" : admin::scalar_text(found->value);
  };
  CHECK(value("op_count_create") == "2");
  CHECK(value("op_count_close_session") == "1");
  CHECK(value("op_count_total") == "3");
}
