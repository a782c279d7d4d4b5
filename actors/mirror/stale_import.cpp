#include "actors/mirror/stale_import.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/zookeeper/layout.hpp"

namespace troupe::actors {

zxid_t refuse_stale_import(const node_config& config) {
  if (config.mirrors()) return 0;  // The mirror watches ZooKeeper itself, whose files advance until the cut-over.
  zxid_t newest = 0;
  std::vector<std::string> folders;
  for (const auto& directory : config.zookeeper_dirs) {
    const auto zxid = zookeeper::newest_file_zxid(directory);
    if (zxid != 0) folders.push_back((directory / "version-2").string());
    newest = std::max(newest, zxid);
  }
  if (newest == 0) return 0;
  const auto found = persistence::read_directory(config.data_dir);
  if (!found.has_data() || found.wants_resync) return newest;
  const auto recorded = parse_integer<zxid_t>(found.zookeeper_zxid->value_or(""));
  const bool is_unassigned = found.owner.or_if_corrupt({}).value_or(persistence::directory_owner{}).is_unassigned;
  // A node that has copied its data from a peer knows only what ZooKeeper's files were at its first start.
  const auto known = recorded        ? *recorded
                     : is_unassigned ? persistence::stopped_directory(config.data_dir).last()
                                     : newest;
  if (newest <= known) return recorded ? 0 : known;
  throw persistence::storage_error(
      "ZooKeeper has run since " + config.data_dir.string() + " got its data: its files have advanced from " +
      to_hex(known) + " to " + to_hex(newest) +
      ", so this node would serve an outdated tree. To use ZooKeeper's data, move " + config.data_dir.string() +
      " away on every node, and import again. To keep Troupe's data instead, move " + joined(folders, " and ") +
      " away");
}

void record_zookeeper_files(const node_config& config, zxid_t zxid) {
  if (zxid != 0)
    persistence::system_medium().replace(config.data_dir / persistence::zookeeper_zxid_file, std::to_string(zxid));
}

}  // namespace troupe::actors
