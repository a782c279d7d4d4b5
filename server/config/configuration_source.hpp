#pragma once
/// The bytes of a configuration file, and where each key of it stands. CAF's parser keeps no lines, so a small scanner finds them.

#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

struct key_lines {
  std::map<std::string, std::vector<int>> lines;  ///< "group.key" -> lines on which it is set, from 1
  std::map<std::string, std::string> places;      ///< likewise, of keys that another file or the command line has set
  std::string place(const std::string& file, const std::string& key) const;  ///< "file:line", or "file" if unknown
};

struct configuration_bytes {
  std::string text;
  std::string error;  ///< one line that names the file; empty: it was read
};
configuration_bytes read_configuration_file(const std::filesystem::path&);

/// `text` is known to be accepted by CAF's parser.
key_lines find_keys(std::string_view text);

}  // namespace troupe
