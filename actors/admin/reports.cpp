#include "actors/admin/reports.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <map>
#include <unordered_map>

#include "actors/admin/four_letter_words.hpp"

namespace troupe::actors {

namespace {

std::string hexadecimal(session_id id) { return fmt::format("{:#x}", static_cast<std::uint64_t>(id)); }

using watched = std::pair<std::string, std::string_view>;  ///< session and path

/// A heading for each first, with its seconds below it.
template <class Pairs>
std::string grouped(const Pairs& sorted) {
  std::string out;
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    if (i == 0 || sorted[i].first != sorted[i - 1].first) out.append(sorted[i].first).append("\n");
    out.append("\t").append(sorted[i].second).append("\n");
  }
  return out + "\n";
}

}  // namespace

std::string sessions_report(const session::session_tracker& tracker, std::int64_t now_ms, std::int64_t wall_ms) {
  std::string out = "SessionTracker dump:\n";
  if (!tracker.leading()) {
    std::map<session_id, std::int32_t> sorted;
    tracker.for_each([&](session_id id, std::int32_t timeout_ms, std::int64_t) { sorted[id] = timeout_ms; });
    out += fmt::format("Global Sessions({}):\n", sorted.size());
    for (auto& [id, timeout_ms] : sorted) out += fmt::format("{}\t{}ms\n", hexadecimal(id), timeout_ms);
    return out;
  }
  std::map<std::int64_t, std::vector<session_id>> by_expiry;
  tracker.for_each([&](session_id id, std::int32_t, std::int64_t expires_ms) {
    if (expires_ms != 0) by_expiry[expires_ms].push_back(id);  // 0: its end is on its way
  });
  std::size_t count = 0;
  for (auto& [at_ms, list] : by_expiry) count += list.size();
  out += fmt::format("Session Sets ({})/({}):\n", by_expiry.size(), count);
  for (auto& [at_ms, list] : by_expiry) {
    std::sort(list.begin(), list.end());
    out += fmt::format("{} expire at {}:\n", list.size(), gateway::date_text(wall_ms + at_ms - now_ms));
    for (auto id : list) out.append("\t").append(hexadecimal(id)).append("\n");
  }
  return out;
}

std::string ephemerals_report(const tree::database& db) {
  std::map<session_id, std::vector<std::string>> owners;
  db.for_each_session([&](session_id id, const tree::database::session_info&) {
    if (auto paths = db.ephemerals_of(id); !paths.empty()) owners[id] = std::move(paths);
  });
  auto out = fmt::format("ephemeral nodes dump:\nSessions with Ephemerals ({}):\n", owners.size());
  for (auto& [id, paths] : owners) {
    out.append(hexadecimal(id)).append(":\n");
    for (auto& path : paths) out.append("\t").append(path).append("\n");
  }
  return out;
}

std::string watches_report(const std::string& word, const watch::watch_notifier& notifier,
                           const std::vector<std::pair<conn_id, session_id>>& sessions) {
  const std::unordered_map<conn_id, session_id> session_of(sessions.begin(), sessions.end());
  std::vector<std::pair<conn_id, std::string_view>> watches;
  notifier.for_each_data_watch([&](conn_id conn, std::string_view path) { watches.emplace_back(conn, path); });
  if (word == "wchs") {
    std::vector<conn_id> connections;
    std::vector<std::string_view> paths;
    for (auto& [conn, path] : watches) {
      connections.push_back(conn);
      paths.push_back(path);
    }
    const auto different = [](auto& list) {
      std::sort(list.begin(), list.end());
      return std::unique(list.begin(), list.end()) - list.begin();
    };
    return fmt::format("{} connections watching {} paths\nTotal watches:{}\n", different(connections), different(paths),
                       watches.size());
  }
  std::vector<watched> by_session;
  for (auto& [conn, path] : watches)
    if (auto known = session_of.find(conn); known != session_of.end())
      by_session.emplace_back(hexadecimal(known->second), path);
  if (word == "wchc") {
    std::sort(by_session.begin(), by_session.end());
    return grouped(by_session);
  }
  std::vector<std::pair<std::string_view, std::string_view>> by_path;
  by_path.reserve(by_session.size());
  for (auto& [session, path] : by_session) by_path.emplace_back(path, session);
  std::sort(by_path.begin(), by_path.end());
  return grouped(by_path);
}

std::string watchers_report(const std::string& path, const watch::watch_notifier& notifier,
                            const std::vector<std::pair<conn_id, session_id>>& sessions) {
  constexpr std::size_t most_named = 100;
  const std::unordered_map<conn_id, session_id> session_of(sessions.begin(), sessions.end());
  std::size_t count = 0;
  std::string lines;
  notifier.for_each_watcher(path, [&](conn_id conn, std::string_view kind, std::string_view watched) {
    const auto known = session_of.find(conn);
    if (known == session_of.end() || ++count > most_named) return;
    lines += fmt::format("{} {} {}\n", hexadecimal(known->second), kind, watched);
  });
  return fmt::format("{}\n{}", count, lines);
}

}  // namespace troupe::actors
