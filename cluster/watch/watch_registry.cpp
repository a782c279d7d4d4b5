#include "cluster/watch/watch_registry.hpp"

namespace troupe::watch {

namespace {

/// In the sets of its connection and of its path.
constexpr std::size_t watch_cost_bytes = 16;
/// With a path of its own, beside the text.
constexpr std::size_t unshared_watch_cost_bytes = 100;
/// Enough for the watches of locks and elections, which a connection gets however short memory is.
constexpr std::size_t guaranteed_watch_bytes = std::size_t{8} << 10;

std::size_t watches_of(const watch_registry::connection& c) {
  return std::size_t{c.watches[0].size()} + c.watches[1].size();
}

/// What the watches of a connection would take if it shared no path.
std::size_t unshared_bytes_of(const watch_registry::connection& c) {
  return watches_of(c) * unshared_watch_cost_bytes + c.path_bytes;
}

}  // namespace

top_watcher watch_registry::find_top_watcher() const {
  const auto bytes_of = [](const connection& c) { return c.is_dropped ? std::size_t{0} : unshared_bytes_of(c); };
  const auto top = std::ranges::max_element(connections_, {}, bytes_of);
  if (top == connections_.end() || bytes_of(*top) == 0 || !top->creds) return {};
  return {top->creds->front().name, top->session, watches_of(*top), std::min(bytes_of(*top), memory_bytes())};
}

std::size_t watch_registry::memory_bytes() const {
  return count() * watch_cost_bytes + paths_[0].memory_bytes() + paths_[lasting].memory_bytes();
}

std::uint32_t watch_registry::number_of(conn_id id) {
  auto [i, fresh] = numbers_.try_emplace(id, 0);
  if (!fresh) return i->second;
  if (unused_.empty()) {
    i->second = static_cast<std::uint32_t>(connections_.size());
    connections_.emplace_back();
  } else {
    i->second = unused_.back();
    unused_.pop_back();
  }
  connections_[i->second].id = id;
  return i->second;
}

watch_registry::added watch_registry::add(conn_id id, watch_table table, std::string_view path, origin from,
                                          const watch_memory_limits& memory, session_id session) {
  auto number = number_of(id);
  auto& c = connections_[number];
  if (c.refused) return added::ignored;
  c.session = session;
  auto kind = kind_of(table);
  auto side = side_of(table);
  auto& paths = paths_[kind];
  auto at = paths.intern(path);
  if (at == path_table::none) return added::no_memory;
  if (c.watches[kind].contains(key(at, side))) return added::yes;
  if (!fits_tenants(c, path, from)) {
    paths.release_if_unwatched(at);
    return added::over_tenant_limit;
  }
  const auto own_bytes = unshared_bytes_of(c) + unshared_watch_cost_bytes + path.size();
  if (own_bytes > c.peak_bytes) {
    const auto memory_limit_bytes = from == origin::read ? memory.new_bytes : memory.restored_bytes;
    if (own_bytes > guaranteed_watch_bytes && memory_bytes() > memory_limit_bytes) {
      paths.release_if_unwatched(at);
      return added::no_memory;
    }
    c.peak_bytes = own_bytes;
  }
  if (watches_of(c) == 0) ++watching_;
  if (table != watch_table::child && !watches_data(c, table, at)) {
    if (!is_data_watched(table, at)) ++data_watches_.paths;
    if (c.data_paths++ == 0) ++data_watches_.connections;
    ++data_watches_.watches;
  }
  c.watches[kind].insert(key(at, side));
  c.path_bytes += path.size();
  if (!tenants_.empty()) tenants_.on_added(c.tenants, path);
  paths[at].watchers[side].insert(number);
  ++counts_[static_cast<std::size_t>(table)];
  return added::yes;
}

void watch_registry::on_fired_while_away(conn_id id, std::string_view path) {
  if (!tenants_.empty()) tenants_.allow_renewal(connections_[number_of(id)].tenants, path);
}

bool watch_registry::has(conn_id id, watch_table_set tables, std::string_view path) const {
  auto i = numbers_.find(id);
  if (i == numbers_.end()) return false;
  auto& c = connections_[i->second];
  for (std::size_t t = 0; t < watch_tables; ++t) {
    auto table = static_cast<watch_table>(t);
    if (!(tables & only(table))) continue;
    auto at = paths_[kind_of(table)].find(path);
    if (at != path_table::none && c.watches[kind_of(table)].contains(key(at, side_of(table)))) return true;
  }
  return false;
}

bool watch_registry::remove(conn_id id, watch_table_set tables, std::string_view path) {
  bool removed = false;
  for (std::size_t t = 0; t < watch_tables; ++t) {
    auto table = static_cast<watch_table>(t);
    if (!(tables & only(table)) || !has(id, only(table), path)) continue;
    auto number = numbers_.at(id);
    auto at = paths_[kind_of(table)].find(path);
    forget(number, table, at);
    remove_watcher(number, table, at);
    removed = true;
  }
  return removed;
}

void watch_registry::identify(conn_id id, std::shared_ptr<const tree::credentials> creds) {
  auto& c = connections_[number_of(id)];
  c.creds = std::move(creds);
  if (tenants_.empty()) return;
  auto next = tenants_.membership_of(c.creds.get());
  // The counts of subtrees take a pass over all watches, and change only if the client becomes a superuser.
  const bool changes_subtrees = next.is_exempt != c.tenants.is_exempt;
  const auto watches = std::int64_t{c.watches[0].size()} + c.watches[lasting].size();
  const auto count_watches = [&](std::int64_t sign) {
    if (changes_subtrees) return count_for_tenants(c, sign);
    tenants_.count(c.tenants, {}, sign * watches);
  };
  count_watches(-1);
  next.renewable = std::move(c.tenants.renewable);
  c.tenants = std::move(next);
  count_watches(1);
}

void watch_registry::set_tenant_limits(const commit::tenant_limits& limits) {
  if (!tenants_.set_limits(limits)) return;
  for (auto& c : connections_) {
    c.tenants = tenants_.membership_of(c.creds.get());
    count_for_tenants(c, 1);
  }
}

/// For all watches of the connection.
void watch_registry::count_for_tenants(const connection& c, std::int64_t sign) {
  for (std::size_t kind = 0; kind < 2; ++kind) {
    if (tenants_.has_subtrees()) {
      count_work(c.watches[kind].size());
      c.watches[kind].for_each([&](std::uint32_t k) { tenants_.count(c.tenants, paths_[kind][k / 2].path(), sign); });
    } else {
      tenants_.count(c.tenants, {}, sign * static_cast<std::int64_t>(c.watches[kind].size()));
    }
  }
}

bool watch_registry::fits_tenants(const connection& c, std::string_view path, origin from) {
  const auto* exceeded =
      tenants_.empty() ? nullptr : tenants_.exceeded_by(c.tenants, path, from == origin::set_watches);
  if (!exceeded) return true;
  ++tenant_refusals_.count;
  tenant_refusals_.last_tenant = exceeded->tenant;
  tenant_refusals_.last_limit = exceeded->watches;
  return false;
}

std::shared_ptr<const tree::credentials> watch_registry::credentials_of(conn_id id) const {
  auto i = numbers_.find(id);
  return i == numbers_.end() ? nullptr : connections_[i->second].creds;
}

void watch_registry::refuse(conn_id id) {
  drop(id);
  connections_[number_of(id)].refused = true;
  ++refused_;
}

bool watch_registry::refused(conn_id id) const {
  auto i = numbers_.find(id);
  return i != numbers_.end() && connections_[i->second].refused;
}

void watch_registry::drop(conn_id id) {
  auto i = numbers_.find(id);
  if (i == numbers_.end()) return;
  const auto number = i->second;
  numbers_.erase(i);
  auto& c = connections_[number];
  if (c.refused) --refused_;
  if (watches_of(c) > max_dropped_at_once) {
    c.is_dropped = true;
    dropped_.push_back(number);
    return;
  }
  forget_watches(number);
  free_number(number);
}

void watch_registry::free_number(std::uint32_t conn) {
  connections_[conn] = {};
  unused_.push_back(conn);
}

/// It tries every key in ascending order, because an iterator would not survive the watches that fire between two steps.
void watch_registry::sweep(const work_budget& budget) {
  constexpr std::uint32_t keys_per_work_unit = 4;
  while (!dropped_.empty() && !budget.is_spent()) {
    const auto number = dropped_.front();
    const auto& c = connections_[number];
    const auto swept = next_swept_key_++;
    if (swept % keys_per_work_unit == 0) count_work(1);
    for (std::size_t kind = 0; kind < 2; ++kind) {
      if (!c.watches[kind].contains(swept)) continue;
      count_work(2);
      const auto table = static_cast<watch_table>(kind * 2 + swept % 2);
      forget(number, table, swept / 2);
      remove_watcher(number, table, swept / 2);
    }
    if (!c.watches[0].empty() || !c.watches[lasting].empty()) continue;
    free_number(number);
    dropped_.pop_front();
    next_swept_key_ = 0;
  }
}

void watch_registry::forget_watches(std::uint32_t conn) {
  auto& c = connections_[conn];
  if (!c.watches[0].empty() || !c.watches[lasting].empty()) --watching_;
  c.path_bytes = 0;
  if (c.data_paths != 0) --data_watches_.connections;
  data_watches_.watches -= std::exchange(c.data_paths, 0);
  count_for_tenants(c, -1);
  for (std::size_t kind = 0; kind < 2; ++kind) {
    auto watches = std::move(c.watches[kind]);
    watches.for_each([&](std::uint32_t k) {
      count_work(2);
      --counts_[kind * 2 + k % 2];
      remove_watcher(conn, static_cast<watch_table>(kind * 2 + k % 2), k / 2);
    });
  }
}

void watch_registry::forget(std::uint32_t conn, watch_table table, std::uint32_t path) {
  auto& c = connections_[conn];
  auto kind = kind_of(table);
  c.watches[kind].erase(key(path, side_of(table)));
  c.path_bytes -= paths_[kind][path].size;
  if (!tenants_.empty()) {
    tenants_.count(c.tenants, paths_[kind][path].path(), -1);
    tenants_.allow_renewal(c.tenants, paths_[kind][path].path());
  }
  --counts_[static_cast<std::size_t>(table)];
  if (c.watches[0].empty() && c.watches[lasting].empty()) --watching_;
  if (table == watch_table::child || watches_data(c, table, path)) return;
  --data_watches_.watches;
  if (--c.data_paths == 0) --data_watches_.connections;
}

void watch_registry::remove_watcher(std::uint32_t conn, watch_table table, std::uint32_t path) {
  auto& paths = paths_[kind_of(table)];
  paths[path].watchers[side_of(table)].erase(conn);
  if (table != watch_table::child && !is_data_watched(table, path)) --data_watches_.paths;
  paths.release_if_unwatched(path);
}

bool watch_registry::has_watches(conn_id id) const {
  const auto number = numbers_.find(id);
  if (number == numbers_.end()) return false;
  const auto& c = connections_[number->second];
  return !c.watches[0].empty() || !c.watches[lasting].empty();
}

watch_registry::path_numbers watch_registry::numbers_of_path(watch_table table, std::uint32_t path) const {
  if (kind_of(table) == lasting) return {paths_[0].find(paths_[lasting][path].path()), path};
  return {path, any_lasting() ? paths_[lasting].find(paths_[0][path].path()) : path_table::none};
}

bool watch_registry::is_data_watched(watch_table table, std::uint32_t path) const {
  const auto at = numbers_of_path(table, path);
  if (at.once != path_table::none && !paths_[0][at.once].watchers[side_of(watch_table::data)].empty()) return true;
  if (at.lasts == path_table::none) return false;
  const auto& entry = paths_[lasting][at.lasts];
  return !entry.watchers[0].empty() || !entry.watchers[1].empty();
}

bool watch_registry::watches_data(const connection& c, watch_table table, std::uint32_t path) const {
  if (c.watches[lasting].empty() && table == watch_table::data) return c.watches[0].contains(key(path, side_of(table)));
  const auto at = numbers_of_path(table, path);
  if (at.once != path_table::none && c.watches[0].contains(key(at.once, side_of(watch_table::data)))) return true;
  return at.lasts != path_table::none &&
         (c.watches[lasting].contains(key(at.lasts, 0)) || c.watches[lasting].contains(key(at.lasts, 1)));
}

}  // namespace troupe::watch
