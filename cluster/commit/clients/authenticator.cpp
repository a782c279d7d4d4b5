#include "cluster/commit/clients/authenticator.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <utility>

#include "base/hex.hpp"
#include "cluster/tree/digest_md5.hpp"

namespace troupe::commit {

void authenticator::on_auth(connection& client, std::int32_t xid, std::string_view body, effects& fx) {
  jute::reader in(body);
  in.i32();  // type: always 0
  const auto scheme = in.ustring();
  const auto secret = in.buffer();
  const bool succeeded = in.ok() && authenticate(client, scheme, secret, fx);
  audit_.record_login(client, scheme, succeeded, fx);
  // ZooKeeper's replies to auth carry zxid 0.
  if (succeeded) return connections_.send_status(client, xid, 0, zk::err::ok, after_reply::keep_open, fx);
  connections_.send_status(client, xid, 0, zk::err::auth_failed, after_reply::close, fx);
}

bool authenticator::authenticate(connection& client, std::string_view scheme, std::string_view secret,
                                 effects& fx) const {
  // "ip" and "x509" add nothing: the connection has had these identities since it was opened.
  if (scheme == "ip") return true;
  if (scheme == "x509")
    return std::any_of(client.creds->begin(), client.creds->end(),
                       [](const zk::id& id) { return id.scheme == "x509"; });
  if (scheme == "digest") {
    auto identity = tree::digest_id(secret);
    const bool is_superuser = !settings_.super_digest.empty() && identity.name == settings_.super_digest;
    if (is_superuser && !add_superuser(client, fx)) return false;
    return add_identity(client, std::move(identity), fx);
  }
  const auto& token = settings_.operator_token;
  if (scheme != "operator" || token.empty() || secret.size() != token.size()) return false;
  return CRYPTO_memcmp(secret.data(), token.data(), token.size()) == 0 && add_superuser(client, fx);
}

void authenticator::on_sasl(connection& client, std::int32_t xid, std::string_view body, effects& fx) {
  jute::reader in(body);
  const auto token = in.buffer();
  if (!in.ok()) return connections_.close(client, fx);
  // A null token makes the client continue without SASL.
  if (settings_.users.empty()) return send_sasl_reply(client, xid, zk::err::ok, nullptr, fx);
  if (client.sasl_nonce.empty()) {  // the first step, whose token is empty
    client.sasl_nonce = tree::nonce_of(settings_.nonce_secret, ++nonces_issued_);
    const auto challenge = tree::digest_md5_challenge(client.sasl_nonce);
    return send_sasl_reply(client, xid, zk::err::ok, &challenge, fx);
  }
  const auto login = tree::check_digest_md5(token, std::exchange(client.sasl_nonce, {}), settings_.users);
  const bool succeeded = login && add_identity(client, {"sasl", login->user}, fx) &&
                         (login->user != settings_.super_user || add_superuser(client, fx));
  audit_.record_login(client, "sasl", succeeded, fx);
  if (succeeded) return send_sasl_reply(client, xid, zk::err::ok, &login->proof, fx);
  send_sasl_reply(client, xid, is_enforced("sasl") ? not_authenticated : zk::err::auth_failed, nullptr, fx);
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
