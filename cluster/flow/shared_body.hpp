#pragma once
/// A large reply or event travels as a header for each connection, and one immutable body for all. The length in the header
/// includes the body.

#include <cstddef>
#include <memory>
#include <string>

namespace troupe::flow {

using shared_body = std::shared_ptr<const std::string>;

inline constexpr std::size_t header_bytes = 20;  ///< length, xid, zxid and error

}  // namespace troupe::flow
