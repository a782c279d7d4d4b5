/// `troupe check`: whether the files of a stopped node are whole.

#include <functional>
#include <iostream>
#include <memory>

#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/directory/storage.hpp"
#include "persistence/lmdb/read_only_medium.hpp"
#include "persistence/repair/directory_check.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/progress_bar.hpp"

namespace troupe::tools {

namespace {

using persistence::zxid_text;

constexpr auto what_is_done =
    "Start the node: it repairs the corruption from its peers, and does not vote until its data is intact.\n"
    "A standalone node refuses corrupt data: `troupe recover` shows what can be saved.";

bool lacks_database(const std::filesystem::path& data) {
  const auto found = persistence::read_directory(data);
  return !found.has_log || !found.has_checkpoint;
}

/// Prints one line for a part. Throws if the part cannot be read, because a lack of memory or permission says nothing about the data.
bool report(const std::filesystem::path& data, const std::string& part,
            const std::function<std::string(const persistence::progress&)>& look) {
  try {
    const auto found = while_reading("checking: " + part, look);
    std::cout << part << ": " << found << "\n";
    return true;
  } catch (const persistence::data_damage& e) {
    std::cout << part << ": corrupt: " << e.found() << "\n";
    return false;
  } catch (const std::bad_alloc&) {
    throw std::runtime_error(part + ": not checked: out of memory; raise the memory limit (ulimit -v), and retry");
  } catch (const std::exception& e) {
    if (dynamic_cast<const persistence::storage_error*>(&e) != nullptr && !lacks_database(data))
      throw std::runtime_error(part + ": not checked: " + e.what());
    std::cout << part << ": corrupt: " << e.what() << "\n";
    return false;
  }
}

int check_command(const std::filesystem::path& data) {
  const auto found = persistence::read_directory(data);
  if (!found.has_identity) persistence::require_data(data);
  found.require_known_level();
  const auto lock = persistence::lock_for_reading(data);
  persistence::directory_check check(data, persistence::read_only_medium());
  bool whole = report(data, "checkpoint", [&](const auto& told) {
    const auto tree = check.check_checkpoint(told);
    return "intact, " + counted(tree.znodes, "znode") + " as of " + zxid_text(tree.zxid);
  });
  whole &= report(data, "log", [&](const auto& told) {
    persistence::require_data(data);
    const auto log = check.check_log(told);
    return "intact, " + counted(log.transactions, "transaction") + " after " + zxid_text(log.after) + " up to " +
           zxid_text(log.last);
  });
  if (whole)
    whole = report(data, "together", [&](const auto& told) {
      const auto owner = found.owner->value_or(persistence::directory_owner{});
      if (const auto foreign = found.foreign_part(owner); !foreign.empty()) throw persistence::data_damage(foreign);
      const auto tree = check.check_together(told);
      return "the transaction log matches the checkpoint, " + counted(tree.znodes, "znode") + ", " +
             counted(tree.sessions, "session") + "; the data of " + owner.text();
    });
  check.check_other_files();
  if (whole && *found.is_copy)
    std::cout << "These files are a copy: their node serves once every other voter of its ensemble is present.\n";
  std::cout << (whole ? "A node can start on this data." : what_is_done) << std::endl;
  return whole ? 0 : 1;
}

}  // namespace

run_command add_check(CLI::App& app) {
  auto data = std::make_shared<std::filesystem::path>();
  auto* command = app.add_subcommand("check",
                                     "Checks all files of a stopped node for corruption, and prints the remedy.\n"
                                     "Exit code 1 if a file is corrupt or cannot be read.");
  command->add_option("--data", *data, "the data-dir of a stopped node")->type_name("DATA-DIR")->required();
  return [data] { return check_command(*data); };
}

}  // namespace troupe::tools
