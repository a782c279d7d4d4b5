#include "persistence/checkpoint/tree_loader.hpp"

namespace troupe::persistence {

void znode_batch::add(std::uint64_t serial, std::string_view stored) {
  sum.add(tree::table::nodes, serial, stored);
  bytes += stored.size();
  znodes.add(serial, stored.substr(sealed_header_bytes));
}

tree_loader::tree_loader(std::size_t expected_rows) {
  if (expected_rows != 0) tree_->expect(expected_rows);
}

void tree_loader::add(const stored_entry& row) {
  sum_.add(row.where, row.key, row.stored);
  tree_->load(row.where, row.key, row.stored.substr(sealed_header_bytes));
}

void tree_loader::add(znode_batch batch) {
  sum_.count += batch.sum.count;
  sum_.hash += batch.sum.hash;
  tree_->load(std::move(batch.znodes));
}

std::unique_ptr<tree::database> tree_loader::finish(zxid_t zxid) {
  if (zxid != 0) tree_->loaded(zxid);
  return std::move(tree_);
}

}  // namespace troupe::persistence
