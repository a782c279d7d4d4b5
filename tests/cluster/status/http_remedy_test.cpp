#include <doctest/doctest.h>

#include "cluster/status/commands.hpp"

namespace troupe::status {

TEST_CASE("a remedy names an HTTP port by its address, and one with TLS by the node's configuration") {
  node_report report{.id = 1};
  report.deployed.started_by = deployment::kind::systemd;
  report.deployed.config_file = "/etc/troupe/node.conf";
  report.http_address = {"127.0.0.1", 7000};
  const auto remedy = [&] {
    ensemble_view view;
    view.nodes.push_back({.id = 1, .connected = true, .report = report, .deployed = report.deployed});
    return node_commands(view, 1).for_http_port("why");
  };
  CHECK(remedy() == "troupe why --node=127.0.0.1:7000");
  report.http_tls = true;
  CHECK(remedy() == "troupe why --config-file=/etc/troupe/node.conf");
}

}  // namespace troupe::status
