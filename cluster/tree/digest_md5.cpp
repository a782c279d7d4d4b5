#include "cluster/tree/digest_md5.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>
#include <cctype>
#include <stdexcept>

#include "base/hex.hpp"
#include "base/text.hpp"

namespace troupe::tree {

namespace {

constexpr std::string_view realm = "zk-sasl-md5";   // ZooKeeper's, on which its clients insist
constexpr std::string_view first_use = "00000001";  // of a nonce, which has no other

std::string digest(std::string_view text, const EVP_MD* by) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), hash.data(), &size, by, nullptr) != 1)
    throw std::runtime_error(
        "OpenSSL refuses MD5, which SASL DIGEST-MD5 needs: enable MD5 in OpenSSL, or disable SASL (sasl-users, "
        "options::sasl)");
  return {reinterpret_cast<const char*>(hash.data()), size};
}

std::string md5(std::string_view text) { return digest(text, EVP_md5()); }

/// A text whose characters all are in ISO 8859-1 is hashed in that encoding.
std::string latin_if_possible(std::string_view utf8) {
  std::string out;
  for (std::size_t i = 0; i < utf8.size(); ++i) {
    const auto first = static_cast<unsigned char>(utf8[i]);
    if (first < 0x80) {
      out += utf8[i];
      continue;
    }
    if ((first != 0xc2 && first != 0xc3) || i + 1 == utf8.size()) return std::string(utf8);
    out += static_cast<char>((first & 3) << 6 | (static_cast<unsigned char>(utf8[++i]) & 0x3f));
  }
  return out;
}

using fields = std::map<std::string, std::string, std::less<>>;

/// key=value, key="value", ...; nothing if it is ill-formed or has a key twice.
std::optional<fields> parse_fields(std::string_view text) {
  fields out;
  std::size_t at = 0;
  const auto skip = [&](std::string_view what) { at = std::min(text.find_first_not_of(what, at), text.size()); };
  for (skip(" ,\t"); at < text.size(); skip(" ,\t")) {
    const auto equals = text.find('=', at);
    if (equals == text.npos) return {};
    auto key = lower_case(text.substr(at, equals - at));
    at = equals + 1;
    std::string value;
    if (at < text.size() && text[at] == '"') {
      for (++at; at < text.size() && text[at] != '"'; ++at) {
        if (text[at] == '\\' && at + 1 < text.size()) ++at;
        value += text[at];
      }
      if (at == text.size()) return {};  // no end
      ++at;
    } else {
      const auto end = std::min(text.find(',', at), text.size());
      value = text.substr(at, end - at);
      at = end;
    }
    if (!out.emplace(std::move(key), std::move(value)).second) return {};
  }
  return out;
}

std::string in_quotes(std::string_view value) {
  std::string out = "\"";
  for (auto letter : value) {
    if (letter == '"' || letter == '\\') out += '\\';
    out += letter;
  }
  return out + '"';
}

struct proofs {
  std::string of_client, of_server;
};

proofs expected(const fields& f, std::string_view password) {
  const auto value = [&](std::string_view key) {
    auto it = f.find(key);
    return it == f.end() ? std::string{} : it->second;
  };
  const auto user = latin_if_possible(value("username"));
  const auto secret = md5(user + ":" + latin_if_possible(value("realm")) + ":" + latin_if_possible(password));
  auto session = secret + ":" + value("nonce") + ":" + value("cnonce");
  if (f.contains("authzid")) session += ":" + value("authzid");
  const auto key = bytes_to_hex(md5(session));
  const auto proof = [&](std::string_view method) {
    const auto what = bytes_to_hex(md5(std::string(method) + ":" + value("digest-uri")));
    return bytes_to_hex(md5(key + ":" + value("nonce") + ":" + value("nc") + ":" + value("cnonce") + ":auth:" + what));
  };
  return {proof("AUTHENTICATE"), proof("")};
}

}  // namespace

std::string digest_md5_challenge(std::string_view nonce) {
  return "realm=\"" + std::string(realm) + "\",nonce=\"" + std::string(nonce) +
         "\",qop=\"auth\",charset=utf-8,algorithm=md5-sess";
}

std::optional<digest_md5_outcome> check_digest_md5(std::string_view response, std::string_view nonce,
                                                   const sasl_users& users) {
  const auto f = parse_fields(response);
  if (!f) return {};
  const auto is = [&](std::string_view key, std::string_view wanted) {
    auto it = f->find(key);
    return it != f->end() && it->second == wanted;
  };
  if (!is("nonce", nonce) || !is("nc", first_use) || !is("realm", realm)) return {};
  if (f->contains("qop") && !is("qop", "auth")) return {};
  const auto name = f->find("username");
  const auto proof = f->find("response");
  if (name == f->end() || proof == f->end()) return {};
  const auto user = users.find(name->second);
  if (user == users.end()) return {};
  auto right = expected(*f, user->second);
  if (proof->second.size() != right.of_client.size() ||
      CRYPTO_memcmp(proof->second.data(), right.of_client.data(), right.of_client.size()) != 0)
    return {};
  return digest_md5_outcome{user->first, "rspauth=" + right.of_server};
}

std::optional<digest_md5_response> respond_by_digest_md5(std::string_view challenge, std::string_view user,
                                                         std::string_view password, std::string_view own_nonce,
                                                         std::string_view uri) {
  const auto offered = parse_fields(challenge);
  if (!offered || !offered->contains("nonce")) return {};
  fields said{{"username", std::string(user)},
              {"realm", std::string(uri.substr(uri.find('/') + 1))},
              {"nonce", offered->at("nonce")},
              {"cnonce", std::string(own_nonce)},
              {"digest-uri", std::string(uri)}};
  std::string token;
  for (const auto& [key, value] : said) token += key + "=" + in_quotes(value) + ",";
  said["nc"] = first_use;
  const auto right = expected(said, password);
  token += "charset=utf-8,qop=auth,nc=" + said["nc"] + ",response=" + right.of_client;
  return digest_md5_response{std::move(token), "rspauth=" + right.of_server};
}

std::string nonce_of(std::string_view secret, std::uint64_t number) {
  return bytes_to_hex(digest(std::string(secret) + ":" + std::to_string(number), EVP_sha256()));
}

}  // namespace troupe::tree
