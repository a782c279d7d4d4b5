#include "persistence/zookeeper/files.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <optional>

#include "persistence/store/file_io.hpp"
#include "persistence/zookeeper/compression.hpp"
#include "persistence/zookeeper/snapshot.hpp"
#include "persistence/zookeeper/txn_log.hpp"

namespace troupe::zookeeper {

namespace fs = std::filesystem;
using persistence::storage_error;
using persistence::zxid_text;

namespace {

/// A file in memory as long as this lives.
class mapped_file {
 public:
  explicit mapped_file(const fs::path& name) {
    const auto fd = persistence::open_file(name, O_RDONLY);
    struct stat st {};
    if (::fstat(fd.get(), &st) != 0) persistence::fail_file(name, "stat", errno);
    size_ = static_cast<std::size_t>(st.st_size);
    if (size_ == 0) return;
    at_ = ::mmap(nullptr, size_, PROT_READ, MAP_PRIVATE | MAP_POPULATE, fd.get(), 0);
    if (at_ == MAP_FAILED) persistence::fail_file(name, "read", errno);
  }
  ~mapped_file() {
    if (size_ != 0) ::munmap(at_, size_);
  }
  mapped_file(const mapped_file&) = delete;
  mapped_file& operator=(const mapped_file&) = delete;
  std::string_view view() const { return {static_cast<const char*>(at_), size_}; }

 private:
  void* at_ = nullptr;
  std::size_t size_ = 0;
};

struct numbered_file {
  zxid_t zxid = 0;
  fs::path path;
  bool operator<(const numbered_file& o) const { return zxid < o.zxid; }
};

/// PREFIX.ZXID, with one of the suffixes of snapshots; nothing for other files.
std::optional<zxid_t> number_of(const std::string& name, std::string_view prefix) {
  if (!name.starts_with(prefix)) return {};
  std::uint64_t zxid = 0;
  const auto* end = name.data() + name.size();
  const auto [at, error] = std::from_chars(name.data() + prefix.size(), end, zxid, 16);
  const std::string_view suffix(at, static_cast<std::size_t>(end - at));
  const bool known = suffix.empty() || (prefix == "snapshot." && (suffix == ".gz" || suffix == ".snappy"));
  if (error != std::errc() || !known) return {};
  return static_cast<zxid_t>(zxid);
}

std::vector<numbered_file> files_of(const fs::path& directory, std::string_view prefix) {
  std::vector<numbered_file> out;
  std::error_code ec;
  for (fs::directory_iterator at(directory, ec), end; !ec && at != end; at.increment(ec))
    if (const auto zxid = number_of(at->path().filename().string(), prefix)) out.push_back({*zxid, at->path()});
  if (ec) persistence::fail_file(directory, "read", ec.value());
  std::sort(out.begin(), out.end());
  return out;
}

/// Where the files of a version stand: dataDir has them in a folder of its own.
fs::path folder_of(const fs::path& given) {
  const auto inner = given / "version-2";
  std::error_code ignored;
  return fs::is_directory(inner, ignored) ? inner : given;
}

epoch_t epoch_in(const fs::path& file) {
  const auto fd = persistence::open_file(file, O_RDONLY, true);
  if (!fd) return 0;
  const auto text = persistence::read_at(fd, file, 32, 0);
  epoch_t epoch = 0;
  std::from_chars(text.data(), text.data() + text.size(), epoch);
  return epoch;
}

image read_snapshot_file(const numbered_file& file, const persistence::progress& told) {
  const mapped_file bytes(file.path);
  const auto kind = file.path.extension();
  auto out = kind == ".gz"       ? read_snapshot(from_gzip(bytes.view()), told)
             : kind == ".snappy" ? read_snapshot(from_snappy(bytes.view()), told)
                                 : read_snapshot(bytes.view(), told);
  out.zxid = file.zxid;
  return out;
}

void read_newest_snapshot(const fs::path& folder, const file_progress& begin, server_state& out) {
  auto snapshots = files_of(folder, "snapshot.");
  std::string first_problem;
  for (; !snapshots.empty(); snapshots.pop_back()) try {
      out.tree = read_snapshot_file(snapshots.back(), begin(snapshots.back().path));
      out.snapshot = snapshots.back().path.string();
      return;
    } catch (const damaged& e) {
      const auto problem = snapshots.back().path.string() + ": " + e.what();
      if (first_problem.empty()) first_problem = problem;
      out.warnings.push_back(problem + "; an older snapshot and the log take its place");
    }
  if (!first_problem.empty())
    throw storage_error(first_problem + "; there is no whole snapshot beside it: take the files of another server");
}

/// Within an epoch each number is used; a new epoch begins with 1.
bool may_follow(zxid_t last, zxid_t next) { return next <= last || persistence::follows(last, next); }

void replay(const std::vector<numbered_file>& logs, const file_progress& begin, server_state& out) {
  const auto from = out.tree.zxid;
  auto last = from;
  // The log that holds the snapshot's zxid, and those behind it.
  auto first = std::upper_bound(logs.begin(), logs.end(), numbered_file{from, {}});
  if (first != logs.begin()) --first;
  for (auto file = first; file != logs.end(); ++file) try {
      const auto told = begin(file->path);
      const mapped_file bytes(file->path);
      txn_log log(bytes.view());
      bool at_start = true;
      while (const auto t = log.next()) {
        told(log.bytes_read(), bytes.view().size());
        if (t->zxid <= from) continue;
        if (at_start && !may_follow(last, t->zxid))
          throw storage_error(file->path.string() + ": begins with " + zxid_text(t->zxid) +
                              ", but what is before it ends at " + zxid_text(last) +
                              ": a log between them is missing; copy it here, or take another server's files");
        at_start = false;
        out.tree.apply(*t);
        last = t->zxid;
        ++out.transactions;
      }
      if (log.torn())
        out.warnings.push_back(file->path.string() + ": ends within a transaction, behind " + zxid_text(last) +
                               ", that was being written when the server died; nobody was told of it");
    } catch (const damaged& e) {
      throw storage_error(file->path.string() + ": " + e.what() + " (behind " + zxid_text(last) +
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
  for (const auto& directory : {files.data, files.log})
    if (!directory.empty() && !fs::is_directory(directory))
      throw storage_error(directory.string() + ": is no directory; ZooKeeper's zoo.cfg names it (dataDir, dataLogDir)");
  const auto folder = folder_of(files.data);
  const auto log_folder = files.log.empty() ? folder : folder_of(files.log);
  server_state out;
  read_newest_snapshot(folder, begin, out);
  const auto logs = files_of(log_folder, "log.");
  if (out.snapshot.empty() && logs.empty())
    throw storage_error(files.data.string() +
                        ": holds no snapshot and no log of ZooKeeper; zoo.cfg names the directory (dataDir)");
  if (logs.empty() && !files.without_log)
    throw storage_error(log_folder.string() +
                        ": holds no transaction log, without which a snapshot may lack what was written last; name the "
                        "dataLogDir of zoo.cfg by --zookeeper-log, or say --without-log");
  if (out.snapshot.empty() && logs.front().zxid != 1 && counter_of(logs.front().zxid) != 1)
    throw storage_error(folder.string() + ": holds no snapshot, and the log begins only with " +
                        zxid_text(logs.front().zxid) + "; take the files of another server of the ensemble");
  if (out.snapshot.empty())
    for (const auto* built_in : {"/", "/zookeeper", "/zookeeper/quota"}) out.tree.add(built_in, {});
  if (!files.without_log) replay(logs, begin, out);
  try {
    if (const auto dropped = out.tree.drop_orphans())
      out.warnings.push_back(std::to_string(dropped) + " ephemeral znodes of sessions that had ended are left out");
    out.tree.check();
    out.tree.count_quotas();
  } catch (const damaged& e) {
    throw storage_error(out.snapshot + ": with its log, " + e.what() + "; take the files of another server");
  }
  out.epoch =
      std::max({epoch_of(out.tree.zxid), epoch_in(folder / "currentEpoch"), epoch_in(folder / "acceptedEpoch")});
  return out;
}

}  // namespace troupe::zookeeper
