#pragma once
/// The HTTP server of the library, with TLS or without.

#include <httplib.h>

#include <functional>
#include <memory>
#include <string>

#include "actors/io/descriptor.hpp"

namespace troupe::http {

/// `certificate`: asked for each connection, since the files may change; null: no TLS.
using certificate_source = std::function<std::shared_ptr<SSL_CTX>()>;
/// `socket` listens already: the library's own would be at one address of a name, and of one family.
std::unique_ptr<httplib::Server> make_web(certificate_source certificate, io::descriptor socket);

/// The subject of the certificate that the caller has shown, if one of the node's authorities vouches for it; else empty.
std::string certificate_of(const httplib::Request&);

}  // namespace troupe::http
