#pragma once
/// What the actors of a node report about sessions, watches and connections. Four-letter words, admin commands and the
/// console all print these structs.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "schema/ids.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::admin {

enum class query : std::uint8_t {
  // The commit actor answers these, with the session tracker or the watch notifier.
  dump,           ///< fills `sessions` and `ephemerals`
  watch_summary,  ///< fills `watch_summary`
  watches,        ///< fills `watches`
  watchers,       ///< fills `watchers`, for `path`
  // The gateways of a port answer these.
  connections,  ///< fills `connections`
  reset_connection_stats,
  reset_server_stats,
  shed_connections,  ///< closes `shedding.percentage` of the connections
};

constexpr bool is_for_gateways(query what) {
  return what == query::connections || what == query::reset_connection_stats || what == query::reset_server_stats ||
         what == query::shed_connections;
}

struct connection_stats {
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
  std::uint64_t latency_min_us = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t latency_max_us = 0;
  std::uint64_t latency_sum_us = 0;
  std::uint64_t latency_count = 0;
  // Of the last request that was answered.
  std::uint64_t latency_last_us = 0;
  zk::op last_op = zk::op::create_session;
  std::int32_t last_xid = 0;  ///< the fixed xids of pings and the like do not count
  zxid_t last_zxid = 0;
  std::int64_t last_response_ms = 0;  ///< monotonic

  std::uint64_t last_latency_ms() const { return latency_last_us / 1000; }
  std::uint64_t min_latency_ms() const { return latency_count != 0 ? latency_min_us / 1000 : 0; }
  std::uint64_t average_latency_ms() const { return latency_count != 0 ? latency_sum_us / latency_count / 1000 : 0; }
  std::uint64_t max_latency_ms() const { return latency_max_us / 1000; }
};

struct connection_report {
  std::string address;
  std::uint16_t port = 0;
  session_id session = 0;  ///< 0: none yet
  std::int32_t timeout_ms = 0;
  std::int64_t established_ms = 0;  ///< wall clock
  std::int64_t expires_ms = 0;      ///< monotonic: when it times out unless its client sends something
  std::size_t outstanding = 0;      ///< requests without a reply
  std::size_t unsent_bytes = 0;
  connection_stats stats{};
  bool throttled = false;  ///< its requests wait for a tenant's rate
};

struct sessions_report {
  bool leading = false;                                          ///< only the leader knows when sessions expire
  std::map<std::int64_t, std::vector<session_id>> by_expiry_ms;  ///< on the leader; wall clock
  std::map<session_id, std::int32_t> timeouts_ms;                ///< on other nodes
};

/// Sorted paths, by owner.
using ephemerals_report = std::map<session_id, std::vector<std::string>>;

// `wchs`, `wchc` and `wchp` cover only data watches, as in ZooKeeper.
struct watch_summary_report {
  std::size_t connections = 0;
  std::size_t paths = 0;
  std::size_t watches = 0;
};

struct data_watch {
  session_id session = 0;
  std::string path;
};

/// The watches of all kinds, and the subscriptions, that cover one znode.
struct watchers_report {
  struct watcher {
    session_id session = 0;
    std::string kind;
    std::string path;  ///< where the watch was set: the znode or an ancestor
  };
  static constexpr std::size_t max_listed = 100;
  std::size_t count = 0;
  std::vector<watcher> listed;
};

struct shedding_report {
  std::size_t percentage = 0;
  std::size_t seen = 0;
  std::size_t closed = 0;

  /// Counts one more connection. True if closing it keeps the closed share nearest to the percentage.
  bool takes_next() {
    if ((++seen * percentage + 50) / 100 == closed) return false;
    ++closed;
    return true;
  }
};

/// A query, and the answer as far as the actors have filled it in.
struct report {
  query what = query::dump;
  std::string path{};

  sessions_report sessions{};
  ephemerals_report ephemerals{};
  watch_summary_report watch_summary{};
  std::vector<data_watch> watches{};  ///< unsorted
  watchers_report watchers{};
  std::vector<connection_report> connections{};
  shedding_report shedding{};
};

/// Both orders compare session ids as hexadecimal text, which is the order of the released output.
void sort_by_session(std::vector<data_watch>&);
void sort_by_path(std::vector<data_watch>&);

}  // namespace troupe::admin
