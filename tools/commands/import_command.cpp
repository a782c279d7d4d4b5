/// `troupe import`: data from elsewhere.

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <memory>
#include <span>

#include "persistence/directory/founding.hpp"
#include "persistence/zookeeper/conversion.hpp"
#include "persistence/zookeeper/files.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/ensemble_directory.hpp"
#include "tools/commands/progress_bar.hpp"
#include "tools/commands/subtree.hpp"

namespace troupe::tools {

namespace {

struct import_options {
  zookeeper::server_files from;
  std::vector<std::filesystem::path> into;
  server_options server;
  std::string path = "/", file;
  bool dry_run = false;
};

void tell(const zookeeper::server_state& read, const zookeeper::conversion& made) {
  for (const auto& warning : read.warnings) complain(warning);
  std::cout << (read.snapshot.empty() ? "no snapshot" : read.snapshot) << " and "
            << counted(read.transactions, "transaction") << " of the log: " << counted(made.znodes, "znode") << " ("
            << made.ephemerals << " ephemeral), " << counted(made.sessions, "session") << ", as of "
            << persistence::zxid_text(made.checkpoint.zxid) << "\n";
  if (made.containers + made.ttls != 0)
    std::cout << counted(made.containers, "container") << " and " << counted(made.ttls, "znode")
              << " with a TTL go by themselves, as before\n";
}

zookeeper::server_state read_files(const zookeeper::server_files& from) {
  progress_bar bar("reading " + from.data.string());
  return zookeeper::read_server(from, [&](const std::filesystem::path& file) {
    bar.turn_to("reading " + file.filename().string());
    return std::ref(bar);
  });
}

/// A part at a time: one transaction of LMDB for all would keep each page in memory, and could not be interrupted.
void write_checkpoint(const tree::state_delta& all, persistence::state_store& to, progress_bar& bar) {
  constexpr std::size_t rows_at_once = 50'000;
  tree::state_delta part;
  part.zxid = all.zxid;
  for (std::size_t done = 0; done < all.entries.size(); done += part.entries.size()) {
    bar(done, all.entries.size());
    const auto rows = std::span(all.entries).subspan(done, std::min(rows_at_once, all.entries.size() - done));
    part.entries.assign(rows.begin(), rows.end());
    to.write(part);
  }
  bar.turn_to("verifying");
  to.load();  // as a start does
  bar(0, 0);  // the last moment at which it can be interrupted
}

int import_zookeeper(const import_options& o) {
  if (o.into.empty() && !o.dry_run)
    throw usage_error("import: --into=DATA-DIR is missing: the data directory of a node that has none yet");
  for (const auto& directory : o.into) persistence::require_foundable(directory);
  const auto read = read_files(o.from);
  const auto made =
      with_progress("converting", [&](const auto& told) { return zookeeper::to_checkpoint(read.tree, told); });
  tell(read, made);
  if (o.dry_run) return 0;
  for (const auto& directory : o.into) {
    with_progress("writing", [&](progress_bar& bar) {
      persistence::found_directory(directory, std::max<epoch_t>(read.epoch, 1),
                                   [&](persistence::state_store& to) { write_checkpoint(made.checkpoint, to, bar); });
    });
    std::cout << directory.string() << ": ready for a node to start on\n";
  }
  return 0;
}

/// All of it is read before the first change.
std::map<std::string, znode_line, tree::walk_order> read_lines(std::istream& in, const std::string& name,
                                                               const std::string& top) {
  std::map<std::string, znode_line, tree::walk_order> out;
  std::size_t number = 0;
  for (std::string line; std::getline(in, line);) {
    if (++number == 1 && line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);  // some editors mark UTF-8
    if (line.find_first_not_of(" \t\r") == std::string::npos || line.front() == '#') continue;
    try {
      auto znode = parse_znode(line);
      if (top == "/" || znode.path == top || znode.path.starts_with(top + "/")) out.insert_or_assign(znode.path, znode);
    } catch (const std::runtime_error& e) {
      throw usage_error(name + ", line " + std::to_string(number) + ": " + e.what());
    }
  }
  return out;
}

int import_lines(const import_options& o) {
  std::ifstream file;
  if (!o.file.empty()) {
    file.open(o.file);
    if (!file) throw usage_error(o.file + ": cannot be read: " + std::strerror(errno));
  }
  const auto wanted = read_lines(o.file.empty() ? std::cin : file, o.file.empty() ? "standard input" : o.file, o.path);
  if (wanted.empty())
    throw usage_error("import: there is no znode" + (o.path == "/" ? "" : " at " + o.path) + " in what was read");
  client to(connection_options(o.server));
  const auto done = write_znodes(to, wanted, o.dry_run, [](const std::string& what) { std::cout << what << "\n"; });
  std::cout << done.created << (o.dry_run ? " to create, " : " created, ") << done.changed
            << (o.dry_run ? " to change, " : " changed, ") << done.same << " as they were\n";
  return 0;
}

int import_command(const import_options& o) {
  if (o.from.data.empty() == o.server.servers.empty())
    throw usage_error(
        "import: say either --zookeeper=DIR --into=DATA-DIR (a whole server's data for new nodes), or "
        "--server=HOST:PORT "
        "(znodes in lines of JSON for a running ensemble)");
  return o.from.data.empty() ? import_lines(o) : import_zookeeper(o);
}

}  // namespace

run_command add_import(CLI::App& app) {
  auto options = std::make_shared<import_options>();
  auto* command =
      app.add_subcommand("import",
                         "Makes the data of a ZooKeeper server the beginning of nodes that have none yet:\n"
                         "znodes with all that is known of them, ACLs and living sessions. Or writes znodes\n"
                         "that `troupe export` gave as lines of JSON to a running ensemble.");
  command->add_option("--zookeeper", options->from.data, "its dataDir; the server is stopped")->type_name("DIR");
  command->add_option("--zookeeper-log", options->from.log, "its dataLogDir, if it has one")->type_name("DIR");
  command->add_flag("--without-log", options->from.without_log, "there is only a snapshot");
  command->add_option("--into", options->into, "an empty data-dir; repeatable, for each node of an ensemble")
      ->type_name("DATA-DIR")
      ->allow_extra_args(false);
  add_server_options(*command, options->server);
  add_path_option(*command, options->path, "with --server: only this znode and what is below it")->needs("--server");
  command->add_flag("--dry-run", options->dry_run, "only says what would be done");
  command->add_option("file", options->file, "with --server: the lines; left out: standard input");
  return [options] { return import_command(*options); };
}

}  // namespace troupe::tools
