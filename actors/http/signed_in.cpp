#include "actors/http/signed_in.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <vector>

#include "cluster/tree/acl.hpp"

namespace troupe::http {

namespace {

constexpr std::int32_t session_timeout_ms =
    30'000;  ///< longer than an unused one is kept: they are closed, and do not expire

bool enforces_sasl(const node_config& config) {
  return std::ranges::find(config.enforced_schemes, "sasl") != config.enforced_schemes.end();
}

/// The users may have been reloaded since the start. A broken file must not lock out the superuser's digest, and its error is
/// not for anonymous callers.
sasl_credentials current_sasl_credentials(const node_config& config) try {
  return sasl_credentials_of(config);
} catch (const std::runtime_error& error) {
  spdlog::warn(std::string("SASL users cannot log in over HTTP: ") + error.what());
  return {};
}

}  // namespace

signed_in::signed_in(gateway_inbox gateway, const node_config& config)
    : gateway_(std::move(gateway)), config_(config) {}

/// Empty unless the password is right: the same name may belong to a digest with another password.
zkclient::sasl_login signed_in::sasl_login_of(const identity& who) const {
  if (!enforces_sasl(config_) || who.digest.empty()) return {};
  const auto users = current_sasl_credentials(config_).users;
  const auto user = users.find(who.digest.substr(0, who.digest.find(':')));
  if (user == users.end()) return {};
  // Hashes are compared, so that the time reveals nothing of the password.
  if (tree::digest_id(who.digest, "sha256").name != tree::digest_id(user->first + ':' + user->second, "sha256").name)
    return {};
  return {user->first, user->second};
}

std::unique_ptr<own_client> signed_in::open(const identity& who) const {
  const auto sasl = sasl_login_of(who);
  auto client = open_own_client(gateway_, io::peer_name{who.address, 0}, who.certificate, session_timeout_ms, sasl);
  if (!sasl.user.empty() && !config_.digest_auth) return client;
  if (!who.digest.empty() && !client->add_identity({"digest", who.digest}))
    throw wrong_credentials("the node does not accept this identity: write it as user:password");
  // HTTP has no Kerberos, so a superuser may have no other way to satisfy SASL. HTTP can satisfy all other schemes.
  if (enforces_sasl(config_) && !client->add_identity({"operator-if-super", http_operator_token()}))
    throw no_answer("the node has refused the token of its own HTTP port");
  return client;
}

std::shared_ptr<signed_in::entry> signed_in::find(const identity& who) {
  const std::lock_guard lock(mutex_);
  const auto known = entries_.find(who);
  if (known == entries_.end() && entries_.size() >= max_sessions) {
    const auto oldest = std::min_element(entries_.begin(), entries_.end(),
                                         [](auto& a, auto& b) { return a.second->used < b.second->used; });
    entries_.erase(oldest);  // whoever has it in use keeps it until then
  }
  auto& entry_of_who = entries_[who];
  if (!entry_of_who) entry_of_who = std::make_shared<entry>();
  entry_of_who->used = clock::now();
  return entry_of_who;
}

void signed_in::with(const identity& who, const std::function<void(own_client&)>& what) {
  const auto found = find(who);
  const std::lock_guard lock(found->busy);
  try {
    if (found->client) found->client->ping();
  } catch (const no_answer&) {
    found->client = nullptr;  // it has ended meanwhile
  }
  if (!found->client) found->client = open(who);
  try {
    what(*found->client);
  } catch (const no_answer&) {
    found->client = nullptr;  // in an unknown state
    throw;
  }
}

void signed_in::tidy() {
  std::vector<std::shared_ptr<entry>> ended;  // they say farewell without the lock
  const std::lock_guard lock(mutex_);
  std::erase_if(entries_, [&](auto& one) {
    if (clock::now() - one.second->used < kept) return false;
    ended.push_back(std::move(one.second));
    return true;
  });
}

}  // namespace troupe::http
