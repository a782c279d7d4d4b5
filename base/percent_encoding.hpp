#pragma once
/// The encoding of the parts of a URL (RFC 3986).

#include <string>
#include <string_view>

namespace troupe {

/// Only letters, digits, "-._~" and the characters in `kept` stay. The hexadecimal digits are capitals, as S3's signature requires.
std::string percent_encoded(std::string_view text, std::string_view kept = {});

}  // namespace troupe
