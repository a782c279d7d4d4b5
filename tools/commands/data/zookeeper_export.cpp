#include "tools/commands/data/zookeeper_export.hpp"

#include <iostream>

#include "base/hex.hpp"
#include "persistence/store/new_file.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/progress_bar.hpp"

namespace troupe::tools {

void write_zookeeper_files(const std::filesystem::path& directory, zxid_t zxid, epoch_t epoch,
                           const snapshot_source& source, const std::filesystem::path& destination) {
  const auto folder = directory / "version-2";
  std::filesystem::create_directories(folder);
  const auto name = folder / ("snapshot." + to_hex(zxid).substr(2));
  persistence::new_file snapshot(name);
  zookeeper::snapshot_counts counts;
  with_progress("writing", [&](const auto& told) {
    counts = source([&](std::string_view piece) {
      told(snapshot.size(), 0);
      snapshot.write(piece);
    });
  });
  for (const auto* epoch_name : {"acceptedEpoch", "currentEpoch"}) {
    persistence::new_file file(folder / epoch_name);
    file.write(std::to_string(epoch));
    file.finish();
  }
  snapshot.finish();
  const auto shown = destination.empty() ? name : destination / "version-2" / name.filename();
  std::cout << shown.string() << ": " << counted(counts.znodes, "znode") << ", " << counted(counts.sessions, "session")
            << "\n";
  if (counts.ttls != 0)
    complain(counted(counts.ttls, "znode") +
             " with a TTL: put extendedTypesEnabled=true into zoo.cfg, or ZooKeeper deletes them at startup");
  if (counts.largest_bytes > zookeeper::default_max_buffer_bytes)
    complain(counts.largest_path + " has " + counted(counts.largest_bytes, "byte") +
             ": start every ZooKeeper server with a -Djute.maxbuffer above that, or it may fail to load the export");
}

}  // namespace troupe::tools
