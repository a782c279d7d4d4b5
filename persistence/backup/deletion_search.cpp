#include "persistence/backup/deletion_search.hpp"

#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

namespace troupe::backup {

void deletion_search::add(const log_record& record) {
  wire::flat_message message(record.payload);
  const auto transaction = message.get<wire::Transaction>();
  const auto session = transaction.getSession();
  const auto time_ms = transaction.getTimeMs();
  if (!first_record_ms_) first_record_ms_ = time_ms;
  for (const auto change : transaction.getChanges()) {
    if (change.isCloseSession()) series_.erase(change.getCloseSession());
    const auto path = wire::view(change.getPath());
    const bool in_subtree = path.starts_with(path_) && (path.size() == path_.size() || path[path_.size()] == '/');
    if (!in_subtree || change.isCheck()) continue;
    if (!change.isDelete()) {
      series_.erase(session);
      continue;
    }
    auto& series = series_[session];
    if (series.first == 0 || time_ms - series.last_ms > longest_pause_ms) {
      series.first = record.zxid;
      series.first_ms = time_ms;
      series.session = session;
    }
    series.last = record.zxid;
    series.last_ms = time_ms;
    if (path != path_) continue;
    found_ = series;
    series_.clear();
  }
}

bool deletion_search::is_conclusive() const {
  return found_ && first_record_ms_ && found_->first_ms - *first_record_ms_ > longest_pause_ms;
}

}  // namespace troupe::backup
