#include "tools/commands/node/lone_clone.hpp"

#include <spdlog/spdlog.h>

#include "actors/node/startup.hpp"
#include "persistence/backup/operations/recovery.hpp"
#include "persistence/directory/directory_state.hpp"
#include "tools/commands/backup/command_environment.hpp"

namespace troupe::tools {

void detach_lone_clone(const node_config& file) {
  if (!actors::plan_start(file, persistence::read_directory(file.data_dir)).detaches_clone) return;
  const backup_place no_repository{};
  command_environment env(no_repository);
  backup::recovery operation(
      env, {.data = {file.data_dir}, .in_place = true, .choice = backup::recovery_choice::data, .drill = true});
  operation.survey();
  const auto plan = operation.plan();
  const auto report = [](const backup::written_directory& made) {
    spdlog::warn(
        fmt::format("{} is a clone of one node of an ensemble, and `members` lists no other node. It serves standalone "
                    "from now on, "
                    "and writes no backups. If it was to stay a member, correct `members` and start it with an empty "
                    "data directory. "
                    "The cloned files are in {}",
                    made.path.string(), made.set_aside.string()));
  };
  operation.execute(
      plan, [](auto, auto) {}, report);
}

}  // namespace troupe::tools
