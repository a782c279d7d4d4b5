/// `troupe top`: the busiest clients and paths of each node.

#include <spdlog/fmt/fmt.h>

#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "base/clock.hpp"
#include "base/printable.hpp"
#include "cluster/status/wording.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"
#include "tools/commands/common/json_output.hpp"
#include "tools/commands/common/network_access.hpp"

namespace troupe::tools {
namespace {

struct top_options {
  ensemble_options ensemble;
  std::vector<std::string> http_addresses;
  bool json = false;
};

void print_usage(const char* heading, const char* subject, const nlohmann::json& list) {
  std::cout << fmt::format("{:>12} {:>12}  {}\n", "REQUESTS/S", "BYTES/S", heading);
  for (const auto& one : list) {
    auto name = one.at(subject).get<std::string>();
    if (one.contains("identity")) name += " " + one.at("identity").get<std::string>();
    std::cout << fmt::format("{:>12.1f} {:>12.0f}  {}\n", one.at("requests_per_second").get<double>(),
                             one.at("bytes_per_second").get<double>(), printable(name));
  }
}

void print_tenants(const nlohmann::json& tenants) {
  std::cout << fmt::format("{:>12} {:>12}  {}\n", "DELAYED", "CONNECTIONS", "TENANT");
  for (const auto& one : tenants) {
    std::cout << fmt::format("{:>12} {:>12}  {}\n", one.at("delayed_requests").get<std::uint64_t>(),
                             one.at("connections").get<std::uint64_t>(),
                             printable(one.at("tenant").get<std::string>()));
  }
}

void print_certificates(const nlohmann::json& certificates) {
  if (certificates.empty()) return;
  std::cout << fmt::format("{:>12} {:>12}  {}\n", "EXPIRES IN", "CONNECTIONS", "CERTIFICATE");
  for (const auto& one : certificates) {
    const auto left_ms = one.at("expires_ms").get<std::int64_t>() - system_clock_ms();
    std::cout << fmt::format("{:>12} {:>12}  {}\n", left_ms > 0 ? status::duration_text(left_ms) : "expired",
                             one.at("connections").get<std::uint64_t>(),
                             printable(one.at("identity").get<std::string>()));
  }
}

void print_top(const nlohmann::json& top) {
  std::cout << fmt::format("node {}, last {:.0f} s\n", top.at("node").get<int>(),
                           top.at("span_ms").get<double>() / 1e3);
  print_usage("CLIENT", "address", top.at("clients"));
  print_usage("PATH", "path", top.at("paths"));
  if (top.contains("tenants") && !top.at("tenants").empty()) print_tenants(top.at("tenants"));
  if (top.contains("expiring_certificates")) print_certificates(top.at("expiring_certificates"));
  std::cout << "\n";
}

int top_command(const top_options& options) {
  const auto& digests = options.ensemble.digests;
  if (digests.size() > 1) throw usage_error("top: an HTTP request has only one login; give --auth once");
  auto nodes = json_value::array();
  std::vector<std::string> errors;
  bool is_abridged = false;
  for (const auto& node : find_http_ports(options.ensemble, options.http_addresses)) {
    nlohmann::json top;
    // SASL never sends the password itself, and HTTP does.
    const auto sasl = node.tls ? options.ensemble.sasl : "";
    if (const auto wrong = get_json(node, "/top", digests.empty() ? sasl : digests.front(), "clients", top);
        !wrong.empty()) {
      complain(wrong);
      errors.push_back(wrong);
      continue;
    }
    if (options.json)
      nodes.push_back(json_value(top));
    else
      print_top(top);
    is_abridged = is_abridged || !top.at("superuser").get<bool>();
  }
  if (options.json)
    print_json({{"nodes", std::move(nodes)}, {"errors", errors}});
  else if (is_abridged)
    std::cout << "A superuser (--auth) also sees identities, tenants and protected paths.\n";
  return std::cout.flush() && errors.empty() ? 0 : 1;
}

}  // namespace

run_command add_top(CLI::App& app) {
  auto options = std::make_shared<top_options>();
  auto* command = app.add_subcommand("top", "Prints the busiest clients and paths of each node in the last seconds.");
  add_json_flag(*command, options->json);
  options->ensemble.add_to(*command);
  add_http_port_option(*command, options->http_addresses);
  return [options] { return top_command(*options); };
}

}  // namespace troupe::tools
