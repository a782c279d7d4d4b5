#pragma once
/// Which znodes return when a deletion is undone. Pure.

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "cluster/tree/database.hpp"
#include "persistence/backup/operations/deletion_search.hpp"

namespace troupe::backup {

struct deleted_znode {
  std::string path;
  zxid_t zxid = 0;
  log_author author{};
  bool is_ephemeral = false;
};

/// The znodes in the subtree that the record deletes from the tree `before`, children first.
void for_each_deleted(const tree::database& before, const log_record&, const std::string& top,
                      const std::function<void(const deleted_znode&)>&);

/// From the transaction `since` on, a znode returns if the session of that transaction has deleted it, or the session that has deleted
/// the top. Its parents return with it, whoever has deleted them.
class undone_znodes {
 public:
  undone_znodes(std::string top, log_author of_top, zxid_t since)
      : top_(std::move(top)), of_top_(of_top), since_(since) {}

  /// Call this for each delete, in order. True if the znode returns.
  bool add(const deleted_znode&);

 private:
  std::string top_;
  log_author of_top_;
  zxid_t since_;
  std::optional<log_author> of_first_;
  std::set<std::string> needed_parents_;
};

}  // namespace troupe::backup
