#include "tools/commands/node/lone_clone.hpp"

#include <spdlog/spdlog.h>

#include "cluster/members/addresses.hpp"
#include "persistence/backup/operations/recovery.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/known_members.hpp"
#include "persistence/directory/older_copies.hpp"
#include "tools/commands/backup/command_environment.hpp"

namespace troupe::tools {

namespace {

bool is_lone_clone(const node_config& file) {
  const auto listed = file.membership();
  if (listed.members.size() != 1 || file.mirrors()) return false;
  const auto usable = persistence::read_usable_members(file.data_dir, listed);
  if (!usable || !usable->moved || usable->quorum({file.id})) return false;
  if (persistence::is_copy(file.data_dir)) return true;
  // Without a sign of another machine, this may be a member whose file was cut short. Its clients' writes would be lost.
  const auto logged = persistence::read_known_members(file.data_dir).value();
  const auto* member = logged.find(file.id);
  const auto& host = listed.members.front().address.host;
  return zab::names_machine(listed) && member != nullptr && member->address.host != host && host != "localhost" &&
         host != "127.0.0.1";
}

}  // namespace

void detach_lone_clone(const node_config& file) {
  if (!is_lone_clone(file)) return;
  const backup_place no_repository{};
  command_environment env(no_repository);
  backup::recovery operation(env, {.data = {file.data_dir}, .in_place = true});
  operation.survey();
  auto plan = operation.plan();
  if (!backup::is_drill(plan.founded.mark)) {
    const auto mark = std::string(backup::drill_prefix) + plan.founded.mark;
    plan.founded = backup::branch_from(plan.source->parent, plan.source->zxid, mark, plan.epoch);
  }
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
