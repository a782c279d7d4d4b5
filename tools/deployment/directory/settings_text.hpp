#pragma once
/// Combines the texts of configuration files entry by entry, so that the operator's spelling and comments survive. Nothing here does I/O.

#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace troupe::tools::deployment {

struct settings_entry {
  std::string key;       ///< GROUP.KEY
  std::string comments;  ///< the comment lines directly above the entry
  std::string text;      ///< the lines of the entry, with a final newline
  int line = 0;          ///< where `text` begins, from 1
};

/// Throws usage_error, which names the file and the line, unless the text has the syntax of a configuration and sets each key once.
void check_syntax(const std::string& text, const std::filesystem::path& file);

/// In the order of the text, which must have passed `check_syntax`. A key before the first header counts as one of the group `troupe`.
std::vector<settings_entry> settings_in(const std::string& text);

/// A file with these entries. The group `troupe` comes last, so that an appended line belongs to it.
std::string settings_text(const std::vector<settings_entry>&);

/// `keys`: GROUP.KEY.
std::string without_keys(const std::string& text, const std::set<std::string>& keys);

/// Appends the entries, each under a header of its group.
std::string with_entries(std::string text, const std::vector<settings_entry>&);

/// `base` with the entries of `own` in the place of those with the same keys.
std::string overridden(const std::string& base, const std::string& own);

}  // namespace troupe::tools::deployment
