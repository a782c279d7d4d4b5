#include "persistence/backup/repository/restored_tree.hpp"

#include <kj/exception.h>

#include <stdexcept>

#include "persistence/backup/repository/node_log.hpp"
#include "persistence/directory/stopped_directory.hpp"

namespace troupe::backup {

tree_outline outline_of(const tree::database& t) { return {t.sum(), t.node_count(), t.session_count()}; }

restored_tree::restored_tree(persistence::tree_loader rows, zxid_t checkpoint)
    : rows_(rows.sum()), tree_(rows.finish(checkpoint)), checkpoint_(outline_of(*tree_)) {}

void restored_tree::apply(const log_record& r) {
  if (r.zxid <= tree_->zxid()) return;
  if (!persistence::follows(tree_->zxid(), r.zxid))
    throw std::runtime_error("the transactions between " + persistence::zxid_text(tree_->zxid()) + " and " +
                             persistence::zxid_text(r.zxid) + " are missing");
  try {
    persistence::apply_record(*tree_, r, changes_);
  } catch (const std::logic_error& e) {
    throw std::runtime_error("transaction " + persistence::zxid_text(r.zxid) + " does not fit the tree: " + e.what());
  } catch (const kj::Exception& e) {
    // Readers take only a std::runtime_error for a corrupted file.
    throw std::runtime_error("transaction " + persistence::zxid_text(r.zxid) +
                             " is malformed: " + e.getDescription().cStr());
  }
  last_ = r;
}

std::int64_t restored_tree::time_ms() const { return last_.zxid == 0 ? 0 : time_of(last_); }

}  // namespace troupe::backup
