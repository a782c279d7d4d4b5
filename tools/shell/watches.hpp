#pragma once
/// The watches of a session. Servers keep them by connection: who comes back with another one sets them anew.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "schema/jute.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::tools::cli {

class watches {
 public:
  enum class kind { data, exists, children, persistent, recursive };

  void add(kind, const std::string& path);
  /// The ones that fire once are gone with it.
  void fired(zk::event, const std::string& path);
  /// Which there were; `type` as in the request: 1 children, 2 data, 3 any, 4 persistent, 5 recursive.
  std::vector<kind> remove(const std::string& path, std::int32_t type);
  void clear() { paths_.clear(); }
  bool empty() const { return paths_.empty(); }

  /// The request that sets them: servers before ZooKeeper 3.6 know only the one without persistent ones.
  zk::op request() const;
  void write(jute::writer&, zxid_t last_seen) const;

 private:
  std::map<kind, std::set<std::string>> paths_;  ///< without empty sets
};

}  // namespace troupe::tools::cli
