#include "base/work.hpp"
#include "cluster/tree/database_impl.hpp"

namespace troupe::tree {

quota_use database::impl::use_of(std::string_view path) const {
  auto* top = find(path);
  if (!top) return {};
  quota_use use;
  std::vector<const znode*> open{top};
  while (!open.empty()) {
    const auto* at = open.back();
    open.pop_back();
    ++use.count;
    use.bytes += at->data_size;
    for (std::uint32_t i = 0; i < at->child_count(); ++i) open.push_back(at->kids()->slots[i]);
  }
  count_work(static_cast<std::uint64_t>(use.count) / 2);
  return use;
}

void database::impl::limits_set(std::string_view path, std::string_view data) {
  if (auto about = quotas::limited_by(path); !about.empty()) limited.limit(about, data, [&] { return use_of(about); });
}

void database::impl::find_quotas() {
  auto* top = find(quota_root);
  if (!top) return;
  std::vector<const znode*> open{top};
  while (!open.empty()) {
    const auto* at = open.back();
    open.pop_back();
    if (at->name() == "zookeeper_limits") limits_set(path_of(*at), at->data());
    for (std::uint32_t i = 0; i < at->child_count(); ++i) open.push_back(at->kids()->slots[i]);
  }
}

}  // namespace troupe::tree
