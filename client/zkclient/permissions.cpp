#include "client/zkclient/permissions.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <format>
#include <utility>

#include "base/text.hpp"
#include "client/zkclient/requests.hpp"
#include "cluster/tree/acl.hpp"
#include "schema/parent_acl.hpp"

namespace troupe::zkclient {

namespace {

constexpr std::array<std::pair<std::int32_t, const char*>, 5> permission_names{{{zk::perm::create, "CREATE"},
                                                                                {zk::perm::del, "DELETE"},
                                                                                {zk::perm::read, "READ"},
                                                                                {zk::perm::write, "WRITE"},
                                                                                {zk::perm::admin, "ADMIN"}}};

constexpr std::array<std::string_view, 6> built_in_schemes{"world", "auth", "digest", "ip", "sasl", "x509"};

zk::id masked_digest(const std::string& name) { return {"digest", name.substr(0, name.find(':')) + ":x"}; }

bool is_masked_digest(const zk::id& who) { return who.scheme == "digest" && who.name.ends_with(":x"); }

bool is_login(const zk::id& who) { return who.scheme != "ip" && who.scheme != "super"; }

std::vector<std::string> hash_algorithms() {
  std::vector<std::string> names;
  const auto add = [](EVP_MD* hash, void* list) {
    const char* name = EVP_MD_get0_name(hash);
    const bool has_fixed_size = (EVP_MD_get_flags(hash) & EVP_MD_FLAG_XOF) == 0;
    if (has_fixed_size && EVP_get_digestbyname(name) != nullptr)
      static_cast<std::vector<std::string>*>(list)->emplace_back(name);
  };
  EVP_MD_do_all_provided(nullptr, add, &names);
  return names;
}

}  // namespace

zk::acl_list with_masked_digests(zk::acl_list acl) {
  for (auto& entry : acl)
    if (entry.who.scheme == "digest") entry.who = masked_digest(entry.who.name);
  return acl;
}

bool has_masked_digest(const zk::acl_list& acl) {
  return std::any_of(acl.begin(), acl.end(), [](const auto& entry) { return is_masked_digest(entry.who); });
}

zk::acl_list acl_for_child(zk::acl_list parent_acl) {
  if (has_masked_digest(parent_acl)) return parent_acl_request();
  return parent_acl;
}

session_permissions::session_permissions(client& session) : client_(session) {
  for (const auto& identity : session.initial_identities()) {
    if (identity.scheme != "digest") continue;
    // The protocol does not report which algorithm the server uses.
    for (const auto& algorithm : hash_algorithms())
      identities_.push_back(tree::digest_id(identity.credentials, algorithm));
    identities_.push_back(masked_digest(identity.credentials));
  }
}

std::int32_t session_permissions::missing(const zk::acl_list& acl, std::int32_t needed) {
  if (acl.empty() || (needed & ~granted(acl)) == 0) return 0;
  if (!std::exchange(has_fetched_identities_, true)) fetch_identities();
  const auto denied = needed & ~granted(acl);
  if (denied == 0) return 0;
  if (!skips_acls_) skips_acls_ = server_skips_acls();
  return *skips_acls_ ? 0 : denied;
}

void session_permissions::require(const std::string& path, const zk::acl_list& acl, std::int32_t needed) {
  const auto denied = missing(acl, needed);
  if (denied == 0) return;
  for (const auto& entry : acl)
    if (!std::ranges::contains(built_in_schemes, entry.who.scheme))
      throw std::runtime_error(
          std::format("{}: its ACL has the scheme '{}', which gives you no permission, so nothing was changed. The "
                      "built-in schemes are {}",
                      path, entry.who.scheme, joined(built_in_schemes, ", ")));
  std::string names;
  for (const auto& [bit, name] : permission_names)
    if ((denied & bit) != 0) append_item(names, " and ", name);
  throw std::runtime_error(path + ": its ACL does not give you " + names +
                           " permission, so nothing was changed. Log in as a user who has that permission, or as a "
                           "superuser (--auth, --jaas or --tls-certificate)");
}

void session_permissions::require(const std::string& path, std::int32_t needed) {
  if (const auto acl = read_acl(path)) require(path, *acl, needed);
}

std::int32_t session_permissions::granted(zk::acl_list acl) const {
  const auto login = std::find_if(identities_.begin(), identities_.end(), is_login);
  for (auto& entry : acl) {
    // If this entry were ours, the server would not have masked it.
    if (is_masked_digest(entry.who) && (entry.perms & zk::perm::admin) != 0) entry.perms = 0;
    if (entry.who.scheme == "auth" && login != identities_.end()) entry.who = *login;
  }
  const auto indexed = std::make_shared<const tree::indexed_acl>(std::move(acl));
  std::int32_t bits = 0;
  for (const auto& permission : permission_names)
    if (tree::allowed(indexed, permission.first, identities_)) bits |= permission.first;
  return bits;
}

std::optional<zk::acl_list> session_permissions::read_acl(const std::string& path) {
  const auto reply = call(client_, requests::get_acl(path));
  if (reply.error == zk::err::no_auth || reply.error == zk::err::no_node) return std::nullopt;
  if (reply.error != zk::err::ok) throw std::runtime_error(path + ": its ACL cannot be read: " + text_of(reply.error));
  return reply.value.acl;
}

void session_permissions::fetch_identities() {
  const auto reply = call(client_, requests::who_am_i());
  if (reply.error != zk::err::ok)
    throw std::runtime_error("cannot check permissions, because the server refuses whoAmI: " + text_of(reply.error));
  for (const auto& identity : reply.value)
    if (identity.scheme != "digest") identities_.push_back(identity);
}

/// No request reports skipACL. A server checks the permission before the version, so a setACL with an impossible version
/// on a read-only znode reveals the setting, and changes nothing.
bool session_permissions::server_skips_acls() {
  const std::string read_only_path = "/zookeeper/config";
  constexpr std::int32_t impossible_version = -2;
  const auto acl = read_acl(read_only_path);
  if (!acl || (granted(*acl) & zk::perm::admin) != 0) return false;
  return call(client_, requests::set_acl(read_only_path, *acl, impossible_version)).error == zk::err::bad_version;
}

}  // namespace troupe::zkclient
