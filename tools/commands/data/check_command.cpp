/// `troupe check`: whether the files of a stopped node are whole.

#include <algorithm>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>

#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/instance_file.hpp"
#include "persistence/directory/older_copies.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/directory/storage.hpp"
#include "persistence/lmdb/read_only_medium.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/progress_bar.hpp"

namespace troupe::tools {

namespace {

using persistence::zxid_text;

constexpr auto what_is_done =
    "Start the node: it repairs the corruption from its peers, and does not vote until its data is intact.\n"
    "A standalone node refuses corrupt data: `troupe recover` shows what can be saved.";

/// One line for a part. Nothing is thrown: the others are looked at as well.
bool report(const std::string& part, const std::function<std::string(const persistence::progress&)>& look) {
  try {
    const auto found = while_reading("checking: " + part, look);
    std::cout << part << ": " << found << "\n";
    return true;
  } catch (const persistence::data_damage& e) {
    std::cout << part << ": corrupt: " << e.found() << "\n";
    return false;
  } catch (const std::exception& e) {
    std::cout << part << ": corrupt: " << e.what() << "\n";
    return false;
  }
}

int check_command(const std::filesystem::path& data) {
  std::error_code ignored;
  if (!std::filesystem::exists(data / "identity", ignored)) persistence::require_data(data);
  persistence::require_known_level(data);
  const auto lock = persistence::lock_for_reading(data);
  bool whole = report("checkpoint", [&](const auto& told) {
    persistence::lmdb_state state(data / "state", persistence::storage_settings().map_size_bytes,
                                  persistence::read_only_medium());
    const auto tree = state.load(told);
    return "intact, " + counted(tree->node_count(), "znode") + " as of " + zxid_text(state.zxid());
  });
  std::optional<persistence::stopped_directory> directory;
  whole &= report("log", [&](const auto& told) {
    directory.emplace(data);
    const auto expected = persistence::records_between(directory->first(), directory->last());
    std::size_t records = 0;
    directory->for_each_record(0, [&](const log_record&) {
      told(std::min<std::uint64_t>(++records, expected), expected);
      return true;
    });
    return "intact, " + counted(records, "transaction") + " after " + zxid_text(directory->first()) + " up to " +
           zxid_text(directory->last());
  });
  if (whole)
    whole = report("together", [&](const auto& told) {
      if (const auto foreign = persistence::foreign_part(data); !foreign.empty())
        throw persistence::data_damage(foreign);
      const auto tree = directory->tree_at(directory->last(), told);
      return "the transaction log matches the checkpoint, " + counted(tree->node_count(), "znode") + ", " +
             counted(tree->session_count(), "session") + "; the data of " + directory->owner();
    });
  if (whole) persistence::refuse_retired(data);
  if (whole && persistence::is_copy(data))
    std::cout << "These files are a copy: their node serves once every other voter of its ensemble is present.\n";
  std::cout << (whole ? "A node can start on this data." : what_is_done) << std::endl;
  return whole ? 0 : 1;
}

}  // namespace

run_command add_check(CLI::App& app) {
  auto data = std::make_shared<std::filesystem::path>();
  auto* command = app.add_subcommand("check",
                                     "Checks all files of a stopped node for corruption, and prints the remedy.\n"
                                     "Exit code 1 if a file is corrupt.");
  add_data_option(*command, *data);
  return [data] { return check_command(*data); };
}

}  // namespace troupe::tools
