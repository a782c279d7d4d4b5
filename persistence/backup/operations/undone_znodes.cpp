#include "persistence/backup/operations/undone_znodes.hpp"

#include "cluster/tree/path.hpp"
#include "cluster/tree/subtree_copy.hpp"
#include "schema/flat_message.hpp"

namespace troupe::backup {

void for_each_deleted(const tree::database& before, const log_record& record, const std::string& top,
                      const std::function<void(const deleted_znode&)>& visit) {
  wire::flat_message message(record.payload);
  const auto transaction = message.get<wire::Transaction>();
  for (const auto change : transaction.getChanges()) {
    const auto path = wire::view(change.getPath());
    // No client has seen a znode that the same transaction has created.
    const auto* znode = change.isDelete() && tree::is_in_subtree(path, top) ? before.find(path) : nullptr;
    if (znode == nullptr) continue;
    visit(
        {std::string(path), record.zxid, author_of(transaction, change), before.stat_of(*znode).ephemeral_owner != 0});
  }
}

bool undone_znodes::add(const deleted_znode& znode) {
  if (znode.zxid == since_) of_first_ = znode.author;
  if (znode.zxid < since_ || znode.is_ephemeral) return false;
  const bool is_needed = needed_parents_.erase(znode.path) != 0 || znode.path == top_;
  const bool is_undone = !znode.author.is_server() && (znode.author == of_top_ || znode.author == of_first_);
  if (!is_needed && !is_undone) return false;
  needed_parents_.emplace(tree::parent_of(znode.path));
  return true;
}

}  // namespace troupe::backup
