/// The finding `disk-low`: what is short, what takes the space, and how to make room. Also the finding `disk-read-only`.

#include <algorithm>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

using shortage_kind = health::disk_shortage::kind;

std::string shortage_text(const health::node_health& health) {
  const auto free = size_text(health.disk_free_bytes) + " are free";
  if (health.disk_space == health::state::critical) return "is nearly full: " + free;
  switch (health.shortage.cause) {
    case shortage_kind::no_room_for_copy:
      return "has no room for a copy of the tree, which a snapshot from the leader needs: " + free;
    case shortage_kind::checkpoint_waits:
      return "has no room for the next checkpoint, so the transaction log grows: " + free;
    case shortage_kind::inodes:
      return "has run out of inodes, so the node would not start again";
    case shortage_kind::reserve:
      break;
  }
  return "is filling up: " + free;
}

/// The most that `backup now` takes of the repository's volume, if nothing can be compressed.
std::uint64_t base_backup_bytes(const node_report& report, const disk_usage& usage) {
  constexpr std::uint64_t mib = std::uint64_t{1} << 20;
  // The backup asks for a checkpoint if the log after the last one is longer (persistence/backup/repository/fresh_checkpoint.cpp).
  auto log_bytes = std::max(32 * mib, usage.checkpoint_bytes / 4);
  if (usage.checkpoint_zxid > 0 && epoch_of(usage.checkpoint_zxid) == epoch_of(report.last_logged)) {
    const auto transactions = std::max<zxid_t>(report.last_logged - usage.checkpoint_zxid, 0);
    log_bytes = std::min(log_bytes, static_cast<std::uint64_t>(transactions) * mib);
  }
  const auto tree_bytes = report.health.tree.bytes != 0 ? report.health.tree.bytes : usage.checkpoint_bytes;
  // The log waits in a temporary file while it is copied. The node stops serving unless some room is left for locks.
  return tree_bytes + 2 * log_bytes + 8 * mib;
}

remedy make_writable_and_start(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  return {
      "Repair the file system of " + node_text(id) +
          ", and mount it writable. Its kernel log shows whether an error has made it read-only. Then start the node.",
      node.on_files("findmnt --target " + node.data_dir() + "/log"),
      {action::repair_disk, {id}}};
}

/// One low volume of one node.
class low_volume {
 public:
  low_volume(const ensemble_view& view, node_id id, const health::node_health& health,
             const std::optional<disk_usage>& usage)
      : id_(id),
        node_(view, id),
        report_(view.report_of(id)),
        health_(health),
        usage_(usage),
        node_runs_(report_ != nullptr) {}

  finding diagnose() const {
    finding found{"disk-low", node_runs_ ? severity_of(health_.disk_space) : severity::critical, id_, summary()};
    if (health_.shortage.cause == shortage_kind::inodes)
      found.remedies.push_back(make_room("Delete other files on the disk, or enlarge it.", "df -i " + folder()));
    else if (usage_)
      found.remedies = measured_remedies(*usage_);
    else
      found.remedies.push_back(
          make_room("Enlarge the disk, or find out what fills it." + tree_size_note() +
                    " In the data directory, only `ballast`, `damaged` and `before-*` may be deleted."));
    return found;
  }

 private:
  struct space_user {
    std::uint64_t bytes = 0;
    std::string name;
    std::vector<remedy> remedies;
  };

  /// Deleting znodes and taking a backup need a serving node.
  bool can_serve() const { return node_runs_ && !health_.shortage.stops_serving; }

  bool is_at(health::disk_place place) const { return health_.shortage.place == place; }

  std::string folder() const {
    if (is_at(health::disk_place::data_directory)) return node_.data_dir();
    return node_.data_dir() + (is_at(health::disk_place::log) ? "/log" : "/state");
  }

  std::string summary() const {
    std::string text = "the disk";
    if (is_at(health::disk_place::log)) text = "the transaction log disk";
    if (is_at(health::disk_place::checkpoint)) text = "the checkpoint disk";
    text += " of " + node_text(id_) + " " + shortage_text(health_);
    if (!node_runs_)
      text += ", and the node does not run";
    else if (health_.shortage.stops_serving)
      text += ". The node does not serve until there is room";
    else if (health_.disk_space == health::state::critical)
      text += ". Writes are refused when the quorum needs this node";
    if (!usage_ || health_.shortage.cause == shortage_kind::inodes) return text;
    std::string sizes;
    for (const auto& user : users_by_size(*usage_)) append_item(sizes, ", ", user.name + " " + size_text(user.bytes));
    return sizes.empty() ? text : text + ". In use: " + sizes;
  }

  remedy make_room(std::string text, const std::string& command) const {
    return {std::move(text),
            node_runs_ ? node_.on_node(command) : node_.on_files(command),
            {action::free_disk_space, {id_}}};
  }

  remedy make_room(std::string text) const {
    return make_room(std::move(text), "df -h " + folder() + " && du -sh " + folder() + "/*");
  }

  std::string tree_size_note() const {
    if (is_at(health::disk_place::log) || health_.shortage.volume_bytes == 0) return {};
    return " This tree needs a volume of " + size_text(health_.shortage.volume_bytes) + ".";
  }

  std::vector<remedy> shrink_repository(const disk_usage& usage) const {
    auto move = make_room("Move the backup repository " + usage.repository +
                          " to another disk, or enlarge this one. Its log archive grows with every write; see "
                          "docs/backup.md#size-of-the-repository.");
    if (!can_serve()) return {move};
    // Pruning removes the archive only up to the oldest base backup that it retains.
    const auto prune = node_.for_node("backup prune --keep=1 --keep-days=0");
    const std::string loss = " No earlier point in time can be restored afterwards.";
    const auto needed_bytes = base_backup_bytes(*report_, usage);
    if (needed_bytes <= health_.disk_free_bytes)
      return {move, {"Keep only a new base backup." + loss, node_.for_node("backup now") + " && " + prune, {}, true}};
    move.text += " A new base backup would let you prune the archive, but it needs up to " + size_text(needed_bytes) +
                 " of free space.";
    if (!report_->backups || report_->backups->archive.catalog.bases.size() < 2) return {move};
    return {move, {"Keep only the newest base backup." + loss, prune, {}, true}};
  }

  remedy delete_set_aside_data() const {
    auto removal = make_room("Delete the old data that was set aside, unless you need it for a recovery.",
                             "rm -rf " + node_.data_dir() + "/damaged* " + node_.data_dir() + "/before-[0-9]*");
    removal.loses_data = true;
    return removal;
  }

  remedy delete_other_files() const {
    return make_room(
        "Delete other files and snapshots of the file system until `df` shows available space, or enlarge the disk. "
        "If such files are in the data directory, keep the node's own, which docs/data-directory.md lists.");
  }

  /// The largest comes first. Those below 1 MiB are left out.
  std::vector<space_user> users_by_size(const disk_usage& usage) const {
    const auto* deletes = can_serve() ? ", or delete znodes." : ".";
    std::vector<space_user> users{
        {usage.repository_bytes, "the backup repository " + usage.repository, shrink_repository(usage)},
        {usage.checkpoint_bytes, "the tree", {make_room(std::string("Enlarge the disk") + deletes + tree_size_note())}},
        {usage.log_bytes,
         "the transaction log",
         {make_room("Enlarge the disk. The node trims its transaction log by itself once a checkpoint fits." +
                    tree_size_note())}},
        {usage.set_aside_bytes,
         "old data that was set aside",
         {make_room("Enlarge the disk."), delete_set_aside_data()}},
        {usage.other_bytes, "files of other programs or nodes", {delete_other_files()}}};
    std::erase_if(users, [](const space_user& user) { return user.bytes >> 20 == 0; });
    std::ranges::stable_sort(users, std::greater(), &space_user::bytes);
    return users;
  }

  /// Other files may well be the operating system, so the node's own largest user of the space gets its remedies too.
  std::vector<remedy> measured_remedies(const disk_usage& usage) const {
    const auto largest_own_bytes =
        std::max({usage.repository_bytes, usage.checkpoint_bytes, usage.log_bytes, usage.set_aside_bytes});
    // Too little to be worth the removal of data.
    const auto negligible_bytes = std::min<std::uint64_t>(usage.other_bytes / 8, std::uint64_t{64} << 20);
    std::vector<remedy> remedies;
    for (const auto& user : users_by_size(usage))
      if (user.bytes >= std::max(largest_own_bytes / 2, negligible_bytes))
        remedies.insert(remedies.end(), user.remedies.begin(), user.remedies.end());
    if (remedies.empty()) remedies.push_back(make_room("Enlarge the disk." + tree_size_note()));
    if (usage.ballast_bytes != 0)
      remedies.push_back(
          make_room("To gain time, remove the ballast. That frees " + size_text(usage.ballast_bytes) + ".",
                    "rm " + node_.data_dir() + "/ballast"));
    std::stable_partition(remedies.begin(), remedies.end(), [](const remedy& one) { return !one.loses_data; });
    return remedies;
  }

  node_id id_;
  node_commands node_;
  const node_report* report_;  ///< null if the node does not run
  const health::node_health& health_;
  const std::optional<disk_usage>& usage_;
  bool node_runs_;
};

}  // namespace

bool is_stopped_by_disk(const ensemble_view& view, node_id id) {
  const auto* node = view.find(id);
  return node != nullptr && node->disk && !node->report;
}

remedy repair_disk_and_start(const ensemble_view& view, node_id id) {
  if (view.find(id)->disk->is_read_only) return make_writable_and_start(view, id);
  return {"Make room on the disk of " + node_text(id) + ", as the finding disk-low says. Then start the node.",
          node_commands(view, id).start(),
          {action::free_disk_space, {id}}};
}

bool waits_for_disk_space(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  return report != nullptr && !report->has_leader() && report->health.shortage.stops_serving;
}

remedy make_room_and_wait(const std::vector<node_id>& ids) {
  return {"Make room on the disk of " + nodes_text(ids) +
              ", as the finding disk-low says. Each node resumes by itself when it has room.",
          "",
          {action::free_disk_space, ids}};
}

std::optional<finding> low_disk(const ensemble_view& view, const node_entry& node) {
  if (is_stopped_by_disk(view, node.id)) {
    if (!node.disk->is_read_only) return low_volume(view, node.id, node.disk->health, node.disk->usage).diagnose();
    finding found{"disk-read-only", severity::critical, node.id,
                  "the disk of " + node_text(node.id) + " is read-only, and the node does not run"};
    found.remedies.push_back(make_writable_and_start(view, node.id));
    return found;
  }
  if (!node.report || node.report->health.disk_space == health::state::ok) return std::nullopt;
  return low_volume(view, node.id, node.report->health, node.report->low_disk).diagnose();
}

}  // namespace troupe::status
