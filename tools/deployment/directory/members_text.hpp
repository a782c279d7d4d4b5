#pragma once
/// The text of the file `members` in the directory of `troupe init`. Nothing here does I/O.

#include <filesystem>
#include <string>
#include <vector>

#include "tools/deployment/directory/init_plan.hpp"

namespace troupe::tools::deployment {

/// Throws usage_error, which names the file and the line.
std::vector<machine> listed_machines(const std::string& text, const std::filesystem::path& file);

/// The line for this machine, without a newline. It needs `id`, `host` and `member`.
std::string member_line(const machine&);

/// Appends the name to the line of this id, before a comment.
std::string with_further_name(const std::string& text, int id, const std::string& name);

/// The machines keep the text of their last deployment, which release 0.11 may have made. That release took any unknown word for a name,
/// and the last of two values. Returns a text that means the same today.
std::string recorded_members(const std::string& text);

}  // namespace troupe::tools::deployment
