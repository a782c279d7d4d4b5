#include "server/check/service_check.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/net/kerberos/environment.hpp"
#include "server/check/repository_check.hpp"
#include "server/config/service_paths.hpp"

namespace troupe::actors {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(check_request, node_conf, settings, creates_data_dir, replaces_server, held_ports,
                                   asks_peers, reports_revoked_peers, checks_repository, is_only_repository)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(peer_problem, peer, reason)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(check_result, errors, repository_errors, certificate_warnings, accepting_peers,
                                   refusals, unchecked, is_locked_out)

namespace {

/// The check waits some seconds for a peer that does not answer.
constexpr int min_check_timeout_s = 20;
/// Longer than the limit of unusable_repository, which gives a better reason.
constexpr int max_repository_timeout_s = 25;

std::optional<check_result> run_check_job(const check_request& request, const std::vector<bound_folder>& folders,
                                          int timeout_s) {
  service_job job{.arguments = {check_request_option}, .folders = folders, .timeout_s = timeout_s};
  nlohmann::json::to_msgpack(request, job.input);
  const auto result = run_as_service(job);
  if (!result) return std::nullopt;
  if (result->exit_code != 0) throw std::runtime_error("the restart check has failed: " + result->errors);
  return nlohmann::json::from_msgpack(result->output).get<check_result>();
}

configuration_result load_requested(const check_request& request) {
  node_actor_config caf;
  auto loaded = request.node_conf.empty()
                    ? load_configuration(service_paths::node_conf, caf, request.settings)
                    : parse_configuration(request.node_conf, "the new node.conf", service_paths::configuration_dir, caf,
                                          request.settings);
  kerberos::use_configuration(loaded.config.kerberos_config);
  return loaded;
}

}  // namespace

check_options check_request::options() const {
  return {.creates_data_dir = creates_data_dir,
          .held = replaces_server ? std::optional(actors::held_ports(held_ports)) : std::nullopt,
          .asks_peers = asks_peers,
          .reports_revoked_peers = reports_revoked_peers,
          .checks_repository = checks_repository};
}

check_result check_as_service(check_request request, const std::vector<bound_folder>& folders, int timeout_s) {
  const bool checks_repository = std::exchange(request.checks_repository, false);
  const auto limit_s = std::max(timeout_s, min_check_timeout_s);
  auto result = run_check_job(request, folders, limit_s);
  if (!result) return {.errors = {check_timeout_text(limit_s)}};
  if (!checks_repository || !result->errors.empty()) return *result;
  // A dead NFS server gives no error. So the repository has its own job, whose timeout loses no other result.
  request.is_only_repository = true;
  const auto repository_limit_s = std::min(timeout_s, max_repository_timeout_s);
  if (const auto second = run_check_job(request, folders, repository_limit_s))
    result->repository_errors = second->repository_errors;
  else
    result->repository_errors = {fmt::format(
        "the backup repository has not answered within {} seconds; check its server, its mount or its endpoint",
        repository_limit_s)};
  return *result;
}

int answer_check_request() {
  const auto request = nlohmann::json::from_msgpack(std::cin).get<check_request>();
  spdlog::set_level(spdlog::level::off);  // The code of the start logs its progress.
  check_result result;
  if (request.is_only_repository)
    result.repository_errors = unusable_repository(load_requested(request).config.backup);
  else
    result = check_restart([&] { return load_requested(request); }, request.options());
  nlohmann::json::to_msgpack(result, std::cout);
  return std::cout.flush() ? 0 : 1;
}

}  // namespace troupe::actors
