#pragma once
/// Numbers and bytes as hexadecimal text. Output is lower case; input may be either case.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe {

/// "0x1f", as ZooKeeper prints zxids and session ids. A negative number is printed as its two's complement.
std::string to_hex(std::int64_t number);
/// Without "0x", and padded with zeros to at least `width` digits.
std::string to_hex_digits(std::uint64_t number, std::size_t width = 1);
/// Two digits per byte.
std::string bytes_to_hex(std::string_view bytes);

/// The inverses of the above. They return nothing unless the entire text is well-formed.
std::optional<std::int64_t> parse_hex(std::string_view text);
std::optional<std::uint64_t> parse_hex_digits(std::string_view text);
std::optional<std::string> hex_to_bytes(std::string_view text);

}  // namespace troupe
