#include "cluster/members/server_line.hpp"

#include <vector>

#include "base/text.hpp"

namespace troupe {
namespace {

/// At colons, but for those within the brackets of an IPv6 address.
std::vector<std::string> split_at_colons(const std::string& text) {
  std::vector<std::string> parts{""};
  bool in_brackets = false;
  for (const char c : text) {
    if (c == '[') in_brackets = true;
    if (c == ']') in_brackets = false;
    if (c == ':' && !in_brackets) {
      parts.emplace_back();
    } else {
      parts.back() += c;
    }
  }
  return parts;
}

/// Blanks may stand around the fields. Returns nothing if one is within a field, where it would join two words.
std::optional<std::string> without_blanks(const std::string& text) {
  const auto is_separator = [](char c) { return c == ':' || c == ';' || c == '|'; };
  std::string line;
  bool follows_blank = false;
  bool in_brackets = false;
  for (const char c : text) {
    if (c == ' ' || c == '\t') {
      follows_blank = !line.empty();
      continue;
    }
    if (follows_blank && (in_brackets || (!is_separator(c) && !is_separator(line.back())))) return std::nullopt;
    follows_blank = false;
    if (c == '[' || c == ']') in_brackets = c == '[';
    line += c;
  }
  return line;
}

bool read_client(const std::string& text, std::optional<std::string>& host, std::uint16_t& port) {
  const bool only_port = text.find(':') == std::string::npos;
  const auto client = parse_endpoint(only_port ? "any:" + text : text);
  if (!client) return false;
  port = client->port;
  if (!only_port) host = client->host;
  return true;
}

}  // namespace

std::optional<server_line> parse_server_line(const std::string& text) {
  const auto compact = without_blanks(text);
  if (!compact) return std::nullopt;
  const std::string& line = *compact;
  const auto semicolon = line.find(';');
  const std::string for_peers = line.substr(0, semicolon);
  const auto bar = for_peers.find('|');
  server_line result;
  if (bar != std::string::npos) result.rest = for_peers.substr(bar + 1);

  auto parts = split_at_colons(for_peers.substr(0, bar));
  // Of several addresses the last one has the role.
  if (bar != std::string::npos) {
    const auto last = split_at_colons(for_peers.substr(for_peers.rfind('|') + 1));
    if (last.size() == 4 && parts.size() == 3) parts.push_back(last.back());
  }
  if (parts.size() != 3 && parts.size() != 4) return std::nullopt;
  const auto address = parse_endpoint(parts[0] + ":" + parts[1]);
  const auto election = parse_endpoint(parts[0] + ":" + parts[2]);
  if (!address || !election) return std::nullopt;
  result.address = *address;
  result.election_port = election->port;
  if (parts.size() == 4) {
    const std::string role = lower_case(parts[3]);
    if (role != "observer" && role != "participant") return std::nullopt;
    result.observer = role == "observer";
  }
  if (semicolon == std::string::npos) return result;
  const auto ports = line.substr(semicolon + 1);
  const auto second = ports.find(';');
  const bool has_only_tls = second == 0;
  if (!has_only_tls && !read_client(ports.substr(0, second), result.client_host, result.client_port))
    return std::nullopt;
  if (second != std::string::npos &&
      !read_client(ports.substr(second + 1), result.secure_client_host, result.secure_client_port))
    return std::nullopt;
  return result;
}

}  // namespace troupe
