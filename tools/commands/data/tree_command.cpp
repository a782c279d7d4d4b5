/// `troupe tree` and `troupe diff`: the tree of a stopped node at any zxid that it knows.

#include <algorithm>
#include <iostream>
#include <memory>

#include "cluster/tree/walk.hpp"
#include "persistence/store/log_store.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/data/history.hpp"
#include "tools/commands/data/znode_line.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

namespace {

struct tree_options {
  kept_history of;
  std::string at, path = "/";
  bool json = false;
};

struct diff_options {
  std::string before, after, path = "/";
  backup_place access;
};

std::unique_ptr<tree::database> tree_of(const kept_history& of, const std::string& at) {
  return of.tree_at(at.empty() ? std::nullopt : std::optional(parse_zxid(at)));
}

int tree_command(const tree_options& o) {
  if (!o.of.is_named()) throw usage_error("tree: --data=DATA-DIR is missing, or --repository=WHERE");
  const auto tree = tree_of(o.of, o.at);
  if (tree->find(o.path) == nullptr) {
    complain(o.path + ": there is no such znode as of " + persistence::zxid_text(tree->zxid()));
    return 1;
  }
  tree::walk(*tree, o.path, [&](const std::string& path, const tree::znode& node) {
    const auto line = line_of(*tree, path, node);
    const auto stat = tree->stat_of(node);
    if (o.json) {
      std::cout << json_of(line, &stat) << "\n";
      return;
    }
    std::cout << path << " " << preview(line.data) << " version " << stat.version;
    if (stat.ephemeral_owner != 0) std::cout << " of session " << persistence::zxid_text(stat.ephemeral_owner);
    if (line.expiry != 0) std::cout << " " << expiry_text(line.expiry);
    if (!line.acl.empty()) std::cout << " " << acl_text(line.acl);
    std::cout << "\n";
  });
  return std::cout.flush() ? 0 : 1;
}

/// "DIR" or "DIR@ZXID".
std::unique_ptr<tree::database> named_tree(const std::string& name, const backup_place& access) {
  const auto at = std::min(name.rfind("@0x"), name.size());
  return tree_of({name.substr(0, at), access}, at == name.size() ? "" : name.substr(at + 1));
}

/// Exit code 1 if they differ, as diff has it.
int diff_command(const diff_options& o) {
  const auto before = named_tree(o.before, o.access);
  const auto after = named_tree(o.after, o.access);
  bool same = true;
  tree::walk(*before, o.path, [&](const std::string& path, const tree::znode& node) {
    const auto old = line_of(*before, path, node);
    const auto* other = after->find(path);
    if (other == nullptr) {
      same = false;
      std::cout << "- " << path << " " << preview(old.data) << "\n";
      return;
    }
    const auto now = line_of(*after, path, *other);
    if (now == old) return;
    same = false;
    std::cout << "~ " << path;
    if (now.data != old.data) std::cout << " " << preview(old.data) << " -> " << preview(now.data);
    if (now.expiry != old.expiry) std::cout << " " << expiry_text(old.expiry) << " -> " << expiry_text(now.expiry);
    if (now.acl != old.acl) std::cout << " " << acl_text(old.acl) << " -> " << acl_text(now.acl);
    std::cout << "\n";
  });
  tree::walk(*after, o.path, [&](const std::string& path, const tree::znode& node) {
    if (before->find(path) != nullptr) return;
    same = false;
    std::cout << "+ " << path << " " << preview(line_of(*after, path, node).data) << "\n";
  });
  std::cout.flush();
  return same && std::cout ? 0 : 1;
}

}  // namespace

run_command add_tree(CLI::App& app) {
  auto options = std::make_shared<tree_options>();
  auto* command = app.add_subcommand("tree", "Prints the znodes of a stopped node, or of a backup.");
  add_history_options(*command, options->of);
  command
      ->add_option("--at", options->at, "shows the tree right after this transaction (default: the last transaction)")
      ->type_name("ZXID");
  add_path_option(*command, options->path, "only this znode and its descendants");
  command->add_flag("--json", options->json, "prints one line of JSON for each znode, with its Stat");
  return [options] { return tree_command(*options); };
}

run_command add_diff(CLI::App& app) {
  auto options = std::make_shared<diff_options>();
  auto* command =
      app.add_subcommand("diff",
                         "Compares the znodes of two stopped nodes or backup repositories, or of two points in time\n"
                         "(DIR@ZXID). Exit code 1 if they differ.");
  command
      ->add_option("before", options->before,
                   "a data-dir or a backup repository; append @0xZXID for an earlier point in time")
      ->required();
  command->add_option("after", options->after, "the data to compare with, in the same form")->required();
  add_path_option(*command, options->path, "only this znode and its descendants");
  add_access_options(*command, options->access);
  return [options] { return diff_command(*options); };
}

}  // namespace troupe::tools
