#pragma once
/// For whom the HTTP port has opened its latest sessions. The transaction log has only the id of a session, and the console's
/// session has usually ended when somebody follows a change to it.

#include <cstddef>
#include <deque>
#include <mutex>
#include <optional>
#include <string>

#include "schema/ids.hpp"

namespace troupe::http {

struct identity;

struct session_user {
  std::string address;
  std::string user;         ///< empty: the caller has not signed in
  std::string certificate;  ///< its subject; empty: none
  std::string fingerprint;  ///< a hash of the password and the certificate, by which the same caller is recognized

  static session_user of(const identity&);
  bool is_anonymous() const { return user.empty() && certificate.empty(); }
};

/// Any thread adds and reads.
class session_users {
 public:
  static constexpr std::size_t max_sessions = 1'000;
  static constexpr std::size_t max_name_bytes = 256;

  void add(session_id, const identity&);
  std::optional<session_user> find(session_id) const;

 private:
  struct entry {
    session_id session = 0;
    session_user who;
  };

  mutable std::mutex mutex_;
  std::deque<entry> entries_;  ///< the oldest first
};

}  // namespace troupe::http
