#pragma once
/// The format of ZooKeeper's configuration files, java.util.Properties: lines of `key=value`, `key: value` or `key value`; '#' and '!'
/// begin a comment, but only at the start of a line; a backslash at the end joins the next line.

#include <string>
#include <string_view>
#include <vector>

namespace troupe {

struct java_property {
  std::string key;
  std::string value;  ///< without the blanks around it, as ZooKeeper reads it
  int line = 0;       ///< on which it begins, from 1
};

/// `text` as plain_text() makes it. In the order of the file; a key may come again, and the last one holds.
std::vector<java_property> java_properties(std::string_view text);

}  // namespace troupe
