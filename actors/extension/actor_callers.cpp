#include "actors/extension/actor_callers.hpp"

#include <algorithm>
#include <format>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "cluster/extension/request_type.hpp"
#include "cluster/tree/path.hpp"

namespace troupe {

namespace {

/// An option that is a list comes as it is written, and a list of strings is written as in JSON.
tree::acl_ref acl_of_callers(const std::string& option) {
  const auto identities =
      option.starts_with('[') ? nlohmann::json::parse(option, nullptr, false) : nlohmann::json::array({option});
  zk::acl_list entries;
  for (const auto& identity : identities) {
    const auto text = identity.is_string() ? identity.get<std::string>() : std::string();
    const auto colon = text.find(':');
    entries.push_back({zk::perm::read, {text.substr(0, colon), colon == text.npos ? "" : text.substr(colon + 1)}});
  }
  auto valid = tree::fix_acl(entries, {});
  if (!valid) {
    throw std::runtime_error(
        R"(callers must be an identity of an ACL, such as "x509:CN=app" or "world:anyone", or a list of them, not )" +
        option);
  }
  return std::make_shared<const tree::indexed_acl>(std::move(*valid));
}

}  // namespace

bool is_exempt_from_acls(const tree::credentials& who) { return std::ranges::contains(who, "super", &zk::id::scheme); }

actor_callers::actor_callers(const std::map<std::string, std::string>& options) {
  if (const auto named = options.find("callers"); named != options.end()) named_ = acl_of_callers(named->second);
  const auto root = options.find("callers-chroot");
  if (root == options.end() || root->second == "/") return;
  if (!tree::valid_path(root->second))
    throw std::runtime_error("callers-chroot must be the path of a znode, such as /app, not " + root->second);
  chroot_ = root->second;
}

void actor_callers::require_caller(const std::string& actor, const tree::credentials& who) const {
  if (are_named() ? tree::allowed(named_, zk::perm::read, who) : is_exempt_from_acls(who)) return;
  throw extension::request_failed(
      zk::err::no_auth, std::format("actor '{}' answers only superusers, and the identities in its option `callers`; "
                                    "add this client's identity to that option in `actors`",
                                    actor));
}

void actor_callers::require_chroot(const std::string& actor, std::string_view of_client) const {
  if (of_client == chroot_) return;
  const auto remedy =
      of_client.empty()
          ? std::format("use that chroot, or ask '{}{}'", actor, chroot_)
          : std::format(R"(ask a view with callers-chroot = "{}", or set the client option chroot_in_calls = false)",
                        of_client);
  throw extension::request_failed(
      zk::err::bad_arguments,
      std::format("view '{}' answers clients with the chroot {}, but this client has {}; {}", actor,
                  chroot_.empty() ? "/" : chroot_, of_client.empty() ? "none" : of_client, remedy));
}

}  // namespace troupe
