#include "cluster/tree/acl.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <set>
#include <stdexcept>
#include <tuple>

#include "base/base64.hpp"
#include "cluster/tree/ip_prefix.hpp"

namespace troupe::tree {

namespace {

// In canonical form: of the number of entries, and of an entry for this identity.
constexpr std::size_t size_of_count = 4;
std::size_t size_of(const zk::id& i) { return 12 + i.scheme.size() + i.name.size(); }

bool world(const zk::id& i) { return i.scheme == "world" && i.name == "anyone"; }

/// Java's `id.split(":").length == 2`, which drops empty parts at the end.
bool valid_digest(std::string_view name) {
  while (!name.empty() && name.back() == ':') name.remove_suffix(1);
  return std::count(name.begin(), name.end(), ':') == 1;
}

/// "CN=app,O=x", types with their values, as Java's X500Principal takes it.
bool valid_distinguished_name(std::string_view name) {
  std::size_t of_type = 0;  // letters, until its value begins
  bool in_value = false;
  bool in_quotes = false;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const char c = name[i];
    if (c == '\\' && ++i == name.size()) return false;
    if (c == '"') in_quotes = !in_quotes;
    if (c == '\\' || c == '"' || in_quotes) continue;
    if (c == ',' || c == ';' || c == '+') {
      if (!in_value) return false;
      in_value = false;
      of_type = 0;
    } else if (c == '=' && !in_value) {
      if (of_type == 0) return false;
      in_value = true;
    } else if (!in_value && c != ' ') {
      ++of_type;
    }
  }
  return in_value && !in_quotes;
}

/// A name with a realm must be a Kerberos principal: "user@REALM" or "service/host@REALM".
bool valid_principal(std::string_view name) {
  const auto at = name.find('@');
  if (at == name.npos) return !name.empty();
  const auto before_realm = name.substr(0, at);
  return name.find_first_of("@/", at + 1) == name.npos &&
         std::count(before_realm.begin(), before_realm.end(), '/') <= 1;
}

bool valid_entry(const zk::id& i) {
  if (world(i)) return true;
  if (i.scheme == "digest") return valid_digest(i.name);
  if (i.scheme == "sasl") return valid_principal(i.name);
  if (i.scheme == "x509") return valid_distinguished_name(i.name);
  if (i.scheme == "ip") return parse_ip_prefix(i.name).has_value();
  return false;
}

/// What `auth` stands for: "ip" is known of everybody, and "super" cannot stand in an ACL.
bool authenticated(const zk::id& i) { return i.scheme != "ip" && i.scheme != "super" && i.scheme != "world"; }

}  // namespace

bool allowed(const acl_ref& list, std::int32_t wanted, std::span<const zk::id> who) {
  static const zk::id everybody{"world", "anyone"};
  if (!list || list->empty() || (list->index.permissions_of(everybody) & wanted) != 0) return true;
  return std::any_of(who.begin(), who.end(), [&](const zk::id& i) {
    return i.scheme == "super" || (list->index.permissions_of(i) & wanted) != 0;
  });
}

std::optional<zk::acl_list> fix_acl(const zk::acl_list& list, std::span<const zk::id> who, std::size_t max_bytes) {
  zk::acl_list out;
  auto bytes = size_of_count;
  auto add = [&](std::int32_t perms, const zk::id& i) { bytes += size_of(i), out.push_back({perms, i}); };
  // A set and not a search: a frame holds some 80,000 entries.
  std::set<std::tuple<std::string_view, std::string_view, std::int32_t>> seen;
  for (auto& entry : list) {
    if (bytes > max_bytes) break;
    if (!seen.emplace(entry.who.scheme, entry.who.name, entry.perms).second) continue;
    if (entry.who.scheme == "auth") {
      if (std::none_of(who.begin(), who.end(), authenticated)) return {};
      for (auto& i : who)
        if (authenticated(i)) add(entry.perms, i);
    } else if (valid_entry(entry.who)) {
      add(entry.perms, entry.who);
    } else {
      return {};
    }
  }
  if (out.empty()) return {};
  return out;
}

zk::id digest_id(std::string_view user_password) { return digest_id(user_password, "sha1"); }

zk::id digest_id(std::string_view user_password, const std::string& algorithm) {
  unsigned char hash[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  const auto* type = EVP_get_digestbyname(algorithm.c_str());
  if (type == nullptr || EVP_Digest(user_password.data(), user_password.size(), hash, &size, type, nullptr) != 1)
    throw std::logic_error("OpenSSL has no hash " + algorithm);
  auto name = std::string(user_password.substr(0, user_password.find(':')));
  name += ':';
  name += to_base64({reinterpret_cast<const char*>(hash), size});
  return {"digest", std::move(name)};
}

std::string canonical(const zk::acl_list& list) {
  std::string out;
  if (list.size() == 1 && list[0].perms == zk::perm::all && world(list[0].who)) return out;
  jute::writer w(out);
  zk::write(w, list);
  return out;
}

std::size_t canonical_size(const acl_ref& list) {
  if (!list) return 0;
  auto n = size_of_count;
  for (auto& entry : *list) n += size_of(entry.who);
  return n;
}

}  // namespace troupe::tree
