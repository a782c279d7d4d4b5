#include "cluster/commit/tenants/limit_source.hpp"

namespace troupe::commit {

std::optional<tenant_limits> limit_source::poll(const tree::database& db, std::vector<std::string>& warnings) {
  const auto* node = db.find(limits_path);
  const zxid_t zxid = node ? db.stat_of(*node).mzxid : 0;
  if (std::exchange(parsed_zxid_, zxid) == zxid) return {};
  auto stored = parse_limits(node ? db.data_of(*node) : std::string_view());
  if (!stored.problem.empty())
    warnings.push_back("ignored an invalid limit in " + std::string(limits_path) + ", " + stored.problem);
  auto limits = configured_;
  for (auto& limit : stored.limits) put_limit(limits, std::move(limit));
  if (limits == in_force_) return {};
  in_force_ = limits;
  return limits;
}

}  // namespace troupe::commit
