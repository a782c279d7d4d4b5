/// The commands that delete subtrees.

#include "tools/shell/command.hpp"
#include "tools/shell/json_forms.hpp"
#include "tools/shell/paths.hpp"
#include "tools/shell/subtree_deletion.hpp"

namespace troupe::tools::cli {

namespace {

std::size_t count_znodes(znodes& nodes, const std::string& top) {
  try {
    return static_cast<std::size_t>(nodes.count_below(top)) + 1;
  } catch (const refusal& e) {
    if (e.code != zk::err::unimplemented) throw;
    return nodes.subtree_paths(top).size();  // ZooKeeper before 3.6
  }
}

void delete_subtree(shell& in, const std::string& path, std::size_t at_once) {
  check_path(path);
  if (path == "/") throw command_error("the root cannot be deleted", "Delete its children instead; ls / lists them");
  persistence::progress bar;
  std::size_t total = 0;
  subtree_deletion deletion(in.nodes(), at_once, [&](std::size_t deleted) {
    if (!in.options().show_progress) return;
    if (!bar) {
      total = deleted + count_znodes(in.nodes(), path);
      bar = in.options().show_progress("deleting");
    }
    bar(deleted, total);
  });
  try {
    const auto deleted = deletion.run(path);
    bar = nullptr;
    in.report({{"deleted", path}, {"znodes", deleted}});
  } catch (const refusal&) {
    bar = nullptr;
    if (deletion.has_sent_deletes()) in.warn("Failed to delete some node(s) in the subtree!");
    throw;
  }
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
  for (const auto& path : given.all()) check_path(path);
  for (const auto& path : given.all()) {
    if (!given.has("r")) {
      in.nodes().remove(path);
      in.report({{"deleted", path}});
      continue;
    }
    if (!given.has("f")) {
      const auto below = count_znodes(in.nodes(), path) - 1;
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
