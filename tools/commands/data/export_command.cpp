/// `troupe export`: data for elsewhere.

#include <iostream>
#include <memory>

#include "actors/mirror/protocol/note.hpp"
#include "actors/operations/data/subtree.hpp"
#include "cluster/tree/path.hpp"
#include "cluster/tree/walk.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/new_file.hpp"
#include "persistence/zookeeper/files.hpp"
#include "persistence/zookeeper/snapshot.hpp"
#include "schema/expiring.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/data/znode_line.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

namespace fs = std::filesystem;

namespace {

struct export_options {
  fs::path data, zookeeper;
  ensemble_options ensemble;
  std::string path = "/";
};

void write_text(const fs::path& name, const std::string& text) {
  persistence::new_file file(name);
  file.write(text);
  file.finish();
}

std::unique_ptr<tree::database> newest_tree(persistence::stopped_directory& from) {
  return while_reading("reading the data", [&](const auto& told) { return from.tree_at(from.last(), told); });
}

void warn_of_mirror(const fs::path& data, const zab::log_state& log) {
  if (log.current_epoch != 0 || !mirror::read_note(data, persistence::system_medium())) return;
  complain(data.string() +
           ": this node is a mirror that has not taken over, so the export may lack acknowledged writes. Prefer "
           "ZooKeeper's own files, or after a cut-over the data of Troupe's last leader");
}

void warn_of_ttls(const tree::database& db) {
  std::size_t ttls = 0;
  tree::walk(db, "/", [&](const std::string&, const tree::znode& node) {
    ttls += is_ttl_owner(tree::database::owner_of(node));
  });
  if (ttls == 0) return;
  complain(counted(ttls, "znode") +
           " with a TTL: put extendedTypesEnabled=true into zoo.cfg, or ZooKeeper deletes them at startup");
}

int export_zookeeper(const export_options& o) {
  if (o.data.empty())
    throw usage_error("export: --data=DATA-DIR is missing: name the data directory of a stopped node");
  if (zookeeper::holds_zookeeper(o.zookeeper))
    throw usage_error(o.zookeeper.string() + ": already contains ZooKeeper data; name an empty dataDir");
  persistence::stopped_directory from(o.data);
  warn_of_mirror(o.data, from.log_state());
  const auto tree = newest_tree(from);
  const auto folder = o.zookeeper / "version-2";
  fs::create_directories(folder);
  // The next leader's epoch is above all that clients have seen.
  const auto epoch = std::to_string(from.log_state().accepted_epoch);
  const auto name = folder / ("snapshot." + persistence::zxid_text(from.last()).substr(2));
  with_progress("writing", [&](const auto& told) {
    persistence::new_file snapshot(name);
    zookeeper::write_snapshot(
        *tree, [&](std::string_view piece) { snapshot.write(piece); }, told);
    for (const auto* file : {"acceptedEpoch", "currentEpoch"}) write_text(folder / file, epoch);
    snapshot.finish();
  });
  std::cout << name.string() << ": " << counted(tree->node_count(), "znode") << ", "
            << counted(tree->session_count(), "session") << "\n";
  warn_of_ttls(*tree);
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
    client from(o.ensemble.connection());
    zkclient::typed_client typed(from);
    zkclient::session_permissions permissions(from);
    const auto found =
        while_showing("reading " + o.path, [&] { return subtrees::read_subtree(typed, permissions, o.path); });
    std::map<std::string_view, std::size_t> children;
    for (const auto& one : found.znodes)
      if (one.first != "/") ++children[tree::parent_of(one.first)];
    for (const auto& [path, line] : found.znodes) print_znode(line, children.contains(path) ? children[path] : 0);
    ephemerals = found.ephemerals;
  } else {
    persistence::stopped_directory from(o.data);
    warn_of_mirror(o.data, from.log_state());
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

int export_command(const export_options& o) {
  if (!o.zookeeper.empty()) return export_zookeeper(o);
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
  command->add_option("--data", options->data, "the data-dir of a stopped node")->type_name("DATA-DIR");
  command->add_option("--zookeeper", options->zookeeper, "the dataDir of a server that has no data yet")
      ->type_name("DIR");
  options->ensemble.add_to(*command);
  add_path_option(*command, options->path, "exports only this subtree")->excludes("--zookeeper");
  return [options] { return export_command(*options); };
}

}  // namespace troupe::tools
