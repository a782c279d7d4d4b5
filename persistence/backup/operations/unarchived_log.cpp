#include "persistence/backup/operations/unarchived_log.hpp"

#include <map>

#include "persistence/backup/ownership/lineage.hpp"
#include "persistence/backup/repository/time_limit.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe::backup {

namespace {

/// Longest first, because a shorter log may end in proposals that a later leader has dropped.
auto logs_beyond(environment& env, const std::vector<std::filesystem::path>& data, const manifest& base,
                 const tree::database& restored) {
  std::multimap<zxid_t, std::filesystem::path, std::greater<>> found;
  for (const auto& directory : data) {
    if (!persistence::read_directory(directory, env.medium_of(directory)).has_log) continue;
    try {
      node_log log(env.open_node(directory));
      const auto last = log.last();
      if (last <= restored.zxid() || log.is_replaced() ||
          relate(lineage_of(base), log.lineage_at(last)) != relation::same)
        continue;
      const auto junction = log.record_at(restored.zxid());
      const bool is_fork =
          junction ? zab::epoch_id_of(*junction) != restored.epochs().last_id() : log.spans(restored.zxid());
      if (!is_fork) found.emplace(last, directory);
    } catch (const persistence::storage_error& e) {
      env.warn(std::string("cannot look for transactions that are not archived: ") + e.what());
    }
  }
  return found;
}

}  // namespace

log_continuation continue_from_logs(environment& env, const std::vector<std::filesystem::path>& data,
                                    const manifest& base, const moment& when, restored_tree& restored) {
  log_continuation result;
  std::string problem;
  for (const auto& candidate : logs_beyond(env, data, base, restored.tree())) {
    const auto& directory = candidate.second;
    time_limit limit(when.time_ms);
    const auto take = [&](const log_record& record) {
      if (when.zxid ? record.zxid > *when.zxid : time_of(record) > *when.time_ms) result.passes_moment = true;
      if (result.passes_moment) {
        limit.add_left_out(record);
        return !when.zxid;
      }
      restored.apply(record);
      result.source = directory;
      return true;
    };
    bool is_complete = false;
    try {
      is_complete = node_log(env.open_node(directory)).read(restored.tree().zxid(), candidate.first, take);
    } catch (const persistence::storage_error& e) {
      env.warn(e.what());
    }
    limit.require_unambiguous(restored.tree().zxid());
    if (result.passes_moment || when.zxid == restored.tree().zxid()) return result;
    if (is_complete) break;
    problem = directory.string() + " reaches " + to_hex(candidate.first) + ", but the transactions after " +
              to_hex(restored.tree().zxid()) +
              " are neither in the repository nor in its transaction log; `troupe recover` keeps its latest state";
  }
  if (problem.empty()) return result;
  if (!when.allow_gap) throw archive_gap(problem);
  env.warn(problem);
  return result;
}

}  // namespace troupe::backup
