#include "cluster/doors/demands.hpp"

#include <algorithm>

#include "base/text.hpp"

namespace troupe::doors {

std::vector<std::string> dropped_demands(const demands& strict, const demands& other) {
  const auto& schemes = strict.login_schemes;
  const auto is_accepted = [&](const std::string& scheme) { return std::ranges::contains(schemes, scheme); };
  // A login by any one of the schemes is enough, so a further scheme admits further clients.
  const bool keeps_login = (!other.login_schemes.empty() && std::ranges::all_of(other.login_schemes, is_accepted)) ||
                           (other.certificate && is_accepted("x509"));
  const bool keeps_certificate = other.certificate || other.login_schemes == std::vector<std::string>{"x509"};
  std::vector<std::string> dropped;
  if (!schemes.empty() && !keeps_login) dropped.push_back("a login by " + joined(schemes, " or "));
  if (strict.certificate && !keeps_certificate) dropped.emplace_back("a client certificate");
  if (strict.checks_acls && !other.checks_acls) dropped.emplace_back("the permissions of the ACLs");
  return dropped;
}

}  // namespace troupe::doors
