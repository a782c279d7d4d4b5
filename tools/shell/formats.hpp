#pragma once
/// How the shell writes what servers answer, in zkCli's forms, and how it reads an ACL.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/zookeeper.hpp"

namespace troupe::tools::cli {

std::string date_text(std::int64_t ms);  ///< "Mon Dec 21 04:12:58 UTC 2026", in the local time zone
std::string stat_text(const zk::stat&);  ///< eleven lines; the last one has no line end
/// "[a, b, c]"
std::string list_text(const std::vector<std::string>&);

/// Two lines for each entry.
std::string acl_text(const zk::acl_list&);
/// "scheme:id:perms,...". Throws command_error, because an ACL without one of its entries could lock its owner out.
zk::acl_list parse_acl(const std::string& text);

/// 16 bytes a line, as hexadecimal numbers and as text, in a frame.
std::string hex_dump(std::string_view);

/// UTF-8 without control characters other than tabs and line ends: it may be written to a terminal.
bool is_text(std::string_view);

std::string event_name(zk::event);  ///< "NodeCreated"

}  // namespace troupe::tools::cli
