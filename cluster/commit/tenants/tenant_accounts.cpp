#include "cluster/commit/tenants/tenant_accounts.hpp"

#include <algorithm>
#include <utility>

#include "cluster/commit/tenants/request_paths.hpp"

namespace troupe::commit {

void tenant_accounts::set_limits(const tenant_limits& limits, std::int64_t now_ms) {
  matcher_ = tenant_matcher(limits);
  members_.clear();
  accounts_.clear();
  accounts_.reserve(limits.size());
  for (const auto& limit : limits) accounts_.push_back({{limit}, {limit.requests, now_ms}, {limit.bytes, now_ms}});
}

const tenant_limit* tenant_accounts::enroll(const connection& client) {
  auto& known = members_[client.id];
  if (known.creds == client.creds) return nullptr;
  const auto former = std::exchange(known.tenants, {});
  for (const auto tenant : former) --accounts_[tenant].status.connections;
  known.creds = client.creds;
  known.is_exempt = is_exempt_from_limits(*client.creds);
  if (!known.is_exempt) matcher_.add_of_credentials(*client.creds, known.tenants);
  const tenant_limit* exceeded = nullptr;
  for (const auto tenant : known.tenants) {
    auto& status = accounts_[tenant].status;
    ++status.connections;
    const bool joins = std::find(former.begin(), former.end(), tenant) == former.end();
    if (joins && status.limit.connections != 0 && status.connections > status.limit.connections)
      exceeded = &status.limit;
  }
  return exceeded;
}

bool tenant_accounts::has_failover_room(conn_id id) const {
  return std::ranges::all_of(members_.at(id).tenants, [&](auto tenant) {
    const auto& status = accounts_[tenant].status;
    return status.limit.connections == 0 || status.connections <= failover_factor * status.limit.connections;
  });
}

void tenant_accounts::forget(conn_id id) {
  const auto found = members_.find(id);
  if (found == members_.end()) return;
  for (const auto tenant : found->second.tenants) --accounts_[tenant].status.connections;
  members_.erase(found);
}

const tenant_numbers& tenant_accounts::tenants_of(const connection& client, zk::op op, std::string_view body) {
  matched_.clear();
  const auto found = members_.find(client.id);
  if (found == members_.end() || found->second.is_exempt) return matched_;
  if (!matcher_.has_subtrees()) return found->second.tenants;
  matched_ = found->second.tenants;
  find_request_paths(op, body, paths_);
  for (const auto path : paths_) matcher_.add_of_path(path, matched_);
  return matched_;
}

void tenant_accounts::take(const tenant_numbers& tenants, std::uint64_t requests, std::uint64_t bytes) {
  for (const auto tenant : tenants) {
    accounts_[tenant].requests.take(requests);
    accounts_[tenant].bytes.take(bytes);
  }
}

bool tenant_accounts::try_charge(const connection& client, zk::op op, std::string_view body, std::int64_t now_ms) {
  const auto& tenants = tenants_of(client, op, body);
  const auto has_tokens = [&](std::uint16_t tenant) { return accounts_[tenant].has_tokens(now_ms); };
  if (!std::all_of(tenants.begin(), tenants.end(), has_tokens)) return false;
  take(tenants, 1, body.size());
  return true;
}

void tenant_accounts::charge(const connection& client, zk::op op, std::string_view body, std::uint64_t requests,
                             std::uint64_t bytes) {
  take(tenants_of(client, op, body), requests, bytes);
}

void tenant_accounts::refund(const connection& client, zk::op op, std::string_view body, std::uint64_t bytes) {
  for (const auto tenant : tenants_of(client, op, body)) accounts_[tenant].bytes.give_back(bytes);
}

bool tenant_accounts::limits_bytes(const tenant_numbers& tenants) const {
  const auto has_limit = [&](std::uint16_t tenant) { return accounts_[tenant].status.limit.bytes != 0; };
  return std::any_of(tenants.begin(), tenants.end(), has_limit);
}

void tenant_accounts::charge_available(tenant_numbers& unpaid, std::uint64_t bytes, std::int64_t now_ms) {
  std::erase_if(unpaid, [&](std::uint16_t tenant) {
    auto& payer = accounts_[tenant];
    if (!payer.has_tokens(now_ms)) return false;
    payer.requests.take(1);
    payer.bytes.take(bytes);
    return true;
  });
}

void tenant_accounts::count_delay(const connection& client, zk::op op, std::string_view body, std::int64_t now_ms) {
  for (const auto tenant : tenants_of(client, op, body)) {
    if (!accounts_[tenant].has_tokens(now_ms)) ++accounts_[tenant].status.delayed_requests;
  }
}

std::vector<tenant_status> tenant_accounts::statuses() const {
  std::vector<tenant_status> all;
  all.reserve(accounts_.size());
  for (const auto& one : accounts_) all.push_back(one.status);
  return all;
}

}  // namespace troupe::commit
