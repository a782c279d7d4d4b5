#include "persistence/directory/stopped_directory.hpp"

#include <cerrno>

#include "persistence/directory/set_aside.hpp"
#include "persistence/lmdb/read_only_medium.hpp"
#include "persistence/log/record_order.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t map_size = std::size_t{1} << 36;
constexpr std::size_t bytes_at_once = std::size_t{4} << 20;

}  // namespace

std::filesystem::path require_data(std::filesystem::path directory) {
  std::error_code ignored;
  if (!check_directory(directory)) fail_file(directory, "open", ENOENT);
  const auto found = read_directory(directory);
  refuse_unfinished(found);
  found.require_known_level();
  if (!found.has_log)
    throw storage_error(directory.string() + ": is not the data directory of a node; specify the node's data-dir" +
                        (std::filesystem::exists(directory / "node-1", ignored) ? ", such as node-1/data in it" : ""));
  return directory;
}

stopped_directory::stopped_directory(const std::filesystem::path& directory)
    : stopped_directory(directory, read_only_medium(), lock_for_reading(require_data(directory))) {}

stopped_directory::stopped_directory(std::filesystem::path directory, medium& on, std::shared_ptr<void> lock)
    : directory_(std::move(directory)),
      lock_(std::move(lock)),
      owner_(read_directory(directory_, on).owner_text()),
      log_({.directory = directory_ / "log", .map_size_bytes = map_size, .journaled = true}, on),
      state_(directory_ / "state", map_size, on),
      log_state_(log_.state()),
      last_(log_state_.last) {
  auto place = (directory_ / "log" / "data.mdb").string();
  if (log_.journal().id != 0) {
    journal newest(directory_ / "log" / "journal", log_.journal(), on);
    journal_ = newest.recover();
    place = newest.place();
  }
  for (const auto& r : journal_) {
    if (!continues(last_, r.zxid, r.payload.view()))
      throw data_damage(place + ": record " + zxid_text(r.zxid) + " does not follow " + zxid_text(last_));
    last_ = r.zxid;
  }
  log_.check_high_water(last_, place);
  log_state_.last = last_;
}

zxid_t stopped_directory::first() const { return log_state_.base; }

void stopped_directory::for_each_record(zxid_t after, const std::function<bool(const log_record&)>& f) {
  after = std::max(after, log_state_.base);
  while (after < log_.state().last) {
    const auto piece = log_.read(after, bytes_at_once);
    for (const auto& r : piece.records) {
      if (!f(r)) return;
      after = r.zxid;
    }
    if (piece.at_end || piece.records.empty()) break;
  }
  for (const auto& r : journal_)
    if (r.zxid > after && !f(r)) return;
}

std::unique_ptr<tree::database> stopped_directory::tree_at(zxid_t zxid, const progress& told) {
  if (zxid < checkpoint() || zxid > last_)
    throw storage_error(directory_.string() + ": the tree is available from zxid " + zxid_text(checkpoint()) + " to " +
                        zxid_text(last_) + ", not at " + zxid_text(zxid));
  const auto all = state_.rows() + records_between(checkpoint(), zxid);
  auto tree = state_.load([&](std::uint64_t rows, std::uint64_t) { told(rows, all); });
  auto done = state_.rows();
  const auto report = [&](std::uint64_t records, std::uint64_t) { told(std::min(done + records, all), all); };
  done += replay_log(log_, *tree, std::min(zxid, log_.state().last), report).transactions;
  // The replay leaves the journal, and a corrupt record, which is reported here.
  std::vector<tree::applied_change> changes;
  for_each_record(tree->zxid(), [&](const log_record& r) {
    if (r.zxid > zxid) return false;
    apply_record(*tree, r, changes);
    told(std::min(++done, all), all);
    return true;
  });
  return tree;
}

}  // namespace troupe::persistence
