#include "server/http/session_users.hpp"

#include <algorithm>
#include <format>
#include <utility>

#include "cluster/tree/acl.hpp"
#include "server/http/signed_in.hpp"

namespace troupe::http {

session_user session_user::of(const identity& who) {
  // A login without a colon may be a bare password, so no part of it counts as a name.
  const auto colon = who.digest.find(':');
  const auto user_bytes = colon == std::string::npos ? 0 : std::min(colon, session_users::max_name_bytes);
  // digest_id keeps what stands before the first colon, and hashes the whole text.
  const auto credentials = std::format("{}:{}{}", who.digest.size(), who.digest, who.certificate);
  return {.address = who.address,
          .user = who.digest.substr(0, user_bytes),
          .certificate = who.certificate.substr(0, session_users::max_name_bytes),
          .fingerprint = tree::digest_id(credentials, "sha256").name};
}

void session_users::add(session_id session, const identity& who) {
  entry added{.session = session, .who = session_user::of(who)};
  const std::scoped_lock lock(mutex_);
  if (entries_.size() == max_sessions) entries_.pop_front();
  entries_.push_back(std::move(added));
}

std::optional<session_user> session_users::find(session_id session) const {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find(entries_, session, &entry::session);
  if (found == entries_.end()) return std::nullopt;
  return found->who;
}

}  // namespace troupe::http
