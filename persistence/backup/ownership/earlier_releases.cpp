#include "persistence/backup/ownership/earlier_releases.hpp"

#include <algorithm>

#include "persistence/directory/directory_state.hpp"

namespace troupe::backup {

epoch_chain epochs_without_ids(zxid_t last) {
  epoch_chain chain;
  if (last != 0) chain.append({0, 1, last});
  return chain;
}

epoch_chain comparable_epochs(const manifest& base, const epoch_chain& ours) {
  // An earlier release may have backed up an uncommitted tail, so a zxid that we lack proves nothing. But feature levels only grow:
  // if we had epoch ids by then, the backup is of another history.
  return base.epochs.empty() && ours.up_to(base.last).last_id() != 0 ? epochs_without_ids(base.last) : base.epochs;
}

bool has_id_of_writer(const manifest& base, const zab::history_identity& writer, const node_files& node) {
  if (base.history.id != 0) return writer.id == base.history.id || writer.descends_from(base.history.id);
  return base.instance != 0 && base.instance == *persistence::read_directory(node.data, *node.on).instance;
}

bool has_parent_without_id(const zab::history_identity& writer, const contents& all, std::uint64_t repository_id) {
  const auto is_parent = [&](const manifest& base) { return writer.descends_from(derived_id(base.sha256)); };
  return std::ranges::any_of(all.bases, is_parent) || writer.descends_from(repository_ancestor(repository_id).id);
}

}  // namespace troupe::backup
