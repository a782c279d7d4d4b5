#include "tools/shell/subtree.hpp"

#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

/// So many siblings are asked for at once: it bounds what is kept of a directory of a million.
constexpr std::size_t siblings_at_once = 1'000;

void visit_from(znodes& nodes, const std::string& path, const children& here, std::size_t level,
                const std::function<bool(const visited&)>& on) {
  if (!on({path, here, level})) return;
  for (std::size_t begin = 0; begin < here.names.size(); begin += siblings_at_once) {
    std::vector<std::string> paths;
    for (std::size_t i = begin; i < std::min(begin + siblings_at_once, here.names.size()); ++i)
      paths.push_back(child_of(path, here.names[i]));
    const auto found = nodes.list_all(paths);
    for (std::size_t i = 0; i < paths.size(); ++i)
      if (found[i].error != zk::err::no_node) visit_from(nodes, paths[i], found[i], level + 1, on);
  }
}

}  // namespace

void visit(znodes& nodes, const std::string& top, const std::function<bool(const visited&)>& on) {
  visit_from(nodes, top, nodes.list(top), 0, on);
}

std::vector<std::string> paths_of(znodes& nodes, const std::string& top) {
  std::vector<std::string> paths;
  visit(nodes, top, [&](const visited& at) {
    if (at.here.error != zk::err::ok) throw refusal(at.here.error, at.path);
    paths.push_back(at.path);
    return true;
  });
  return paths;
}

}  // namespace troupe::tools::cli
