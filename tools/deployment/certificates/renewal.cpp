#include "tools/deployment/certificates/renewal.hpp"

namespace troupe::tools::deployment {

renewal_need need_of_renewal(const certificate_state& certificate, std::int64_t now_s) {
  constexpr std::int64_t day_s = 24 * 3600;
  if (!certificate.exists) return {"does not exist yet", true};
  if (certificate.is_revoked) return {"is revoked", true};
  if (certificate.lacks_name) return {"lacks a name of the file `members`", true};
  const auto left_s = certificate.expiry_s - now_s;
  if (left_s <= 0) return {"has expired", true};
  if (!certificate.is_of_signing_ca) return {"is of another CA"};
  if (certificate.has_further_name) return {"has a name that the file `members` no longer lists"};
  if (left_s > (certificate.expiry_s - certificate.start_s) / 5) return {};
  const auto days = left_s / day_s + 1;
  return {"expires within " + std::to_string(days) + (days == 1 ? " day" : " days")};
}

}  // namespace troupe::tools::deployment
