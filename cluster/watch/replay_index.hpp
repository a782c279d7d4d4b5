#pragma once
/// Which records of one read of the log concern which paths. Connections that catch up together share it, so that each
/// record is decoded once, and again only by those whom it may concern. Paths are known by their hashes, so the index
/// may name too many records, but never too few.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/log_record.hpp"
#include "cluster/watch/subscriber.hpp"

namespace troupe::watch {

class replay_index {
 public:
  /// The records that may concern one connection.
  class matches {
   public:
    /// The largest zxid_t if there is none.
    zxid_t first_after(zxid_t) const;

   private:
    friend class replay_index;
    std::vector<const std::vector<zxid_t>*> lists_;
  };

  /// In zxid order. Invalidates all `matches`.
  void add(const log_record&);
  std::size_t size() const { return size_; }  ///< in records
  /// Nothing if the connection watches so many paths that looking at each record is cheaper.
  std::optional<matches> find(const line&) const;

 private:
  using table = std::unordered_map<std::uint64_t, std::vector<zxid_t>>;

  void add_path(std::string_view path, zxid_t);

  table at_or_child_;  ///< changes of the znode or of one of its children
  table at_or_below_;  ///< changes of the znode or of any descendant
  std::size_t size_ = 0;
};

}  // namespace troupe::watch
