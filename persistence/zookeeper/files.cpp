#include "persistence/zookeeper/files.hpp"

#include <algorithm>

#include "persistence/store/file_io.hpp"
#include "persistence/zookeeper/compression.hpp"
#include "persistence/zookeeper/layout.hpp"
#include "persistence/zookeeper/snapshot.hpp"
#include "persistence/zookeeper/txn_log.hpp"

namespace troupe::zookeeper {

namespace fs = std::filesystem;
using persistence::storage_error;
using persistence::zxid_text;

namespace {

image read_snapshot_file(const numbered_file& file, const persistence::progress& told) {
  const mapped_file bytes(file.path);
  const auto kind = file.path.extension();
  auto out = kind == ".gz"       ? read_snapshot(from_gzip(bytes.view()), told)
             : kind == ".snappy" ? read_snapshot(from_snappy(bytes.view()), told)
                                 : read_snapshot(bytes.view(), told);
  out.zxid = file.zxid;
  return out;
}

void read_newest_snapshot(std::vector<numbered_file> snapshots, const file_progress& begin, server_state& out) {
  std::string first_problem;
  for (; !snapshots.empty(); snapshots.pop_back()) try {
      out.tree = read_snapshot_file(snapshots.back(), begin(snapshots.back().path));
      out.snapshot = snapshots.back().path.string();
      return;
    } catch (const damaged& e) {
      const auto problem = snapshots.back().path.string() + ": " + e.what();
      if (first_problem.empty()) first_problem = problem;
      out.warnings.push_back(problem + "; using an older snapshot and the transaction log instead");
    }
  if (!first_problem.empty())
    throw storage_error(first_problem + "; there is no intact snapshot: take the files of another server");
}

/// Within an epoch each number is used; a new epoch begins with 1.
bool may_follow(zxid_t last, zxid_t next) { return next <= last || persistence::follows(last, next); }

void replay(const std::vector<numbered_file>& logs, const file_progress& begin, server_state& out) {
  const auto from = out.tree.zxid;
  auto last = from;
  for (auto file = log_that_holds(logs, from); file != logs.end(); ++file) try {
      const auto told = begin(file->path);
      const mapped_file bytes(file->path);
      txn_log log(bytes.view());
      bool at_start = true;
      while (const auto t = log.next()) {
        told(log.bytes_read(), bytes.view().size());
        if (t->zxid <= from) continue;
        if (at_start && !may_follow(last, t->zxid))
          throw storage_error(file->path.string() + ": begins with " + zxid_text(t->zxid) +
                              ", but the preceding history ends at " + zxid_text(last) +
                              ": a transaction log file is missing; copy it here, or take another server's files");
        at_start = false;
        out.tree.apply(*t);
        last = t->zxid;
        ++out.transactions;
      }
      if (log.torn())
        out.warnings.push_back(file->path.string() + ": ends within a transaction after " + zxid_text(last) +
                               ", which is skipped: the server was killed while it wrote, or the file was copied "
                               "while the server ran");
    } catch (const damaged& e) {
      throw storage_error(file->path.string() + ": " + e.what() + " (after " + zxid_text(last) +
                          "); take the files of another server of the ensemble");
    }
}

}  // namespace

bool holds_zookeeper(const fs::path& directory) {
  std::error_code ec;
  for (const auto& folder : {directory, directory / "version-2"})
    for (fs::directory_iterator at(folder, ec), end; !ec && at != end; at.increment(ec)) {
      const auto name = at->path().filename().string();
      if (number_of(name, "snapshot.") || number_of(name, "log.")) return true;
    }
  return false;
}

server_state read_server(const server_files& files, const file_progress& begin) {
  const auto listed = list_files(files);
  const auto& folder = listed.folder;
  const auto& logs = listed.logs;
  server_state out;
  read_newest_snapshot(listed.snapshots, begin, out);
  if (out.snapshot.empty() && logs.front().zxid != 1 && counter_of(logs.front().zxid) != 1)
    throw storage_error(folder.string() + ": contains no snapshot, and the transaction log begins only with " +
                        zxid_text(logs.front().zxid) + "; take the files of another server of the ensemble");
  if (out.snapshot.empty())
    for (const auto* built_in : {"/", "/zookeeper", "/zookeeper/quota"}) out.tree.add(built_in, {});
  if (!files.without_log) replay(logs, begin, out);
  try {
    if (const auto dropped = out.tree.drop_orphans())
      out.warnings.push_back(std::to_string(dropped) + " ephemeral znodes of closed sessions are skipped");
    out.tree.check();
    out.tree.count_quotas();
  } catch (const damaged& e) {
    throw storage_error(out.snapshot + ": with its log, " + e.what() + "; take the files of another server");
  }
  out.epoch = std::max(epoch_of(out.tree.zxid), read_epochs(folder).accepted);
  return out;
}

}  // namespace troupe::zookeeper
