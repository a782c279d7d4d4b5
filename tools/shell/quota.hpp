#pragma once
/// Quotas as ZooKeeper keeps them: below /zookeeper/quota, each path has a znode with what is allowed and one with what is used.

#include <cstdint>
#include <map>
#include <string>

namespace troupe::tools::cli {

inline const std::string quota_root = "/zookeeper/quota";
inline const std::string limits_name = "zookeeper_limits", used_name = "zookeeper_stats";

/// "count=20,bytes=-1=;byteHardLimit=-1;countHardLimit=100". The second = makes servers before 3.7 stop reading there.
class quota {
 public:
  quota() = default;
  explicit quota(const std::string& text);
  std::int64_t operator[](const std::string& key) const;  ///< -1: no bound
  void set(const std::string& key, std::int64_t value) { values_[key] = value; }
  std::string text() const;

 private:
  std::map<std::string, std::int64_t> values_;
};

}  // namespace troupe::tools::cli
