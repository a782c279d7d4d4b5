#include "persistence/backup/worker/archiving.hpp"

#include <algorithm>
#include <format>

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/backup/repository/read_back.hpp"

namespace troupe::backup {

bool log_archiving::step(task_host& host) {
  if (records_.empty()) {
    read(host);
    return records_.empty();
  }
  require_right_repository(host.repository());
  result_.file = host.repository().add_log(request_.after, records_, lineage_, previous_epoch_id_, request_.series);
  result_.is_read_back = read_back(host.repository(), *result_.file);
  result_.transactions = records_.size();
  result_.last_ms = time_of(records_.back());
  return true;
}

void log_archiving::require_right_repository(const store& repository) const {
  if (request_.base_name.empty()) return require_repository_id(repository, request_.repository_id);
  // The manifest shows that the repository is mounted, as the id would. It also names the key, which only a listing check compares otherwise.
  const auto base = parse_manifest(repository.get_text(request_.base_name + ".json"));
  if (repository.can_read(base)) return;
  throw backup_error(problem_kind::key_mismatch, std::format("{}the backup {} needs {}; add that key to the key file",
                                                             key_problem_prefix, base.name, key_text(base.key)));
}

void log_archiving::read(task_host& host) {
  // Archiving is what lets the node trim its log, so a full disk only makes the files smaller.
  constexpr std::uint64_t smallest_limit = 256 << 10;
  const auto limit = std::min<std::uint64_t>(request_.max_bytes, std::max(host.spare_disk_bytes(), smallest_limit));
  node_log source(request_.node);
  if (source.is_replaced()) return;
  result_.trimmed = !source.read(request_.after, request_.committed, [&](const log_record& record) {
    records_.push_back(record);
    const auto steps = result_.bytes / gentle_step_bytes;
    result_.bytes += record.payload.size();
    if (result_.bytes / gentle_step_bytes != steps) host.repository().step_done();
    return result_.bytes < limit;
  });
  result_.more_waits = result_.bytes >= limit && records_.back().zxid < request_.committed;
  lineage_ = source.lineage_at(request_.committed);
  if (records_.empty() || epoch_of(records_.front().zxid) == epoch_of(request_.after)) return;
  if (const auto previous = source.record_at(request_.after)) previous_epoch_id_ = zab::epoch_id_of(*previous);
}

bool log_merge::step(task_host& host) {
  if (files_.empty() || host.spare_disk_bytes() < 2 * bytes_) return true;
  auto& repository = host.repository();
  // Retention may have removed the oldest files. A merged file must not hide a lost one either.
  const auto all = repository.list_with(files_.back().name());
  const auto is_gone = [&](const log_piece& file) { return std::ranges::find(all.log, file) == all.log.end(); };
  files_.erase(files_.begin(), std::find_if(files_.rbegin(), files_.rend(), is_gone).base());
  try {
    if (files_.size() >= 2) repository.merge(files_);
  } catch (const corrupted_file&) {
    repository.forget_manifests();  // A backup by hand may have replaced a base backup, and its checksum.
    const auto current = repository.list(files_.back().series);
    for (const auto& base : current.bases) mark_corrupted_files(repository, current, base);
    throw;
  }
  return true;
}

}  // namespace troupe::backup
