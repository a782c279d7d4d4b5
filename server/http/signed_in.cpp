#include "server/http/signed_in.hpp"

#include <algorithm>
#include <vector>

#include "client/zkclient/requests.hpp"
#include "server/config/credentials.hpp"

namespace troupe::http {

namespace {

constexpr std::int32_t session_timeout_ms = 30'000;

/// The commit processor judges the credentials, as it does for every other port. An anonymous caller logs in too, because the
/// token marks the connection as one that must stay open after a refusal.
bool log_in(own_client& client, const identity& who) {
  return client.add_identity({"http", http_port_token() + '\n' + who.digest});
}

}  // namespace

signed_in::signed_in(gateway_inbox gateway, std::int64_t max_session_timeout_ms,
                     const std::atomic<bool>& demands_certificates)
    : gateway_(std::move(gateway)),
      demands_certificates_(demands_certificates),
      kept_(std::min<std::int64_t>(session_timeout_ms, max_session_timeout_ms) / 2) {}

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
  if (demands_certificates_ && who.certificate.empty())
    throw wrong_credentials(
        "every client port of this node demands a certificate, so this request needs one too: present a client "
        "certificate, for which the node needs http-tls = true");
  const auto found = find(who);
  const std::lock_guard lock(found->busy);
  try {
    if (found->client) found->client->ping();
  } catch (const no_answer&) {
    found->client = nullptr;  // it has ended meanwhile
  }
  const bool is_new = !found->client;
  if (is_new) found->client = open_own_client(gateway_, {who.address, 0}, who.certificate, session_timeout_ms);
  try {
    if (!log_in(*found->client, who)) {
      found->client = nullptr;
      throw wrong_credentials("the node does not accept this user and password");
    }
    if (is_new) users_.add(found->client->session().id, who);
    what(*found->client);
  } catch (const no_answer&) {
    found->client = nullptr;  // in an unknown state
    throw;
  }
}

bool signed_in::is_superuser(const identity& who) {
  if (who.digest.empty() && who.certificate.empty()) return false;  // so an anonymous caller costs no session
  std::vector<zk::id> identities;
  with(who, [&](own_client& client) { identities = call(client, zkclient::requests::who_am_i()).value; });
  return std::ranges::count(identities, zk::id{"super", ""}) != 0;
}

void signed_in::tidy() {
  // Closing a session blocks, so it happens after the mutex is released.
  std::vector<std::shared_ptr<entry>> ended;
  const std::lock_guard lock(mutex_);
  std::erase_if(entries_, [&](auto& one) {
    if (clock::now() - one.second->used < kept_) return false;
    ended.push_back(std::move(one.second));
    return true;
  });
}

}  // namespace troupe::http
