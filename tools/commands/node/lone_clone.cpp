#include "tools/commands/node/lone_clone.hpp"

#include <spdlog/spdlog.h>

#include "actors/node/startup.hpp"
#include "cluster/members/addresses.hpp"
#include "persistence/backup/operations/recovery.hpp"
#include "persistence/directory/set_aside.hpp"
#include "tools/commands/backup/command_environment.hpp"

namespace troupe::tools {

namespace {

/// Files that were never copied are back under the configuration that they had as a member, so they were not a clone.
void undo_detachment(const node_config& file) {
  const auto listed = file.membership();
  const auto now = persistence::read_directory(file.data_dir);
  if (!now.mark->is_lone_clone() || *now.is_copy || listed.quorum({file.id})) return;
  const auto aside = persistence::last_set_aside(file.data_dir);
  if (aside.empty() || (*now.members && (*now.members)->version != 0)) return;
  const auto before = persistence::read_directory(aside);
  const auto earlier = before.earlier_file->value_or(zab::membership{});
  const auto* own = earlier.find(file.id);
  if (*before.is_copy || before.mark->is_lone_clone() || own == nullptr) return;
  if (own->address != listed.find(file.id)->address || !zab::shares_address(listed, earlier)) return;
  auto& disk = persistence::system_volume();
  auto lock = disk.lock(file.data_dir, persistence::volume::lock_kind::exclusive);
  disk.move(aside, file.data_dir / persistence::next_folder);
  lock.reset();
  spdlog::warn(
      "`members` lists the original ensemble again, so this node returns to its data as a member. The writes that it "
      "has accepted standalone are only in " +
      persistence::adopt_next_data(file.data_dir).string());
}

}  // namespace

void detach_lone_clone(const node_config& file) {
  undo_detachment(file);
  if (!actors::plan_start(file, persistence::read_directory(file.data_dir)).detaches_clone) return;
  const backup_place no_repository{};
  command_environment env(no_repository);
  backup::recovery operation(
      env, {.data = {file.data_dir}, .in_place = true, .choice = backup::recovery_choice::data, .clone = true});
  operation.survey();
  const auto plan = operation.plan();
  const auto report = [](const backup::written_directory& made) {
    spdlog::warn(fmt::format(
        "{} is a clone of one node of an ensemble, and `members` lists no other node. It serves standalone, unless "
        "that ensemble calls it as a member. Its backups need a repository of their own. The cloned files are in {}",
        made.path.string(), made.set_aside.string()));
  };
  operation.execute(
      plan, [](auto, auto) {}, report);
}

}  // namespace troupe::tools
