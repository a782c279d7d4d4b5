/// Deletes subtrees: by transactions of a thousand znodes, the lowest first, so that a parent never misses its children.

#include "tools/shell/command.hpp"
#include "tools/shell/json_forms.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

/// Throws the refusal of what stops it.
void delete_paths(znodes& nodes, const std::vector<std::string>& parents_first, std::size_t at_once) {
  constexpr std::size_t most_bytes = 512 << 10;  // a request must stay below a megabyte
  std::vector<std::string> batch;
  std::size_t bytes = 0;
  for (auto path = parents_first.rbegin(); path != parents_first.rend(); ++path) {
    batch.push_back(*path);
    bytes += path->size() + 17;
    if (batch.size() < at_once && bytes < most_bytes && std::next(path) != parents_first.rend()) continue;
    if (const auto refused = nodes.remove_all(batch)) throw *refused;
    batch.clear();
    bytes = 0;
  }
}

void delete_subtree(shell& in, const std::string& path, std::size_t at_once) {
  check_path(path);
  if (path == "/") throw command_error("the root cannot be deleted", "Delete its children instead; ls / lists them");
  const auto paths = in.nodes().subtree_paths(path);
  try {
    delete_paths(in.nodes(), paths, at_once);
  } catch (const refusal& e) {
    in.warn("Failed to delete some node(s) in the subtree!");
    throw;
  }
  in.report({{"deleted", path}, {"znodes", paths.size()}});
}

}  // namespace

void delete_all(shell& in, const arguments& given) {
  delete_subtree(in, given[0], static_cast<std::size_t>(given.number("b", 1'000, 1, 10'000)));
}

void rmr(shell& in, const arguments& given) {
  in.warn("The command 'rmr' has been deprecated. Please use 'deleteall' instead.");
  delete_subtree(in, given[0], 1'000);
}

void rm(shell& in, const arguments& given) {
  for (const auto& path : given.all()) {
    if (!given.has("r")) {
      in.nodes().remove(path);
      in.report({{"deleted", path}});
      continue;
    }
    if (!given.has("f")) {
      const auto below = in.nodes().subtree_paths(path).size() - 1;
      const auto what = path + (below == 0 ? "" : " and " + std::to_string(below) + " znodes below it");
      if (!in.options().terminal)
        throw command_error("rm -r needs confirmation, but the input is not a terminal: " + what,
                            "-f deletes without confirmation");
      if (!in.confirm("Delete " + what + "?")) throw command_error(path + " stays");
    }
    delete_subtree(in, path, 1'000);
  }
}

}  // namespace troupe::tools::cli
