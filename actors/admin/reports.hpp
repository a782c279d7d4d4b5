#pragma once
/// The parts of four-letter words that the actors behind the gateway know, in ZooKeeper's forms.

#include <string>
#include <utility>
#include <vector>

#include "cluster/session/session_tracker.hpp"
#include "cluster/tree/database.hpp"
#include "cluster/watch/watch_notifier.hpp"

namespace troupe::actors {

/// `dump`, first part. A leader tells when sessions expire; on other nodes nobody knows it.
std::string sessions_report(const session::session_tracker&, std::int64_t now_ms, std::int64_t wall_ms);
/// `dump`, second part.
std::string ephemerals_report(const tree::database&);

/// `wchs`, `wchc`, `wchp`: watches on data, of whom and on what. `sessions`: of the node's connections.
std::string watches_report(const std::string& word, const watch::watch_notifier&,
                           const std::vector<std::pair<conn_id, session_id>>& sessions);

/// Who watches one znode: a line with their number, then for the first hundred "SESSION KIND WATCHED-PATH".
std::string watchers_report(const std::string& path, const watch::watch_notifier&,
                            const std::vector<std::pair<conn_id, session_id>>& sessions);

}  // namespace troupe::actors
