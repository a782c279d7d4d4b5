#pragma once
/// Counts reads and writes by top-level znode, for ZooKeeper's metrics read_per_namespace and write_per_namespace.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "cluster/tree/database.hpp"

namespace troupe::commit {

struct traffic_count {
  std::uint64_t reads = 0;
  std::uint64_t read_bytes = 0;
  std::uint64_t writes = 0;
  std::uint64_t written_bytes = 0;
};

using traffic_report = std::map<std::string, traffic_count, std::less<>>;

class namespace_traffic {
 public:
  /// Each name is a time series, so only the first ones get their own. The rest, and names that are unfit for a label,
  /// count as `other`.
  static constexpr std::size_t max_names = 100;
  static constexpr std::size_t max_name_bytes = 128;
  static constexpr std::string_view other = "_other";

  namespace_traffic() = default;
  namespace_traffic(const namespace_traffic&) = delete;
  namespace_traffic& operator=(const namespace_traffic&) = delete;

  void on_read(std::string_view path, std::size_t reply_bytes);
  void on_applied(const tree::applied_change&);

  /// Without names, everything counts as `other`.
  traffic_report report(bool with_names) const;

 private:
  /// Null for the root.
  traffic_count* count_of(std::string_view path);

  traffic_report counts_;
  traffic_report::value_type* last_ = nullptr;  ///< most requests are in the namespace of the one before
};

}  // namespace troupe::commit
