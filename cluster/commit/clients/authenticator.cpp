#include "cluster/commit/clients/authenticator.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <utility>

#include "base/hex.hpp"
#include "cluster/tree/digest_md5.hpp"
#include "schema/linearizable_reads.hpp"
#include "schema/mirror_order.hpp"

namespace troupe::commit {

namespace {

constexpr char gssapi_token_tag = 0x60;
/// Tickets of Active Directory list the user's groups, and reach 64 KiB.
constexpr std::size_t max_kerberos_token_bytes = 128 << 10;
constexpr std::size_t max_kerberos_queue_bytes = 32 << 20;

std::size_t queued_bytes_of(std::string_view token) {
  constexpr std::size_t state_bytes = 2 << 10;
  return token.size() + state_bytes;
}

bool has_superuser_identity(const connection& client) {
  return std::ranges::count(*client.creds, zk::id{"super", ""}) != 0;
}

std::string user_of_login(std::string_view login) { return std::string(login.substr(0, login.find(':'))); }

/// Hashes are compared, so that the time reveals nothing of the password.
bool has_sasl_password(std::string_view login, const tree::sasl_users& users) {
  const auto user = users.find(user_of_login(login));
  return user != users.end() &&
         tree::digest_id(login, "sha256") == tree::digest_id(user->first + ':' + user->second, "sha256");
}

bool names_superuser(const zk::id& id, const settings& accounts) {
  if (id.scheme == "sasl") return std::ranges::count(accounts.sasl_super_users, id.name) != 0;
  if (id.name.empty()) return false;
  return (id.scheme == "digest" && id.name == accounts.super_digest) ||
         (id.scheme == "x509" && id.name == accounts.x509_super_user);
}

/// A new password ends only the logins of a superuser. Other clients may get their new password later, and would be locked out.
bool is_withdrawn(const zk::id& id, const settings& present, const settings& fresh) {
  const bool is_superuser = names_superuser(id, present);
  if (is_superuser && !names_superuser(id, fresh)) return true;
  const auto user = present.users.find(id.name);
  if (id.scheme != "sasl" || user == present.users.end()) return false;
  const auto kept = fresh.users.find(id.name);
  if (kept == fresh.users.end()) return true;
  // The user "super" matches every ACL entry of scheme sasl.
  return kept->second != user->second && (is_superuser || id.name == "super");
}

}  // namespace

void authenticator::close_removed_accounts(const settings& fresh, effects& fx) {
  const auto has_withdrawn_identity = [&](const connection& client) {
    // The HTTP port logs in anew for each request.
    return !client.is_of_http_port &&
           std::ranges::any_of(*client.creds, [&](const zk::id& id) { return is_withdrawn(id, settings_, fresh); });
  };
  const auto ids = connections_.ids_where(has_withdrawn_identity);
  for (const auto id : ids)
    if (auto* client = connections_.find(id)) connections_.close(*client, fx);
  if (!ids.empty())
    fx.log.push_back("reload: closed " + std::to_string(ids.size()) + " connections of removed users and superusers");
}

void authenticator::on_auth(connection& client, std::int32_t xid, std::string_view body, effects& fx) {
  jute::reader in(body);
  in.i32();  // type: always 0
  const auto scheme = in.ustring();
  const auto secret = in.buffer();
  // Without a reply, as in ZooKeeper: the client then tries the next server, which may be the right one.
  if (scheme == "ensemble" && !is_for_this_ensemble(client, secret, fx)) return connections_.close(client, fx);
  if (scheme == option_scheme && secret == linearizable_reads_option) {
    client.linearizable_reads = true;
    return connections_.send_status(client, xid, 0, zk::err::ok, after_reply::keep_open, fx);
  }
  if (scheme == option_scheme)
    fx.log.push_back("refused an unknown option of session " + to_hex(client.session) +
                     ": the auth scheme 'troupe' accepts only 'linearizable-reads'");
  if (scheme == tree::challenge_scheme && secret == tree::challenge_request) {
    return connections_.send(client, after_reply::keep_open, fx, [&](jute::writer& out) {
      write_reply_header(out, xid, 0, zk::err::ok);
      out.out() += challenges_.issue(settings_.nonce_secret);
    });
  }
  // The node's HTTP port sends its token, a line feed, and its caller's "user:password".
  const auto token = secret.substr(0, secret.find('\n'));
  bool succeeded = false;
  if (scheme == "http" && token.size() < secret.size() && is_http_token(token)) {
    client.is_of_http_port = true;
    succeeded = log_in_http_caller(client, secret.substr(token.size() + 1), fx);
  } else {
    succeeded = in.ok() && authenticate(client, scheme, secret, fx);
    audit_.record_login(client, scheme, succeeded, fx);
  }
  // ZooKeeper's replies to auth carry zxid 0.
  if (succeeded) return connections_.send_status(client, xid, 0, zk::err::ok, after_reply::keep_open, fx);
  const auto then = client.is_of_http_port ? after_reply::keep_open : after_reply::close;
  connections_.send_status(client, xid, 0, zk::err::auth_failed, then, fx);
}

bool authenticator::take_mirror_order(connection& client, std::string_view frame, effects& fx) {
  if (!settings_.takes_mirror_orders || !frame.starts_with(mirror_order_magic) || on_actor_port(client.id))
    return false;
  jute::reader in(frame.substr(mirror_order_magic.size()));
  const auto scheme = in.ustring();
  const auto secret = in.buffer();
  if (challenge_order(client, scheme, secret, fx)) return true;
  const bool is_superuser = log_in_for_order(client, in.ok() ? scheme : "", secret, fx);
  client.phase = connection::state::closing;
  fx.mirror_orders.push_back({client.id, is_superuser, std::string(frame)});
  return true;
}

bool authenticator::challenge_order(connection& client, std::string_view scheme, std::string_view secret, effects& fx) {
  if (scheme != tree::challenge_scheme || secret != tree::challenge_request) return false;
  connections_.send(client, after_reply::close, fx,
                    [&](jute::writer& out) { out.out() += challenges_.issue(settings_.nonce_secret); });
  return true;
}

bool authenticator::log_in_for_order(connection& client, std::string_view scheme, std::string_view secret,
                                     effects& fx) {
  if (!scheme.empty()) audit_.record_login(client, scheme, authenticate(client, scheme, secret, fx), fx);
  return has_superuser_identity(client);
}

bool authenticator::authenticate(connection& client, std::string_view scheme, std::string_view secret, effects& fx) {
  // "ip" and "x509" add nothing: the connection has had these identities since it was opened.
  if (scheme == "ip" || scheme == "ensemble") return true;
  if (scheme == "x509")
    return std::any_of(client.creds->begin(), client.creds->end(),
                       [](const zk::id& id) { return id.scheme == "x509"; });
  if (scheme == "digest" && settings_.accepts_digest) {
    if (secret.data() == nullptr) return false;  // null, which ZooKeeper tells from empty
    auto identity = tree::digest_id(secret, settings_.digest_algorithm);
    const bool is_superuser = !settings_.super_digest.empty() && identity.name == settings_.super_digest;
    if (is_superuser && !add_superuser(client, fx)) return false;
    return add_identity(client, std::move(identity), fx);
  }
  if (scheme != tree::operator_scheme) return false;
  if (!challenges_.accept(secret, settings_.nonce_secret, settings_.operator_tokens)) return false;
  if (!add_superuser(client, fx)) return false;
  client.is_operator = true;
  return true;
}

bool authenticator::is_http_token(std::string_view secret) const {
  const auto& token = settings_.http_token;
  return !token.empty() && secret.size() == token.size() &&
         CRYPTO_memcmp(secret.data(), token.data(), token.size()) == 0;
}

/// One connection serves many HTTP requests, and each request logs in anew. Its identities replace the earlier ones, so a reload
/// of the accounts applies to the next request. A login that changes nothing is not audited again.
bool authenticator::log_in_http_caller(connection& client, std::string_view login, effects& fx) {
  const auto before = client.creds;
  tree::credentials kept;
  for (const auto& id : *before) {
    if (id.scheme == "x509" && !id.name.empty() && id.name == settings_.x509_super_user) kept.push_back({"super", ""});
    if (id.scheme == "ip" || id.scheme == "x509" || id == acl_exemption) kept.push_back(id);
  }
  connection_table::set_credentials(client, std::move(kept), fx);
  bool succeeded = true;
  if (!login.empty()) {
    const bool by_sasl = is_sasl_login(client, login);
    succeeded = by_sasl
                    ? has_sasl_password(login, settings_.users) && add_sasl_identity(client, user_of_login(login), fx)
                    : authenticate(client, "digest", login, fx);
    if (!succeeded || *client.creds != *before) audit_.record_login(client, by_sasl ? "sasl" : "digest", succeeded, fx);
  }
  // HTTP has no Kerberos, so a superuser may have no other way to satisfy SASL. HTTP can satisfy all other schemes.
  client.is_operator = is_enforced("sasl") && has_superuser_identity(client);
  return succeeded;
}

/// HTTP does not name a scheme. Under enforced SASL a password is a digest only if the caller is admitted without SASL.
bool authenticator::is_sasl_login(const connection& client, std::string_view login) const {
  if (!is_enforced("sasl")) return false;
  if (!settings_.accepts_digest) return true;
  if (tree::digest_id(login, settings_.digest_algorithm).name == settings_.super_digest) return false;
  if (settings_.users.contains(user_of_login(login))) return true;
  return !is_enforced("digest") && !has_enforced_identity(client) && !has_superuser_identity(client);
}

bool authenticator::add_sasl_identity(connection& client, const std::string& user, effects& fx) const {
  const bool is_superuser = std::ranges::count(settings_.sasl_super_users, user) != 0;
  return add_identity(client, {"sasl", user}, fx) && (!is_superuser || add_superuser(client, fx));
}

bool authenticator::is_for_this_ensemble(const connection& client, std::string_view name, effects& fx) const {
  const auto& names = settings_.ensemble_names;
  if (name.empty() || names.empty() || std::find(names.begin(), names.end(), name) != names.end()) return true;
  fx.log.push_back("disconnected the client at " + client.creds->front().name +
                   ": it expects an ensemble whose name is not in ensemble-auth-names");
  audit_.record_login(client, "ensemble", false, fx);
  return false;
}

void authenticator::exempt_from_acls(conn_id id, effects& fx) {
  if (auto* client = connections_.find(id)) add_identity(*client, acl_exemption, fx);
}

void authenticator::on_sasl(connection& client, std::int32_t xid, std::string_view body, effects& fx) {
  jute::reader in(body);
  const auto token = in.buffer();
  if (!in.ok()) return connections_.close(client, fx);
  // A null token makes the client continue without SASL.
  if (settings_.users.empty() && !settings_.accepts_kerberos) {
    fx.log.push_back("session " + to_hex(client.session) + " from " + client.creds->front().name +
                     " tried a SASL login, but this node has no SASL users and no keytab; see docs/security.md");
    return send_sasl_reply(client, xid, zk::err::ok, nullptr, fx);
  }
  // No mechanism is named: the first token of DIGEST-MD5 is empty.
  const bool begins_kerberos = client.sasl_nonce.empty() && token.starts_with(gssapi_token_tag);
  if (client.kerberos_state || begins_kerberos) return submit_kerberos(client, xid, token, fx);
  on_digest_md5(client, xid, token, fx);
}

void authenticator::on_digest_md5(connection& client, std::int32_t xid, std::string_view token, effects& fx) {
  if (settings_.users.empty())
    return fail_sasl(client, xid, "the client uses DIGEST-MD5, and this node has only Kerberos", fx);
  if (client.sasl_nonce.empty()) {
    client.sasl_nonce = tree::nonce_of(settings_.nonce_secret, ++nonces_issued_);
    const auto challenge = tree::digest_md5_challenge(client.sasl_nonce);
    return send_sasl_reply(client, xid, zk::err::ok, &challenge, fx);
  }
  const auto login = tree::check_digest_md5(token, std::exchange(client.sasl_nonce, {}), settings_.users);
  if (!login) return fail_sasl(client, xid, "unknown user or wrong password", fx);
  complete_sasl(client, xid, login->user, &login->proof, fx);
}

void authenticator::submit_kerberos(connection& client, std::int32_t xid, std::string_view token, effects& fx) {
  if (!settings_.accepts_kerberos)
    return fail_sasl(client, xid, "the client uses Kerberos, and this node has no keytab", fx);
  if (token.size() > max_kerberos_token_bytes)
    return fail_sasl(client, xid, "the Kerberos token is larger than 128 KiB", fx);
  if (kerberos_bytes_ + queued_bytes_of(token) > max_kerberos_queue_bytes) {
    // Not AUTHFAILED, which is final for Java clients: after a disconnect they try again.
    fx.log.push_back("disconnected session " + to_hex(client.session) + ": too many Kerberos logins are waiting");
    return connections_.close(client, fx);
  }
  kerberos_bytes_ += queued_bytes_of(token);
  client.awaits_kerberos = true;
  auto& step = fx.kerberos.emplace_back();
  step.conn = client.id;
  step.xid = xid;
  step.token = token;
  step.state = std::exchange(client.kerberos_state, nullptr);
}

void authenticator::on_kerberos_result(kerberos_step step, effects& fx) {
  kerberos_bytes_ -= queued_bytes_of(step.token);
  auto* client = connections_.find(step.conn);
  if (!client) return;
  client->awaits_kerberos = false;
  // The last reply must be a null token: after an empty one, Java's client waits for ever.
  if (!step.identity.empty()) return complete_sasl(*client, step.xid, step.identity, nullptr, fx);
  if (!step.reply) return fail_sasl(*client, step.xid, step.error, fx);
  client->kerberos_state = std::move(step.state);
  send_sasl_reply(*client, step.xid, zk::err::ok, &*step.reply, fx);
}

void authenticator::complete_sasl(connection& client, std::int32_t xid, const std::string& user,
                                  const std::string* last_token, effects& fx) {
  if (!add_sasl_identity(client, user, fx)) return fail_sasl(client, xid, "the connection has too many identities", fx);
  audit_.record_login(client, "sasl", true, fx);
  send_sasl_reply(client, xid, zk::err::ok, last_token, fx);
}

void authenticator::fail_sasl(connection& client, std::int32_t xid, const std::string& why, effects& fx) {
  audit_.record_login(client, "sasl", false, fx);
  fx.log.push_back("the SASL login of session " + to_hex(client.session) + " from " + client.creds->front().name +
                   " failed: " + why);
  const auto unless_enforced = settings_.allows_failed_sasl ? zk::err::ok : zk::err::auth_failed;
  send_sasl_reply(client, xid, is_enforced("sasl") ? not_authenticated : unless_enforced, nullptr, fx);
}

/// SetSASLResponse. Its zxid is always 0.
void authenticator::send_sasl_reply(connection& client, std::int32_t xid, zk::err error, const std::string* token,
                                    effects& fx) {
  const auto then = error == zk::err::ok ? after_reply::keep_open : after_reply::close;
  connections_.send(client, then, fx, [&](jute::writer& out) {
    write_reply_header(out, xid, 0, error);
    if (token)
      out.buffer(*token);
    else
      out.null_buffer();
  });
}

void authenticator::on_certificate(connection& client, std::string_view subject, effects& fx) {
  if (!settings_.x509_super_user.empty() && subject == settings_.x509_super_user) add_superuser(client, fx);
  const bool succeeded = add_identity(client, {"x509", std::string(subject)}, fx);
  audit_.record_login(client, "x509", succeeded, fx);
}

bool authenticator::add_identity(connection& client, zk::id identity, effects& fx) const {
  const auto& present = *client.creds;
  if (std::find(present.begin(), present.end(), identity) != present.end()) return true;
  auto bytes = identity.scheme.size() + identity.name.size();
  for (const auto& other : present) bytes += other.scheme.size() + other.name.size();
  const auto max_bytes = settings_.max_identities * max_bytes_per_identity;
  if (present.size() > settings_.max_identities || bytes > max_bytes) {  // the address does not count as an identity
    fx.log.push_back("refused an identity of session " + to_hex(client.session) + ": a connection may add " +
                     std::to_string(settings_.max_identities) + " (max-identities), of " + std::to_string(max_bytes) +
                     " bytes in all");
    return false;
  }
  // A copy, because queued requests keep the credentials that they arrived with.
  auto extended = present;
  extended.push_back(std::move(identity));
  connection_table::set_credentials(client, std::move(extended), fx);
  return true;
}

bool authenticator::is_enforced(std::string_view scheme) const {
  const auto& enforced = settings_.enforced_schemes;
  return std::find(enforced.begin(), enforced.end(), scheme) != enforced.end();
}

bool authenticator::has_enforced_identity(const connection& client) const {
  return std::any_of(client.creds->begin(), client.creds->end(),
                     [&](const zk::id& id) { return is_enforced(id.scheme); });
}

}  // namespace troupe::commit
