#pragma once
/// The options that name the HTTP ports of nodes, and requests to those ports.

#include <CLI/CLI.hpp>
#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "schema/endpoint.hpp"

namespace troupe::tools {

struct http_nodes {
  std::filesystem::path directory;     ///< of `troupe up`; empty: only `addresses`
  std::vector<std::string> addresses;  ///< HOST:PORT; with https:// in front for a port with TLS
  std::string authorities;             ///< PEM file of CA certificates; empty: those that this machine trusts
};

struct asked_node {
  endpoint where;
  bool tls = false;
  std::string authorities;
};

void add_http_nodes_options(CLI::App&, http_nodes&);

/// Throws usage_error.
std::vector<asked_node> nodes_of(const http_nodes&);

/// Returns what is wrong, or an empty string. `login`: USER:PASSWORD, or empty. A good answer has the key `expected`.
std::string get_json(const asked_node&, const std::string& target, const std::string& login, const char* expected,
                     nlohmann::json& answer);

}  // namespace troupe::tools
