#pragma once
/// Adds identities to connections: by addAuth, by SASL, by a TLS client certificate, and for the HTTP port.

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/commit/clients/audit_recorder.hpp"
#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/tree/operator_login.hpp"

namespace troupe::commit {

class authenticator {
 public:
  authenticator(const settings& config, connection_table& connections, const audit_recorder& audit)
      : settings_(config), connections_(connections), audit_(audit) {}

  /// Answers at once. A failure closes the connection.
  void on_auth(connection&, std::int32_t xid, std::string_view body, effects&);
  /// One step of a SASL login. DIGEST-MD5 is answered at once, and Kerberos by on_kerberos_result.
  void on_sasl(connection&, std::int32_t xid, std::string_view body, effects&);
  void on_kerberos_result(kerberos_step, effects&);
  void exempt_from_acls(conn_id, effects&);
  void on_certificate(connection&, std::string_view subject, effects&);
  /// If the connection's first frame is an order of `troupe migrate`: checks its credentials, passes it on, and returns true.
  bool take_mirror_order(connection&, std::string_view frame, effects&);
  /// If the credentials of an order ask for a challenge: answers with one instead, closes the connection, and returns true.
  bool challenge_order(connection&, std::string_view scheme, std::string_view secret, effects&);
  /// Checks the credentials of an order, which may be empty. Returns whether its sender is a superuser.
  bool log_in_for_order(connection&, std::string_view scheme, std::string_view secret, effects&);
  /// Closes the connections whose user or superuser `fresh` no longer has. Call it before the settings change.
  void close_removed_accounts(const settings& fresh, effects&);

  /// Whether the connection has an identity of one of the enforced schemes. True if none is enforced.
  bool is_authenticated(const connection& client) const {
    return settings_.enforced_schemes.empty() || client.is_operator || has_enforced_identity(client);
  }
  bool may_reconfigure(const connection& client) const { return settings_.allows_reconfig || client.is_operator; }

 private:
  bool authenticate(connection&, std::string_view scheme, std::string_view secret, effects&);
  bool is_http_token(std::string_view) const;
  bool log_in_http_caller(connection&, std::string_view login, effects&);
  bool is_sasl_login(const connection&, std::string_view login) const;
  bool add_sasl_identity(connection&, const std::string& user, effects&) const;
  bool is_for_this_ensemble(const connection&, std::string_view name, effects&) const;
  void on_digest_md5(connection&, std::int32_t xid, std::string_view token, effects&);
  void submit_kerberos(connection&, std::int32_t xid, std::string_view token, effects&);
  void complete_sasl(connection&, std::int32_t xid, const std::string& user, const std::string* last_token, effects&);
  void fail_sasl(connection&, std::int32_t xid, const std::string& why, effects&);
  /// False if the connection has too many identities.
  bool add_identity(connection&, zk::id, effects&) const;
  bool add_superuser(connection& client, effects& fx) const { return add_identity(client, {"super", ""}, fx); }
  bool is_enforced(std::string_view scheme) const;
  bool has_enforced_identity(const connection&) const;
  void send_sasl_reply(connection&, std::int32_t xid, zk::err, const std::string* token, effects&);

  const settings& settings_;
  connection_table& connections_;
  const audit_recorder& audit_;
  std::uint64_t nonces_issued_ = 0;
  tree::operator_challenges challenges_;
  std::size_t kerberos_bytes_ = 0;  ///< of the steps that the acceptor has
};

}  // namespace troupe::commit
