#include "actors/admin/report_sources.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_map>

namespace troupe::admin {

namespace {

using session_by_connection = std::unordered_map<conn_id, session_id>;

template <class T>
std::size_t count_distinct(std::vector<T>& values) {
  std::sort(values.begin(), values.end());
  return static_cast<std::size_t>(std::unique(values.begin(), values.end()) - values.begin());
}

watch_summary_report summarize_watches(const watch::watch_notifier& notifier) {
  std::vector<conn_id> connections;
  std::vector<std::string_view> paths;
  notifier.for_each_data_watch([&](conn_id conn, std::string_view path) {
    connections.push_back(conn);
    paths.push_back(path);
  });
  return {.connections = count_distinct(connections), .paths = count_distinct(paths), .watches = paths.size()};
}

std::vector<data_watch> list_watches(const watch::watch_notifier& notifier, const session_by_connection& sessions) {
  std::vector<data_watch> watches;
  notifier.for_each_data_watch([&](conn_id conn, std::string_view path) {
    const auto session = sessions.find(conn);
    if (session != sessions.end()) watches.push_back({session->second, std::string(path)});
  });
  return watches;
}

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

ephemerals_report report_ephemerals(const tree::database& db) {
  ephemerals_report owners;
  db.for_each_session([&](session_id id, const tree::database::session_info&) {
    if (auto paths = db.ephemerals_of(id); !paths.empty()) owners[id] = std::move(paths);
  });
  return owners;
}

void report_watches(report& answer, const watch::watch_notifier& notifier,
                    const std::vector<std::pair<conn_id, session_id>>& sessions) {
  const session_by_connection by_connection(sessions.begin(), sessions.end());
  if (answer.what == query::watch_summary) answer.watch_summary = summarize_watches(notifier);
  if (answer.what == query::watches) answer.watches = list_watches(notifier, by_connection);
  if (answer.what == query::watchers) answer.watchers = list_watchers(answer.path, notifier, by_connection);
}

}  // namespace troupe::admin
