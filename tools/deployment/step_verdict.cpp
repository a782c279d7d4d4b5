#include "tools/deployment/step_verdict.hpp"

#include <algorithm>
#include <filesystem>

#include "server/config/configuration_value.hpp"
#include "server/config/service_paths.hpp"

namespace troupe::tools::deployment {

namespace {

step_verdict failed_step(const judged_step& step, const std::string& problem) {
  if (!step.before.is_in_sync) return {step_outcome::stop, problem, "the node was not in sync before this step"};
  if (!step.withdrawal.empty())
    return {step_outcome::stop, problem,
            "this step changes " + step.withdrawal + ", and the former files could let somebody in again"};
  if (!step.has_former_files) return {step_outcome::stop, problem, "this step has replaced no file"};
  return {step_outcome::go_back, problem};
}

std::string setting_in(const file_set& files, const std::string& key) {
  const auto found = files.settings.find(key);
  return found == files.settings.end() ? "" : found->second.value;
}

}  // namespace

step_verdict judge_step(const judged_step& step, const node_observation& now, std::int64_t stable_ms, bool is_late) {
  if (!now.failure.empty()) return failed_step(step, now.failure);
  if (!now.is_in_sync) return is_late ? failed_step(step, "is not in sync: " + now.obstacle) : step_verdict{};
  if (stable_ms < step.settle_ms && !is_late) return {};
  // A node that did not serve has no earlier state to compare with, and its step may be part of a repair.
  const bool is_new_refusal = !now.write_refusal.empty() && step.before.is_in_sync && step.before.write_refusal.empty();
  if (is_new_refusal) return failed_step(step, "refuses writes: " + now.write_refusal);
  return {step_outcome::accept};
}

std::string access_withdrawal(const file_set& installed, const file_set& wanted) {
  if (!std::ranges::includes(wanted.cas, installed.cas)) return "the trusted CAs";
  if (setting_in(installed, "tls-crl") != setting_in(wanted, "tls-crl")) return "the revocation list";
  for (const std::string key :
       {"super-digest", "x509-super-user", "sasl-super-user", "sasl-super-users", "sasl-users", "sasl-section",
        "jaas-properties", "kerberos-keytab", "tls-ca", "peer-tls-ca", "peer-secret-alternative"}) {
    const auto before = setting_in(installed, key);
    if (!before.empty() && before != "[]" && before != setting_in(wanted, key)) return "the key " + key;
  }
  for (const auto& [name, checksum] : wanted.files) {
    const auto former = installed.files.find(name);
    if (former == installed.files.end() || former->second == checksum) continue;
    const auto path = troupe::quoted((std::filesystem::path(service_paths::configuration_dir) / name).string());
    if (path == setting_in(installed, "tls-crl")) return "the revocation list";
    // A JAAS file may name a keytab too.
    if (path == setting_in(installed, "sasl-users") || path == setting_in(installed, "kerberos-keytab") ||
        name.ends_with(".keytab"))
      return "the logins in " + name;
  }
  return {};
}

std::vector<std::string> new_findings(const node_observation& before, const node_observation& now) {
  std::vector<std::string> summaries;
  for (const auto& [key, summary] : now.findings)
    if (!before.findings.contains(key)) summaries.push_back(summary);
  return summaries;
}

}  // namespace troupe::tools::deployment
