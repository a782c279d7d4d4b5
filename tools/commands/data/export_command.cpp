/// `troupe export`: data for elsewhere.

#include <algorithm>
#include <iostream>
#include <memory>

#include "cluster/tree/hold.hpp"
#include "cluster/tree/path.hpp"
#include "cluster/tree/walk.hpp"
#include "migration/mirror/note.hpp"
#include "migration/zookeeper/files.hpp"
#include "migration/zookeeper/snapshot.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/data/znode_line.hpp"
#include "tools/commands/data/zookeeper_export.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/operations/data/subtree.hpp"

namespace troupe::tools {

namespace fs = std::filesystem;

namespace {

struct export_options {
  std::vector<fs::path> data;
  fs::path zookeeper;
  ensemble_options ensemble;
  std::string path = "/";
  ttl_consent consent;
};

std::unique_ptr<tree::database> newest_tree(persistence::stopped_directory& from) {
  return while_reading("reading the data", [&](const auto& told) { return from.tree_at(from.last(), told); });
}

/// Empty unless the node is a mirror that has not taken over.
std::string loss_of_mirror(const fs::path& data, const zab::log_state& log) {
  if (log.current_epoch != 0 || !mirror::read_note(data, persistence::system_medium())) return {};
  return data.string() +
         ": this node is a mirror that has not taken over, so the export may lack acknowledged writes. Prefer "
         "ZooKeeper's own files, or after a cut-over the data of Troupe's last leader";
}

struct exported_node {
  fs::path path;
  std::unique_ptr<persistence::stopped_directory> data;
  persistence::directory_state files;
};

/// The newest history first, as an election would choose it.
std::vector<exported_node> rank_nodes(const std::vector<fs::path>& directories) {
  std::vector<exported_node> nodes;
  for (const auto& path : directories) {
    exported_node node{path, std::make_unique<persistence::stopped_directory>(path), persistence::read_directory(path)};
    for (const auto& other : nodes) {
      const auto ours = *node.files.ensemble_id;
      const auto theirs = *other.files.ensemble_id;
      if (ours != 0 && theirs != 0 && ours != theirs)
        throw usage_error(other.path.string() + " and " + path.string() +
                          " belong to different ensembles: name the nodes of one");
    }
    nodes.push_back(std::move(node));
  }
  std::ranges::stable_sort(nodes, std::greater<>(), [](const exported_node& node) {
    return std::pair(node.data->log_state().current_epoch, node.data->last());
  });
  return nodes;
}

/// Empty if the directories are those of a quorum.
std::string loss_of_minority(const std::vector<exported_node>& nodes) {
  std::vector<node_id> ids;
  for (const auto& node : nodes)
    if (const auto& owner = *node.files.owner; owner && std::ranges::count(ids, owner->node) == 0)
      ids.push_back(owner->node);
  const auto& newest = nodes.front().files;
  const auto& members = *newest.members;
  if (members ? members->quorum(ids) : !*newest.origin || newest.is_unassigned()) return {};
  return "these are not the data directories of a majority of the voters, so acknowledged writes may be missing, even "
         "from the last leader's. Repeat --data for a copy of each other node's directory";
}

int export_zookeeper(const export_options& o) {
  if (o.data.empty())
    throw usage_error("export: --data=DATA-DIR is missing: name the data directory of a stopped node");
  if (zookeeper::holds_zookeeper(o.zookeeper))
    throw usage_error(o.zookeeper.string() + ": already contains ZooKeeper data; name an empty dataDir");
  const auto nodes = rank_nodes(o.data);
  // The next leader's epoch is above all that clients have seen.
  epoch_t epoch = 0;
  for (const auto& node : nodes) {
    epoch = std::max(epoch, node.data->log_state().accepted_epoch);
    if (nodes.size() > 1)
      std::cout << node.path.string() << ": epoch " << node.data->log_state().current_epoch << ", last zxid "
                << persistence::zxid_text(node.data->last())
                << (&node == nodes.data() ? " (the newest history)\n" : "\n");
  }
  auto& from = *nodes.front().data;
  const auto tree = newest_tree(from);
  const auto hold = tree::find_hold(*tree);
  const std::string loss_of_return =
      hold && hold->has_returned ? "ZooKeeper has served this data before, and its own files may have later writes"
                                 : "";
  for (const auto& loss :
       {loss_of_mirror(nodes.front().path, from.log_state()), loss_of_minority(nodes), loss_of_return}) {
    if (loss.empty()) continue;
    if (!o.consent.accepts_data_loss)
      throw usage_error(loss + ". If this data is all that is left, add --accept-data-loss");
    complain(loss);
  }
  o.consent.require_for(tree->ttl_count());
  // Nodes that come back with their hold recognize this export too.
  const auto raised = hold ? std::optional(hold->export_epoch) : tree::epoch_after_holds(*tree, epoch);
  write_zookeeper_files(o.zookeeper, raised ? make_zxid(*raised, 0) : from.last(), raised.value_or(epoch),
                        [&](const auto& piece) { return zookeeper::write_snapshot(*tree, piece); });
  std::cout << "Before you start ZooKeeper, keep every node from starting again, or both sides will accept writes: run "
               "`systemctl disable troupe`, or remove the containers, and rename the data directories.\n";
  return 0;
}

void say_left_out(std::size_t ephemerals) {
  if (ephemerals != 0)
    complain(counted(ephemerals, "ephemeral znode") + " left out, because ephemeral znodes belong to their sessions");
}

void print_znode(znode_line line, std::size_t exported_children) {
  std::cout << zkclient::exported_json(std::move(line), exported_children) << "\n";
}

int export_lines(const export_options& o) {
  std::size_t ephemerals = 0;
  if (o.data.empty()) {
    auto from = open_session(o.ensemble.connection());
    zkclient::typed_client typed(from);
    zkclient::session_permissions permissions(from);
    const auto found =
        while_showing("reading " + o.path, [&] { return subtrees::read_subtree(typed, permissions, o.path); });
    std::map<std::string_view, std::size_t> children;
    for (const auto& line : found.znodes)
      if (line.path != "/") ++children[tree::parent_of(line.path)];
    for (const auto& line : found.znodes) print_znode(line, children.contains(line.path) ? children[line.path] : 0);
    ephemerals = found.ephemerals;
  } else {
    persistence::stopped_directory from(o.data.front());
    complain(loss_of_mirror(o.data.front(), from.log_state()));
    const auto tree = newest_tree(from);
    if (tree->find(o.path) == nullptr) throw std::runtime_error(o.path + ": there is no such znode");
    const auto is_exported = [&](const std::string& path, const tree::znode& node) {
      return tree->stat_of(node).ephemeral_owner == 0 &&
             (o.path != "/" || (path != "/zookeeper" && !path.starts_with("/zookeeper/")));
    };
    std::map<const tree::znode*, std::size_t> children;
    tree::walk(*tree, o.path, [&](const std::string& path, const tree::znode& node) {
      if (is_exported(path, node)) ++children[tree->parent_of(node)];
    });
    tree::walk(*tree, o.path, [&](const std::string& path, const tree::znode& node) {
      if (tree->stat_of(node).ephemeral_owner != 0 && !path.starts_with("/zookeeper/")) ++ephemerals;
      if (!is_exported(path, node)) return;
      auto line = line_of(*tree, path, node);
      line.sequence = tree->creates_of(node);
      print_znode(std::move(line), children.contains(&node) ? children[&node] : 0);
    });
  }
  say_left_out(ephemerals);
  return std::cout.flush() ? 0 : 1;
}

int export_command(export_options& o) {
  if (!o.zookeeper.empty()) return export_zookeeper(o);
  if (o.data.size() > 1) throw usage_error("export: only --zookeeper takes several --data");
  if (o.data.empty()) o.ensemble.default_to_local_node();
  if (o.data.empty() != o.ensemble.is_named())
    throw usage_error(
        "export: give either --server=HOST:PORT (a running ensemble) or --data=DATA-DIR (a stopped node)");
  return export_lines(o);
}

}  // namespace

run_command add_export(CLI::App& app) {
  auto options = std::make_shared<export_options>();
  auto* command =
      app.add_subcommand("export",
                         "Prints a subtree as lines of JSON, for `troupe import`, scripts and version control. Or\n"
                         "writes the data of a stopped node as a snapshot that ZooKeeper starts from.");
  command
      ->add_option("--data", options->data,
                   "the data-dir of a stopped node; with --zookeeper, repeat it for a majority of the voters")
      ->type_name("DATA-DIR")
      ->allow_extra_args(false);
  command->add_option("--zookeeper", options->zookeeper, "the dataDir of a server that has no data yet")
      ->type_name("DIR");
  options->consent.add_to(*command);
  options->ensemble.add_to(*command);
  add_path_option(*command, options->path, "exports only this subtree")->excludes("--zookeeper");
  return [options] { return export_command(*options); };
}

}  // namespace troupe::tools
