#include "tools/deployment/machine/transition.hpp"

#include <algorithm>

namespace troupe::tools::deployment {

namespace {

void keep_former_secret(const shared_access& installed, transition& result) {
  auto& access = result.access;
  if (installed.secret.empty() || access.secret.empty()) return;
  const bool is_replaced = installed.secret != access.secret;
  if (installed.derives_secret || access.derives_secret || !access.alternative.empty()) {
    if (is_replaced)
      result.manual_steps =
          "Deploy three times: with the new secret as `peer-secret-alternative`, then with the two secrets exchanged, "
          "and then without the old secret";
    return;
  }
  access.alternative = is_replaced ? installed.secret : installed.alternative;
  if (is_replaced && !installed.alternative.empty() && installed.alternative != access.secret)
    result.manual_steps =
        "An earlier rotation is not finished. Put this machine's peer secret back into the directory, and deploy. Then "
        "replace the secret again";
}

/// The nodes that have not restarted yet require the secret.
void keep_removed_secret(const shared_access& installed, transition& result) {
  result.access.secret = installed.secret;
  result.access.derives_secret = installed.derives_secret;
  result.access.requires_secret = false;
  result.access.waives_secret = false;
}

void keep_former_backup_key(const shared_access& installed, transition& result) {
  auto& keys = result.access.backup_keys;
  if (installed.backup_keys.empty() || keys.empty()) return;
  result.lacks_backup_key = std::ranges::count(installed.backup_keys, keys.front()) == 0;
  std::stable_partition(keys.begin(), keys.end(),
                        [&](const std::string& key) { return key == installed.backup_keys.front(); });
}

}  // namespace

transition plan_transition(const shared_access& installed, const shared_access& wanted) {
  transition result{wanted};
  result.access.requires_secret = wanted.requires_secret && installed.requires_secret;
  result.access.requires_tls = wanted.requires_tls && installed.requires_tls;
  keep_former_secret(installed, result);
  keep_former_backup_key(installed, result);
  // Deleting `peer-secret` by mistake must not open the peer port, so the new files have to waive the secret.
  result.drops_secret = installed.requires_secret && wanted.secret.empty() && !wanted.waives_secret;
  if (!result.drops_secret && !installed.secret.empty() && wanted.secret.empty())
    keep_removed_secret(installed, result);
  if (installed.requires_tls && !wanted.has_tls)
    result.manual_steps =
        "To turn TLS off, first deploy `peer-tls-required = false`, and then remove the other `peer-tls` keys";
  return result;
}

}  // namespace troupe::tools::deployment
