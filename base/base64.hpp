#pragma once
/// Base64 (RFC 4648), by OpenSSL.

#include <optional>
#include <string>
#include <string_view>

namespace troupe {

std::string to_base64(std::string_view bytes);
/// With '-' and '_' in place of '+' and '/', and without padding, so that the text can be part of a path.
std::string to_base64url(std::string_view bytes);
/// Ignores white space around the text. Returns nothing if the rest is not padded base64.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace troupe
