#pragma once

namespace troupe::tools {

/// Why an operator's request was answered with NOAUTH.
inline constexpr auto only_for_superusers =
    "only a superuser may do this: use --auth=super:PASSWORD, or --config-file=FILE of a node whose "
    "peer-secret you can read, or --tls-certificate with the certificate of x509-super-user";

}  // namespace troupe::tools
