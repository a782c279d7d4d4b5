#include "actors/admin/report_sources.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_map>

#include "base/work.hpp"

namespace troupe::admin {

namespace {

using session_by_connection = std::unordered_map<conn_id, session_id>;

watchers_report list_watchers(const std::string& path, const watch::watch_notifier& notifier,
                              const session_by_connection& sessions) {
  watchers_report watchers;
  notifier.for_each_watcher(path, [&](conn_id conn, std::string_view kind, std::string_view watched) {
    const auto session = sessions.find(conn);
    if (session == sessions.end()) return;
    ++watchers.count;
    if (watchers.listed.size() < watchers_report::max_listed)
      watchers.listed.push_back({session->second, std::string(kind), std::string(watched)});
  });
  return watchers;
}

}  // namespace

sessions_report report_sessions(const session::session_tracker& tracker, std::int64_t now_ms, std::int64_t wall_ms) {
  sessions_report sessions;
  sessions.leading = tracker.leading();
  tracker.for_each([&](session_id id, std::int32_t timeout_ms, std::int64_t expires_ms) {
    if (!sessions.leading) {
      sessions.timeouts_ms[id] = timeout_ms;
    } else if (expires_ms != 0) {  // 0: the session is being closed
      sessions.by_expiry_ms[wall_ms + expires_ms - now_ms].push_back(id);
    }
  });
  for (auto& [expires_ms, ids] : sessions.by_expiry_ms) std::sort(ids.begin(), ids.end());
  return sessions;
}

ephemerals_collector::ephemerals_collector(const tree::database& db) {
  sessions_left_.reserve(db.session_count());
  db.for_each_session([&](session_id id, const tree::database::session_info&) { sessions_left_.push_back(id); });
}

bool ephemerals_collector::collect(const tree::database& db, std::uint64_t work, ephemerals_report& owners) {
  work_budget budget;
  budget.begin_step(work);
  for (; !sessions_left_.empty() && !budget.is_spent(); sessions_left_.pop_back()) {
    count_work(1);
    const auto id = sessions_left_.back();
    if (auto paths = db.ephemerals_of(id); !paths.empty()) owners[id] = std::move(paths);
  }
  return sessions_left_.empty();
}

bool watches_collector::collect(const watch::watch_notifier& notifier, std::uint64_t work,
                                std::vector<data_watch>& watches) {
  work_budget budget;
  budget.begin_step(work);
  // Growing would move the whole list in one step.
  if (!std::exchange(has_reserved_, true)) watches.reserve(notifier.data_watches().watches * 9 / 8);
  for (; !connections_left_.empty() && !budget.is_spent(); connections_left_.pop_back()) {
    count_work(1);
    const auto session = connections_left_.back().second;
    notifier.for_each_data_watch(connections_left_.back().first, [&](std::string_view path) {
      watches.push_back({session, std::string(path)});
    });
  }
  return connections_left_.empty();
}

void report_watches(report& answer, const watch::watch_notifier& notifier,
                    const std::vector<std::pair<conn_id, session_id>>& sessions) {
  const auto& counts = notifier.data_watches();
  if (answer.what == query::watch_summary) answer.watch_summary = {counts.connections, counts.paths, counts.watches};
  if (answer.what == query::watchers)
    answer.watchers = list_watchers(answer.path, notifier, session_by_connection(sessions.begin(), sessions.end()));
}

void publish_traffic(commit_stats& stats, const commit::traffic_report& traffic) {
  std::vector<keyed_total> reads;
  std::vector<keyed_total> writes;
  reads.reserve(traffic.size());
  writes.reserve(traffic.size());
  for (const auto& [name, count] : traffic) {
    reads.push_back({name, count.reads, count.read_bytes});
    writes.push_back({name, count.writes, count.written_bytes});
  }
  stats.namespace_reads.set(std::move(reads));
  stats.namespace_writes.set(std::move(writes));
}

void publish_fired_watches(notifier_stats& stats, const watch::watch_notifier& notifier) {
  for (std::size_t i = 0; i < stats.fired_watches.size(); ++i) {
    stats.fired_watches[i].count = notifier.fired()[i].changes;
    stats.fired_watches[i].sum = notifier.fired()[i].watches;
  }
}

}  // namespace troupe::admin
