#pragma once
/// Who watches what: connections on one side, paths on the other, each knowing the other by a small number. A watch
/// takes about 15 bytes plus its share of the path, so that ten thousand connections with tens of thousands of watches
/// each fit a node's memory.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/work.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/watch/data_watch_counts.hpp"
#include "cluster/watch/path_table.hpp"
#include "cluster/watch/tenant_watches.hpp"
#include "cluster/watch/top_watcher.hpp"
#include "cluster/watch/watch_limits.hpp"

namespace troupe::watch {

class watch_registry {
 public:
  struct connection {
    conn_id id = 0;
    session_id session = 0;  ///< known from its first watch on
    std::shared_ptr<const tree::credentials> creds;
    u32_set watches[2];          ///< one-shot and lasting ones: path number * 2 + side
    std::size_t path_bytes = 0;  ///< of its watches
    std::size_t data_paths = 0;  ///< its part of data_watch_counts::watches
    std::size_t peak_bytes = 0;  ///< the most that its watches have taken, if it shared no path
    std::uint64_t last_event = 0;
    tenant_watches::membership tenants;
    bool refused = false;     ///< passed a limit: stays without watches until it is dropped
    bool is_dropped = false;  ///< its watches wait for `sweep`, and notify nobody
  };
  enum class added : std::uint8_t {
    yes,                ///< it is there now, or was already
    ignored,            ///< the connection was refused before
    no_memory,          ///< this watch was not added; the connection keeps its others
    over_tenant_limit,  ///< likewise
  };

  enum class origin : bool { read, set_watches };

  /// A connection with more watches than this leaves them to `sweep` when it is dropped.
  static constexpr std::size_t max_dropped_at_once = 16'384;

  added add(conn_id, watch_table, std::string_view path, origin = origin::read, const watch_memory_limits& = {},
            session_id = 0);
  /// setWatches has sent an event instead of restoring this watch.
  void on_fired_while_away(conn_id, std::string_view path);
  /// Whether the connection has a watch on `path` in any of the tables.
  bool has(conn_id, watch_table_set, std::string_view path) const;
  /// Takes them away. False: there was none.
  bool remove(conn_id, watch_table_set, std::string_view path);
  void identify(conn_id, std::shared_ptr<const tree::credentials>);
  std::shared_ptr<const tree::credentials> credentials_of(conn_id) const;
  void drop(conn_id);
  bool needs_sweep() const { return !dropped_.empty(); }
  /// Removes watches of dropped connections until the budget is spent. They count as watches until then.
  void sweep(const work_budget&);
  /// As after a limit: it stays without watches until it is dropped.
  void refuse(conn_id);
  bool refused(conn_id) const;
  bool any_refused() const { return refused_ > 0; }

  /// Counts all watches again if the limits on watches have changed. Watches beyond a new limit stay.
  void set_tenant_limits(const commit::tenant_limits&);
  const tenant_refusals& refused_for_tenants() const { return tenant_refusals_; }

  bool any(watch_table t) const { return counts_[static_cast<int>(t)] > 0; }
  bool any_lasting() const { return paths_[lasting].size() > 0; }
  std::size_t count() const { return counts_[0] + counts_[1] + counts_[2] + counts_[3]; }
  std::size_t paths() const { return paths_[0].size() + paths_[lasting].size(); }
  std::size_t connections_with_watches() const { return watching_; }
  bool has_watches(conn_id) const;
  const data_watch_counts& data_watches() const { return data_watches_; }
  std::size_t memory_bytes() const;
  /// Looks at each connection, but not at its watches.
  top_watcher find_top_watcher() const;

  /// f(path), once for each path of which the connection waits for the data table's events.
  template <class F>
  void for_each_of_data(conn_id id, const F& f) const {
    const auto number = numbers_.find(id);
    if (number == numbers_.end()) return;
    const auto& c = connections_[number->second];
    count_work(2 * (std::uint64_t{c.watches[0].size()} + c.watches[lasting].size()));
    c.watches[0].for_each([&](std::uint32_t k) {
      if (k % 2 == side_of(watch_table::data)) f(paths_[0][k / 2].path());
    });
    c.watches[lasting].for_each([&](std::uint32_t k) {
      auto path = paths_[lasting][k / 2].path();
      const bool told = k % 2 == 1 && c.watches[lasting].contains(k - 1);  // of the persistent watch beside it
      if (!told && !has(c.id, only(watch_table::data), path)) f(path);
    });
  }

  /// f(conn_id, watch_table, watched path) for each watch at `path`, and each recursive one above it.
  template <class F>
  void for_each_at(std::string_view path, const F& f) const {
    const auto tell = [&](watch_table table, std::string_view watched) {
      const auto& paths = paths_[kind_of(table)];
      const auto at = paths.find(watched);
      if (at == path_table::none) return;
      paths[at].watchers[side_of(table)].for_each([&](std::uint32_t c) {
        if (!connections_[c].is_dropped) f(connections_[c].id, table, watched);
      });
    };
    for (const auto table : {watch_table::data, watch_table::child, watch_table::persistent}) tell(table, path);
    for (auto above = path; !above.empty(); above = parent_of(above)) tell(watch_table::persistent_recursive, above);
  }

  /// An event at `path`, of what the data table (if `data`) or the child table (if `child`) waits for: calls
  /// `fired(const connection&, watched path)` once for each connection that watches for it, with the longest such path.
  /// Uses up one-shot watches. Recursive ones are told of what the data table is told of. Costs a look-up for each level
  /// of the path if there are any.
  template <class F>
  void fire(std::string_view path, bool data, bool child, F fired) {
    ++last_event_;
    auto watched = path;
    auto tell = [&](std::uint32_t number) {
      count_work(1);
      auto& c = connections_[number];
      if (std::exchange(c.last_event, last_event_) != last_event_ && !c.is_dropped) fired(std::as_const(c), watched);
    };
    fire_once(path, data, child, tell);
    if (!any_lasting()) return;
    auto& table = paths_[lasting];
    if (auto at = table.find(path); at != path_table::none) table[at].watchers[0].for_each(tell);
    if (!data || !any(watch_table::persistent_recursive)) return;
    for (; !watched.empty(); watched = parent_of(watched))
      if (auto at = table.find(watched); at != path_table::none) table[at].watchers[1].for_each(tell);
  }

 private:
  /// One-shot watches and those that last stand apart, each with two tables, its sides.
  static constexpr std::size_t lasting = 1;
  static std::size_t kind_of(watch_table t) { return static_cast<std::size_t>(t) / 2; }
  static std::size_t side_of(watch_table t) { return static_cast<std::size_t>(t) % 2; }
  static std::uint32_t key(std::uint32_t path, std::size_t side) { return path * 2 + static_cast<std::uint32_t>(side); }
  /// Empty above the root.
  static std::string_view parent_of(std::string_view path) {
    if (path.size() <= 1) return {};
    return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
  }

  template <class F>
  void fire_once(std::string_view path, bool data, bool child, F& tell) {
    auto& table = paths_[0];
    auto number = table.find(path);
    if (number == path_table::none) return;
    u32_set from_data;
    u32_set from_child;
    if (data) from_data = std::move(table[number].watchers[0]);
    if (child) from_child = std::move(table[number].watchers[1]);
    if (!from_data.empty() && !is_data_watched(watch_table::data, number)) --data_watches_.paths;
    from_data.for_each([&](std::uint32_t c) {
      forget(c, watch_table::data, number);
      tell(c);
    });
    from_child.for_each([&](std::uint32_t c) {
      forget(c, watch_table::child, number);
      tell(c);
    });
    table.release_if_unwatched(number);
  }

  /// A path by its numbers among one-shot and among lasting watches. Either may be path_table::none.
  struct path_numbers {
    std::uint32_t once;
    std::uint32_t lasts;
  };
  /// `path`: its number where the watches of this table stand.
  path_numbers numbers_of_path(watch_table, std::uint32_t path) const;
  /// Whether anybody, or this connection, waits for the data table's events at that path.
  bool is_data_watched(watch_table, std::uint32_t path) const;
  bool watches_data(const connection&, watch_table, std::uint32_t path) const;
  /// On the path's side only.
  void remove_watcher(std::uint32_t conn, watch_table, std::uint32_t path);
  /// On the connection's side only.
  void forget(std::uint32_t conn, watch_table, std::uint32_t path);
  std::uint32_t number_of(conn_id);  ///< known or new
  void forget_watches(std::uint32_t conn);
  void free_number(std::uint32_t conn);
  bool fits_tenants(const connection&, std::string_view path, origin);
  void count_for_tenants(const connection&, std::int64_t sign);

  tenant_watches tenants_;
  tenant_refusals tenant_refusals_;
  path_table paths_[2];  ///< of one-shot watches, of lasting ones
  std::deque<connection> connections_;
  std::vector<std::uint32_t> unused_;
  std::deque<std::uint32_t> dropped_;  ///< connections that `sweep` has not finished
  std::uint32_t next_swept_key_ = 0;   ///< of the first of them
  std::unordered_map<conn_id, std::uint32_t> numbers_;
  std::size_t counts_[watch_tables] = {};
  std::size_t watching_ = 0, refused_ = 0;
  data_watch_counts data_watches_;
  std::uint64_t last_event_ = 0;
};

}  // namespace troupe::watch
