#include <openssl/crypto.h>

#include <algorithm>

#include "cluster/commit/processor.hpp"

namespace troupe::commit {

bool commit_processor::impl::add_identity(connection& c, zk::id who, effects& fx) {
  if (std::find(c.creds->begin(), c.creds->end(), who) != c.creds->end()) return true;
  auto bytes = who.scheme.size() + who.name.size();
  for (auto& one : *c.creds) bytes += one.scheme.size() + one.name.size();
  const auto most_bytes = cfg.max_identities * max_bytes_per_identity;
  if (c.creds->size() > cfg.max_identities || bytes > most_bytes) {  // one is its address
    fx.log.push_back("refused an identity of session " + hexadecimal(c.session) + ": a connection may add " +
                     std::to_string(cfg.max_identities) + " (max-identities), of " + std::to_string(most_bytes) +
                     " bytes in all");
    return false;
  }
  auto more = *c.creds;
  more.push_back(std::move(who));
  c.creds = std::make_shared<const tree::credentials>(std::move(more));
  auto& i = fx.stream.items.emplace_back();
  i.what = stream_item::kind::identity;
  i.conn = c.id;
  i.index = static_cast<std::uint32_t>(fx.stream.creds.size());
  fx.stream.creds.push_back(c.creds);
  return true;
}

void commit_processor::impl::on_auth(connection& c, std::int32_t xid, std::string_view body, effects& fx) {
  jute::reader r(body);
  r.i32();  // type: always 0
  auto scheme = r.ustring(), data = r.buffer();
  const auto is_known = [&] {
    return std::any_of(c.creds->begin(), c.creds->end(), [&](const zk::id& who) { return who.scheme == scheme; });
  };
  // "ip" and "x509" say what we know already.
  bool ok = r.ok() && (scheme == "digest" || scheme == "ip" || (scheme == "x509" && is_known()));
  if (ok && scheme == "digest") {
    auto who = tree::digest_id(data);
    if (!cfg.super_digest.empty() && who.name == cfg.super_digest) ok = add_identity(c, {"super", ""}, fx);
    ok = ok && add_identity(c, std::move(who), fx);
  }
  if (scheme == "operator" && !cfg.operator_token.empty() && data.size() == cfg.operator_token.size())
    ok = CRYPTO_memcmp(data.data(), cfg.operator_token.data(), data.size()) == 0 && add_identity(c, {"super", ""}, fx);
  note_sign_in(c, scheme, ok, fx);
  auto begin = fx.stream.bytes.size();
  append_frame(fx.stream.bytes, [&](auto& w) {  // ZooKeeper's replies to auth carry zxid 0
    write_reply_header(w, xid, 0, ok ? zk::err::ok : zk::err::auth_failed);
  });
  push_reply(fx.stream, c.id, begin, !ok);
  if (!ok) forget(c);
}

void commit_processor::impl::on_certificate(connection& c, std::string_view subject, effects& fx) {
  if (!cfg.x509_super_user.empty() && subject == cfg.x509_super_user) add_identity(c, {"super", ""}, fx);
  note_sign_in(c, "x509", add_identity(c, {"x509", std::string(subject)}, fx), fx);
}

bool commit_processor::impl::is_authenticated(const connection& c) const {
  auto& schemes = cfg.enforced_schemes;
  return schemes.empty() || std::any_of(c.creds->begin(), c.creds->end(), [&](const zk::id& who) {
           return std::find(schemes.begin(), schemes.end(), who.scheme) != schemes.end();
         });
}

void commit_processor::impl::on_sasl(connection& c, std::int32_t xid, std::string_view body, effects& fx) {
  jute::reader r(body);
  const auto token = r.buffer();
  if (!r.ok()) return close(c, fx);
  // SetSASLResponse; its zxid is always 0. A null token from a node without users: its client goes on without.
  const auto reply = [&](zk::err e, const std::string* answer) {
    auto begin = fx.stream.bytes.size();
    append_frame(fx.stream.bytes, [&](auto& w) {
      write_reply_header(w, xid, 0, e);
      answer ? w.buffer(*answer) : w.null_buffer();
    });
    push_reply(fx.stream, c.id, begin, e != zk::err::ok);
    if (e != zk::err::ok) forget(c);
  };
  if (cfg.users.empty()) return reply(zk::err::ok, nullptr);
  if (c.nonce.empty()) {  // it begins: its token says nothing yet
    c.nonce = nonce_of(cfg.nonce_secret, ++nonces);
    const auto challenge = digest_md5_challenge(c.nonce);
    return reply(zk::err::ok, &challenge);
  }
  const auto proven = check_digest_md5(token, std::exchange(c.nonce, {}), cfg.users);
  const bool good = proven && add_identity(c, {"sasl", proven->user}, fx) &&
                    (proven->user != cfg.super_user || add_identity(c, {"super", ""}, fx));
  note_sign_in(c, "sasl", good, fx);
  if (good) return reply(zk::err::ok, &proven->proof);
  const auto& enforced = cfg.enforced_schemes;
  const bool required = std::find(enforced.begin(), enforced.end(), "sasl") != enforced.end();
  reply(required ? not_authenticated : zk::err::auth_failed, nullptr);
}

}  // namespace troupe::commit
