#include "cluster/watch/watch_registry.hpp"

namespace troupe::watch {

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

watch_registry::added watch_registry::add(conn_id id, watch_table table, std::string_view path) {
  auto number = number_of(id);
  auto& c = connections_[number];
  if (c.refused) return added::ignored;
  auto kind = kind_of(table);
  auto side = side_of(table);
  auto& paths = paths_[kind];
  auto at = paths.intern(path);
  if (at != path_table::none && c.watches[kind].contains(key(at, side))) return added::yes;
  auto watches = std::size_t{c.watches[0].size()} + c.watches[lasting].size();
  if (at == path_table::none || watches >= limits_.watches_per_connection ||
      c.path_bytes + path.size() > limits_.path_bytes_per_connection) {
    if (at != path_table::none) paths.release_if_unwatched(at);
    refuse(id);
    return added::refused;
  }
  if (watches == 0) ++watching_;
  c.watches[kind].insert(key(at, side));
  c.path_bytes += path.size();
  paths[at].watchers[side].insert(number);
  ++counts_[static_cast<std::size_t>(table)];
  return added::yes;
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
    auto& paths = paths_[kind_of(table)];
    auto at = paths.find(path);
    forget(number, table, at);
    paths[at].watchers[side_of(table)].erase(number);
    paths.release_if_unwatched(at);
    removed = true;
  }
  return removed;
}

void watch_registry::identify(conn_id id, std::shared_ptr<const tree::credentials> creds) {
  connections_[number_of(id)].creds = std::move(creds);
}

std::shared_ptr<const tree::credentials> watch_registry::credentials_of(conn_id id) const {
  auto i = numbers_.find(id);
  return i == numbers_.end() ? nullptr : connections_[i->second].creds;
}

void watch_registry::refuse(conn_id id) {
  auto number = number_of(id);
  if (connections_[number].refused) return;
  forget_watches(number);
  connections_[number].refused = true;
  ++refused_;
}

bool watch_registry::refused(conn_id id) const {
  auto i = numbers_.find(id);
  return i != numbers_.end() && connections_[i->second].refused;
}

void watch_registry::drop(conn_id id) {
  auto i = numbers_.find(id);
  if (i == numbers_.end()) return;
  forget_watches(i->second);
  auto& c = connections_[i->second];
  if (c.refused) --refused_;
  c = {};
  unused_.push_back(i->second);
  numbers_.erase(i);
}

void watch_registry::forget_watches(std::uint32_t conn) {
  auto& c = connections_[conn];
  if (!c.watches[0].empty() || !c.watches[lasting].empty()) --watching_;
  c.path_bytes = 0;
  for (std::size_t kind = 0; kind < 2; ++kind) {
    auto watches = std::move(c.watches[kind]);
    watches.for_each([&](std::uint32_t k) {
      paths_[kind][k / 2].watchers[k % 2].erase(conn);
      --counts_[kind * 2 + k % 2];
      paths_[kind].release_if_unwatched(k / 2);
    });
  }
}

void watch_registry::forget(std::uint32_t conn, watch_table table, std::uint32_t path) {
  auto& c = connections_[conn];
  auto kind = kind_of(table);
  c.watches[kind].erase(key(path, side_of(table)));
  c.path_bytes -= paths_[kind][path].size;
  --counts_[static_cast<std::size_t>(table)];
  if (c.watches[0].empty() && c.watches[lasting].empty()) --watching_;
}

}  // namespace troupe::watch
