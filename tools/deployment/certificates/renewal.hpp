#pragma once
/// Decides which certificates `troupe deploy` renews.

#include <cstdint>
#include <string>

namespace troupe::tools::deployment {

struct certificate_state {
  bool exists = false;
  bool is_revoked = false;
  bool is_of_signing_ca = true;
  bool lacks_name = false;
  bool has_further_name = false;
  std::int64_t start_s = 0;  ///< since 1970, as is `expiry_s`
  std::int64_t expiry_s = 0;
};

struct renewal_need {
  std::string reason{};    ///< can follow the name of the file; empty if the certificate stays
  bool is_urgent = false;  ///< the certificate cannot serve as it is
};

/// A certificate is renewed in the last fifth of its lifetime, so no later than the nodes begin to warn of its expiry.
renewal_need need_of_renewal(const certificate_state&, std::int64_t now_s);

}  // namespace troupe::tools::deployment
