#include "actors/http/signed_in.hpp"

#include <algorithm>
#include <vector>

namespace troupe::http {

namespace {

constexpr std::int32_t session_timeout_ms =
    30'000;  ///< longer than an unused one is kept: they are closed, and do not expire

}  // namespace

std::unique_ptr<own_client> signed_in::open(const identity& who) const {
  auto client = open_own_client(gateway_, io::peer_name{who.address, 0}, who.certificate, session_timeout_ms);
  if (!who.digest.empty() && !client->add_identity({"digest", who.digest}))
    throw wrong_credentials("the node does not accept this identity: write it as user:password");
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
