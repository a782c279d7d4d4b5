#include <doctest/doctest.h>

#include "cluster/watch/watch_registry.hpp"

namespace troupe::watch {
namespace {

struct limited_registry {
  void log_in(conn_id conn, tree::credentials creds) {
    registry.identify(conn, std::make_shared<const tree::credentials>(std::move(creds)));
  }
  bool accepts(conn_id conn, std::string_view path) {
    return registry.add(conn, watch_table::data, path) == watch_registry::added::yes;
  }
  watch_registry registry;
};

}  // namespace

TEST_CASE_FIXTURE(limited_registry,
                  "a tenant's watches are counted over its connections, until they fire or are removed") {
  registry.set_tenant_limits({{.tenant = "sasl:ann", .watches = 2}});
  CHECK(accepts(1, "/before-login"));
  for (conn_id conn = 1; conn <= 3; ++conn) log_in(conn, {{"sasl", "ann"}});
  CHECK(accepts(2, "/a"));
  CHECK(accepts(2, "/a"));
  CHECK_FALSE(accepts(3, "/b"));
  CHECK(registry.refused_for_tenants().count == 1);
  CHECK(accepts(4, "/of-another-tenant"));
  registry.fire("/a", true, false, [](const watch_registry::connection&, std::string_view) {});
  CHECK(accepts(2, "/b"));
  registry.remove(2, only(watch_table::data), "/b");
  CHECK(accepts(2, "/c"));
  registry.drop(1);
  CHECK(accepts(2, "/d"));
  CHECK_FALSE(accepts(2, "/e"));
}

TEST_CASE_FIXTURE(limited_registry, "a new limit on a subtree counts the watches that exist, except a superuser's") {
  log_in(3, {{"super", ""}});
  CHECK(accepts(1, "/a/1"));
  CHECK(accepts(3, "/a/1"));
  registry.set_tenant_limits({{.tenant = "/a", .watches = 2}});
  CHECK(accepts(2, "/a"));
  CHECK(accepts(2, "/ab"));
  CHECK(accepts(3, "/a/2"));
  CHECK_FALSE(accepts(2, "/a/2"));
  registry.drop(2);
  CHECK(accepts(1, "/a/2"));
  CHECK_FALSE(accepts(4, "/a/3"));
}

TEST_CASE_FIXTURE(limited_registry, "past a tenant's limit, watches are restored and renewed, but none is added") {
  registry.set_tenant_limits({{.tenant = "/a", .watches = 1}});
  CHECK(accepts(1, "/a/1"));
  CHECK(registry.add(2, watch_table::data, "/a/1", watch_registry::origin::set_watches) == watch_registry::added::yes);
  registry.on_fired_while_away(2, "/a/2");
  registry.on_fired_while_away(2, "/elsewhere");
  CHECK(accepts(2, "/a/2"));
  registry.fire("/a/1", true, false, [](const watch_registry::connection&, std::string_view) {});
  for (conn_id conn = 1; conn <= 2; ++conn) {
    CHECK(accepts(conn, "/a/1"));
    CHECK_FALSE(accepts(conn, "/a/3"));
  }
  CHECK(registry.count() == 3);
  for (const auto* path : {"/a/4", "/a/5"})
    registry.add(2, watch_table::data, path, watch_registry::origin::set_watches);
  CHECK(registry.count() == commit::failover_factor);
}

}  // namespace troupe::watch
