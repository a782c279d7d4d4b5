#include "tools/shell/paths.hpp"

#include "cluster/tree/path.hpp"
#include "tools/shell/arguments.hpp"

namespace troupe::tools::cli {

void check_path(const std::string& path, bool sequential) {
  if (path.empty()) throw command_error("Path length must be > 0");
  if (path[0] != '/') throw command_error("Path must start with / character", "You may have meant /" + path);
  if (sequential) return check_path(path + "1");
  if (path.size() == 1) return;
  if (path.back() == '/')
    throw command_error("Path must not end with / character",
                        "A name may be missing after the slash, as with an empty variable. If you mean " +
                            path.substr(0, path.size() - 1) + " itself, remove the slash");
  const auto refuse = [&](const std::string& reason, std::size_t at) {
    throw command_error("Invalid path string \"" + path + "\" caused by " + reason + " @" + std::to_string(at));
  };
  for (std::size_t begin = 1; begin <= path.size();) {
    const auto end = std::min(path.find('/', begin), path.size());
    const auto name = path.substr(begin, end - begin);
    if (name.empty()) refuse("empty node name specified", begin);
    if (name == "." || name == "..") refuse("relative paths not allowed", end - 1);
    for (std::size_t i = 0; i < name.size(); ++i) {
      const auto byte = static_cast<unsigned char>(name[i]);
      if (byte < 0x20 || byte == 0x7f) refuse("invalid character", begin + i);
    }
    begin = end + 1;
  }
}

std::string parent_of(const std::string& path) {
  const auto parent = tree::parent_of(path);
  return parent.empty() ? "/" : std::string(parent);
}

std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string child_of(const std::string& path, const std::string& name) {
  return path == "/" ? path + name : path + "/" + name;
}

}  // namespace troupe::tools::cli
