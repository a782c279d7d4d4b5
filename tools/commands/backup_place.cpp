#include "tools/commands/backup_place.hpp"

#include "actors/backup/backup_repository.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

void add_place_options(CLI::App& command, backup_place& to, const char* directory_option) {
  command.add_option("--config-file", to.config_file, "of a node whose key `backup` says all of this")
      ->type_name("FILE");
  command.add_option(directory_option, to.config.to, "the directory of the backups")->type_name("DIR");
  const auto add = [&](const char* name, std::string& command_line, const char* says) {
    command.add_option(name, command_line, says)->type_name("COMMAND");
  };
  add("--put", to.config.put, "or commands for another store: copies %p, a local file, to %f");
  add("--get", to.config.get, "copies %f to %p");
  add("--list", to.config.list, "prints the names of all files, one a line");
  add("--remove", to.config.remove, "removes %f");
  command.add_option("--key-file", to.config.key_file, "encrypts and decrypts: `openssl rand -hex 32` makes one")
      ->type_name("FILE");
}

void complete(backup_place& place) {
  if (place.config_file.empty()) return;
  if (place.config.on()) throw usage_error("--config-file says where the backups are: leave the other options out");
  node_actor_config caf;
  const auto loaded = load_configuration(place.config_file, caf);
  std::string problems;
  for (const auto& error : loaded.errors) problems += (problems.empty() ? "" : "\n") + error;
  if (!problems.empty()) throw usage_error(problems);
  if (!loaded.config.backup.on())
    throw usage_error(place.config_file.string() + ": has no key `backup`; docs/backup.md has an example");
  place.config = loaded.config.backup;
  place.node = loaded.config;
}

backup::store open_store(const backup_config& config) {
  try {
    return backup_service::open_repository(config, {}, was_told_to_stop);
  } catch (const std::invalid_argument& e) {
    throw usage_error(e.what());
  }
}

backup::manifest wanted(const backup::contents& all, const std::string& name, const backup::moment& when) {
  auto some = all;
  if (!name.empty()) std::erase_if(some.bases, [&](const auto& m) { return m.name != name; });
  if (const auto found = backup::choose(some, when)) return *found;
  if (some.bases.empty())
    throw usage_error("there is no backup" + (name.empty() ? "" : " '" + name + "'") +
                      "; `troupe backup list` names them");
  throw usage_error("no backup reaches to that moment; `troupe backup list` says what they hold");
}

}  // namespace troupe::tools
