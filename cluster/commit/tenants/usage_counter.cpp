#include "cluster/commit/tenants/usage_counter.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "cluster/commit/tenants/request_paths.hpp"

namespace troupe::commit {

namespace {

constexpr std::size_t max_counted_path_bytes = 256;  ///< a longer path counts for an ancestor

std::string_view shortened(std::string_view path) {
  if (path.size() <= max_counted_path_bytes) return path;
  return path.substr(0, std::max<std::size_t>(path.rfind('/', max_counted_path_bytes), 1));
}

/// The first login and the certificate. Neither suffices, because many users can share one certificate, or one password.
std::string shown_identity(const tree::credentials& creds) {
  std::string login;
  std::string certificate;
  for (const auto& id : creds) {
    if (id.scheme == "ip" || id.scheme == "super") continue;
    auto& shown = id.scheme == "x509" ? certificate : login;
    if (shown.empty())
      shown = id.scheme + ":" + (id.scheme == "digest" ? id.name.substr(0, id.name.find(':')) : id.name);
  }
  return login.empty() || certificate.empty() ? login + certificate : login + " " + certificate;
}

/// The znode on the way to `path` that is deepest among those which an anonymous client can find by listing.
std::string public_part(const tree::database& db, std::string_view path) {
  std::string_view known = "/";
  const auto* node = db.find(known);
  while (known.size() < path.size() && tree::allowed(db.acl_of(*node), zk::perm::read, {})) {
    const auto child = path.substr(0, path.find('/', known.size() + 1));
    node = db.find(child);
    if (!node) break;
    known = child;
  }
  return std::string(known);
}

std::vector<usage> both_windows(const heavy_hitters& previous, const heavy_hitters& current) {
  auto all = previous.entries();
  all.insert(all.end(), current.entries().begin(), current.entries().end());
  return all;
}

/// Adds up the entries with the same name and identity, and returns the most costly ones.
std::vector<usage> top_of(const std::vector<usage>& entries) {
  std::map<std::pair<std::string_view, std::string_view>, usage> sums;
  for (const auto& entry : entries) {
    const auto [sum, is_new] = sums.try_emplace({entry.name, entry.identity}, entry);
    if (is_new) continue;
    sum->second.requests += entry.requests;
    sum->second.bytes += entry.bytes;
  }
  std::vector<usage> top;
  top.reserve(sums.size());
  for (auto& [key, sum] : sums) top.push_back(std::move(sum));
  std::stable_sort(top.begin(), top.end(), [](const usage& a, const usage& b) { return a.cost() > b.cost(); });
  top.resize(std::min(top.size(), top_lists::max_listed));
  return top;
}

}  // namespace

std::uint64_t usage_counter::sampler::take_sample() {
  constexpr std::uint64_t exact_samples = 32;  // a tick
  ++samples_;
  // The distance is random, because a fixed one could hit the same client of several that take turns.
  random_ = random_ * 6'364'136'223'846'793'005U + 1'442'695'040'888'963'407U;
  countdown_ = samples_ < exact_samples ? 1 : 1 + (random_ >> 33) % (samples_ / 4);
  return std::exchange(distance_, countdown_);
}

void usage_counter::sampler::on_tick() {
  // The events that were skipped since the last sample must not be attributed to whoever comes after a flood.
  samples_ = 0;
  countdown_ = 1;
  distance_ = 1;
}

void usage_counter::count_request(const tree::credentials& who, std::string_view frame, std::uint64_t weight) {
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  if (in.ok() && op != zk::op::ping) count(who, op, in.rest(), weight, weight * frame.size());
}

void usage_counter::count(const tree::credentials& who, zk::op op, std::string_view body, std::uint64_t requests,
                          std::uint64_t bytes) {
  current_.clients.add(who.front().name, shown_identity(who), requests, bytes);  // the first one is the address
  find_request_paths(op, body, paths_);
  if (!paths_.empty() && paths_.front().starts_with('/'))
    current_.paths.add(shortened(paths_.front()), {}, requests, bytes);
}

void usage_counter::on_tick(std::int64_t uptime_ms) {
  now_ms_ = uptime_ms;
  requests_.on_tick();
  replies_.on_tick();
  if (now_ms_ - current_.start_ms < window_ms) return;
  previous_ = std::exchange(current_, window{});
  current_.start_ms = now_ms_;
}

void usage_counter::report(const tree::database& db, bool hides_paths, tenant_report& to) const {
  to.span_ms = std::max<std::int64_t>(now_ms_ - previous_.start_ms, 1'000);
  auto clients = both_windows(previous_.clients, current_.clients);
  auto paths = both_windows(previous_.paths, current_.paths);
  to.for_superusers.clients = top_of(clients);
  to.for_superusers.paths = top_of(paths);
  for (auto& client : clients) client.identity.clear();
  to.for_anybody.clients = top_of(clients);
  if (hides_paths) return;
  for (auto& path : paths) path.name = public_part(db, path.name);
  to.for_anybody.paths = top_of(paths);
}

}  // namespace troupe::commit
