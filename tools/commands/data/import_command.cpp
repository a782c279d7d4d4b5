/// `troupe import`: data from elsewhere.

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <memory>
#include <span>

#include "base/plain_text.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "client/zkclient/permissions.hpp"
#include "migration/operations/cut_over.hpp"
#include "migration/operations/directory_import.hpp"
#include "migration/operations/server_import.hpp"
#include "migration/zookeeper/conversion.hpp"
#include "migration/zookeeper/files.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/store/file_io.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/data/import_writing.hpp"
#include "tools/commands/data/subtree_restore.hpp"
#include "tools/commands/data/zookeeper_directories.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/migration/stopped_servers.hpp"

namespace troupe::tools {

namespace {

struct import_options {
  zookeeper_directories from;
  bool rehearsal = false;
  bool accepts_data_loss = false;
  std::vector<std::filesystem::path> into;
  ensemble_options ensemble;
  std::string path = "/", file;
  bool dry_run = false;
};

class local_import final : public migration::import_environment {
 public:
  explicit local_import(std::vector<zookeeper::server_files> servers) : servers_(std::move(servers)) {}

  void begin_reading() override { stopped_.emplace(servers_); }
  void confirm_stopped(const std::vector<endpoint>& addresses) override { stopped_.value().confirm(addresses); }
  void require_empty(const std::filesystem::path& directory) override {
    persistence::require_foundable(directory);
    auto existing = std::filesystem::absolute(directory);
    while (!std::filesystem::exists(std::filesystem::symlink_status(existing))) existing = existing.parent_path();
    if (!std::filesystem::is_directory(existing)) persistence::fail_file(directory, "create", ENOTDIR);
    if (::access(existing.c_str(), W_OK | X_OK) != 0) persistence::fail_file(existing, "write", errno);
  }

  zookeeper::server_state read_newest(std::vector<zookeeper::server_history>& ranked) override {
    const auto& first = servers_.front();
    progress_bar bar("reading " + first.data.string());
    const auto show_file = [&](const std::filesystem::path& file) {
      bar.turn_to("reading " + file.filename().string());
      return std::ref(bar);
    };
    if (servers_.size() > 1) {
      ranked = zookeeper::rank_histories(servers_);
      return zookeeper::read_newest(ranked, show_file);
    }
    auto read = zookeeper::read_server(first, show_file);
    const auto folder = zookeeper::list_files(first).folder;
    ranked.push_back({first, zookeeper::read_server_id(folder), zookeeper::read_epochs(folder), read.tree.zxid});
    return read;
  }

  void with_conversion_progress(const std::function<void(const persistence::progress&)>& work) override {
    with_progress("converting", work);
  }

  void create(const std::filesystem::path& directory, epoch_t epoch, const tree::state_delta& checkpoint) override try {
    with_progress("writing", [&](progress_bar& bar) {
      const auto write = [&](const std::filesystem::path& staged) {
        write_imported_files({{.directory = staged}, epoch}, checkpoint, bar);
      };
      persistence::create_data(directory, write, persistence::system_volume());
    });
    std::cout << directory.string() << ": imported; a node can now start with this data directory\n";
    has_imported_ = true;
  } catch (...) {
    if (has_imported_)
      complain("the earlier directories are complete; repeat the import for " + directory.string() +
               " and those after it");
    throw;
  }

 private:
  std::vector<zookeeper::server_files> servers_;
  std::optional<migration::stopped_servers> stopped_;
  bool has_imported_ = false;
};

int import_zookeeper(const import_options& o) try {
  if (o.into.empty() && !o.dry_run)
    throw usage_error("import: --into=DATA-DIR is missing: name the empty data directory of a node");
  local_import env(o.from.servers());
  const migration::directory_import operation(env, {o.into, o.rehearsal, o.dry_run, o.accepts_data_loss});
  const auto& plan = operation.plan();
  if (plan.servers.size() > 1) std::cout << migration::describe_histories(plan.servers);
  print_import_source(plan.source, plan.converted);
  if (!o.dry_run) operation.execute();
  return 0;
} catch (const migration::still_running& e) {
  throw usage_error(std::string("ZooKeeper still runs: ") + e.what() +
                    ". Its later writes would be lost. Stop all its servers, and take copies only then; or add "
                    "--rehearsal if the nodes are only a test; or see `troupe migrate --help`");
} catch (const migration::refused& e) {
  throw usage_error(e.what());
}

class connected_source final : public migration::import_source {
 public:
  explicit connected_source(const zkclient::client_options& options) : client_(open_session(options)) {}

  zkclient::znode_source& znodes() override { return typed_; }
  std::optional<std::int64_t> probe(const migration::counter_probe& probe) override {
    return migration::send_probe(client_, probe);
  }

  zxid_t sync() override {
    const auto error = zkclient::call(client_, zkclient::requests::sync("/")).error;
    if (error != zk::err::ok) throw std::runtime_error(client_.server() + ": sync failed: " + zkclient::text_of(error));
    return client_.session().last_zxid;
  }

 private:
  zkclient::client client_;
  zkclient::typed_client typed_{client_};
};

void warn_of_znodes(const std::vector<std::string>& paths, const std::string& problem) {
  constexpr std::size_t max_listed = 10;
  if (paths.empty()) return;
  const auto listed = joined(std::span(paths).first(std::min(paths.size(), max_listed)), ", ");
  complain(counted(paths.size(), "znode") + " (" + printable(listed) + (paths.size() > max_listed ? ", ...) " : ") ") +
           problem);
}

int import_server(const import_options& o) {
  if (!o.file.empty() || o.path != "/")
    throw usage_error("import: --into copies the whole tree of the server, so it takes neither a file nor --path");
  connected_source source(o.ensemble.connection());
  local_import target(std::vector<zookeeper::server_files>{});
  const migration::server_import operation(source, target, {o.into, o.rehearsal});
  const auto& plan = operation.plan();
  std::cout << counted(plan.converted.znodes, "znode") << ", as of " << persistence::zxid_text(plan.tree.zxid) << "\n"
            << "containers and znodes with a TTL become persistent, unless the server's Stat marks them\n";
  if (plan.changed_cversions != 0)
    std::cout << "cversion follows ZooKeeper's rule from now on, which changes it for "
              << counted(plan.changed_cversions, "znode") << "\n";
  if (plan.dropped_ephemerals != 0)
    complain("clients still run: left out " + counted(plan.dropped_ephemerals, "ephemeral znode"));
  warn_of_znodes(plan.invalid_paths,
                 "cannot be changed or deleted after the import, because ZooKeeper forbids a character of the path: "
                 "rename them at the source");
  warn_of_znodes(plan.paths_with_invalid_acl,
                 "will have an ACL entry that matches no client, such as one of Keeper's scheme `super`: set "
                 "super-digest to Keeper's superdigest, or change the ACL");
  if (!o.dry_run) operation.execute();
  return 0;
}

/// JSON may need six bytes for each byte of the largest data, which has 60 MiB.
constexpr std::size_t max_line_mib = 400;
constexpr std::size_t max_line_bytes = max_line_mib << 20;

/// False at the end of the input. A line with a zero byte or beyond the limit is read only in part, because the caller refuses it.
bool read_line(std::FILE* in, std::string& line) {
  line.clear();
  for (int byte = ::getc_unlocked(in); byte != '\n'; byte = ::getc_unlocked(in)) {
    if (byte == EOF) return !line.empty();
    if (byte == '\r') {
      if (const int next = ::getc_unlocked(in); next != '\n') std::ungetc(next, in);
      break;
    }
    line += static_cast<char>(byte);
    if (byte == 0 || line.size() > max_line_bytes) break;
  }
  return true;
}

/// All of it is read before the first change.
subtrees::write_request read_lines(std::FILE* in, const std::string& name, const std::string& top) try {
  subtrees::write_request out;
  std::size_t number = 0;
  for (std::string line; read_line(in, line);) {
    ++number;
    if (line.size() > max_line_bytes)
      throw usage_error(name + ", line " + std::to_string(number) + ": is longer than " + std::to_string(max_line_mib) +
                        " MiB, the limit for a line; write one znode on each line, as `troupe export` does");
    if (number == 1) line = without_byte_order_mark(line);
    if (number == 1 && line.starts_with("ZKSN"))
      throw usage_error(name +
                        ": is a ZooKeeper snapshot, which only new nodes can take; run `troupe import --zookeeper=FILE "
                        "--into=DATA-DIR` for each of them");
    if (const auto refusal = zero_byte_refusal(line))
      throw usage_error(name + ", line " + std::to_string(number) + ": " + *refusal);
    if (line.find_first_not_of(" \t") == std::string::npos || line.front() == '#') continue;
    try {
      auto znode = parse_znode(line);
      const bool is_wanted = top == "/" || znode.path == top || znode.path.starts_with(top + "/");
      if (!is_wanted && !top.starts_with(znode.path + "/")) continue;
      if (zkclient::has_masked_digest(znode.acl))
        throw std::runtime_error("the ACL of " + znode.path +
                                 " has a masked digest (USER:x), which would lock its user out; "
                                 "export again with ADMIN permission, or write the digest into this line");
      auto& lines = is_wanted ? out.wanted : out.ancestors;
      if (const auto earlier = lines.find(znode.path); earlier != lines.end() && earlier->second != znode)
        throw std::runtime_error("an earlier line has " + znode.path + " with other values: keep one of the two lines");
      auto& place = lines[znode.path];
      place = std::move(znode);
    } catch (const std::runtime_error& e) {
      throw usage_error(name + ", line " + std::to_string(number) + ": " + e.what());
    }
  }
  if (std::ferror(in) != 0)
    throw usage_error(name + ": cannot be read after line " + std::to_string(number) + "; nothing was imported");
  return out;
} catch (const std::bad_alloc&) {
  throw usage_error(name + ": does not fit into the free memory; import one subtree at a time, with --path");
}

subtrees::write_request read_input(const import_options& o) {
  if (o.file.empty()) return read_lines(stdin, "standard input", o.path);
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(o.file.c_str(), "re"), std::fclose);
  if (!file) throw usage_error(o.file + ": cannot be read: " + std::strerror(errno));
  return read_lines(file.get(), o.file, o.path);
}

int import_lines(const import_options& o) {
  auto request = read_input(o);
  if (request.wanted.empty())
    throw usage_error("import: the input has no znode" + (o.path == "/" ? "" : " at " + o.path));
  const auto server = o.ensemble.connection();
  const auto done = plan_on(server, std::move(request));
  print_changes(done);
  if (!o.dry_run) execute_on(server, done);
  std::cout << done.created << (o.dry_run ? " to create, " : " created, ") << done.changed
            << (o.dry_run ? " to change, " : " changed, ") << done.same << " as they were\n";
  return 0;
}

int import_command(import_options& o) {
  if (o.from.data.empty() && o.into.empty()) o.ensemble.default_to_local_node();
  if (o.from.data.empty() != o.ensemble.is_named())
    throw usage_error(
        "import: give either --zookeeper=DIR --into=DATA-DIR (ZooKeeper's data for new nodes), or --server=HOST:PORT "
        "(JSON lines for a running ensemble; with --into, that server's tree for new nodes)");
  require_separate_directories(o.into);
  if (!o.from.data.empty()) return import_zookeeper(o);
  return o.into.empty() ? import_lines(o) : import_server(o);
}

}  // namespace

run_command add_import(CLI::App& app) {
  auto options = std::make_shared<import_options>();
  auto* command =
      app.add_subcommand("import",
                         "Converts ZooKeeper's data into data directories for new nodes: znodes with their\n"
                         "Stat and ACL, and live sessions. With --server, writes the JSON lines of\n"
                         "`troupe export` to a running ensemble. With --server and --into, builds the data\n"
                         "directories from a server that nobody writes to, such as ClickHouse Keeper.");
  add_zookeeper_directories(*command, options->from, "--zookeeper");
  auto* source = command->get_option("--zookeeper");
  source->description(source->get_description() + ".\nOr one file of the admin command `snapshot`, under any name");
  command->add_flag("--rehearsal", options->rehearsal, "imports although ZooKeeper still runs; only for a test");
  command->add_flag("--accept-data-loss", options->accepts_data_loss,
                    "imports although the files are not those of a majority of the voters");
  command->add_flag("--without-log", options->from.without_log, "imports a snapshot without a transaction log");
  command->add_flag("--accept-gaps", options->from.accepts_gaps, "imports although transactions may be missing");
  command->add_option("--into", options->into, "an empty data-dir; repeatable, for each node of an ensemble")
      ->type_name("DATA-DIR")
      ->allow_extra_args(false);
  options->ensemble.add_to(*command);
  add_path_option(*command, options->path, "with --server: imports only this subtree")->excludes("--zookeeper");
  command->add_flag("--dry-run", options->dry_run, "prints the result, and changes nothing");
  command->add_option("file", options->file, "with --server: the file of JSON lines (default: standard input)");
  return [options] { return import_command(*options); };
}

}  // namespace troupe::tools
