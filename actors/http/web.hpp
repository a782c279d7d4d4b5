#pragma once
/// The HTTP server of the library, with TLS or without.

#include <httplib.h>

#include <functional>
#include <memory>

namespace troupe::http {

/// `certificate`: asked for each connection, since the files may change; null: no TLS.
using certificate_source = std::function<std::shared_ptr<SSL_CTX>()>;
std::unique_ptr<httplib::Server> make_web(certificate_source certificate);

}  // namespace troupe::http
