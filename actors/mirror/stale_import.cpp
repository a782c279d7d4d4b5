#include "actors/mirror/stale_import.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/zookeeper/layout.hpp"

namespace troupe::actors {

std::optional<zxid_t> refuse_stale_import(const node_config& config) {
  // The mirror watches ZooKeeper itself, whose files advance until the cut-over.
  if (config.mirrors() || config.zookeeper_dirs.empty()) return std::nullopt;
  zxid_t newest = 0;
  std::vector<std::string> folders;
  for (const auto& directory : config.zookeeper_dirs) {
    if (zookeeper::holds_zookeeper(directory / "version-2")) folders.push_back((directory / "version-2").string());
    // A server begins a new log with its first write after a start. It takes a snapshot even if nobody writes.
    newest = std::max(newest, zookeeper::newest_file_zxid(directory, "log."));
  }
  const auto found = persistence::read_directory(config.data_dir);
  if (!found.has_data() || found.wants_resync) return newest;
  const auto recorded = parse_integer<zxid_t>(found.zookeeper_zxid->value_or(""));
  if (recorded && newest <= *recorded) return std::nullopt;
  const bool is_unassigned = found.owner.or_if_corrupt({}).value_or(persistence::directory_owner{}).is_unassigned;
  if (newest == 0 || (!recorded && !is_unassigned)) return newest;  // An earlier release has recorded nothing.
  const auto last = persistence::stopped_directory(config.data_dir).last();
  const auto known = recorded.value_or(last);
  if (last == 0 || newest <= known) return newest;
  throw persistence::storage_error(
      "ZooKeeper has run since " + config.data_dir.string() + " got its data: its files have advanced from " +
      to_hex(known) + " to " + to_hex(newest) +
      ", so this node would serve an outdated tree. To use ZooKeeper's data, move " + config.data_dir.string() +
      " away on every node, and import again. To keep Troupe's data instead, move " + joined(folders, " and ") +
      " away");
}

void record_zookeeper_files(const node_config& config, zxid_t zxid) {
  persistence::system_medium().replace(config.data_dir / persistence::zookeeper_zxid_file, std::to_string(zxid));
}

}  // namespace troupe::actors
