#pragma once
/// Where somebody listens.

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe {

struct endpoint {
  std::string host;  ///< a name or an address; IPv6 without its brackets
  std::uint16_t port = 0;

  /// "host:port", "[host]:port" for IPv6
  std::string text() const {
    return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + std::to_string(port);
  }
  bool operator==(const endpoint&) const = default;
};

/// "host:port" or "[ipv6]:port", port 1 to 65535.
inline std::optional<endpoint> parse_endpoint(const std::string& text) {
  const auto colon = text.rfind(':');
  if (colon == std::string::npos || colon == 0) return std::nullopt;
  endpoint result;
  result.host = text.substr(0, colon);
  if (result.host.front() == '[' && result.host.back() == ']' && result.host.size() > 2) {
    result.host = result.host.substr(1, result.host.size() - 2);
  } else if (result.host.find_first_of(":[] \t") != std::string::npos) {
    return std::nullopt;
  }
  const char* first = text.data() + colon + 1;
  const char* last = text.data() + text.size();
  const auto [end, failed] = std::from_chars(first, last, result.port);
  if (failed != std::errc{} || end != last || result.port == 0) return std::nullopt;
  return result;
}

}  // namespace troupe
