/// Looks at what is below a znode: a picture of it, a search in it.

#include <fnmatch.h>

#include "base/hex.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/json_forms.hpp"
#include "tools/shell/path_batch.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

/// What stands behind a name in the picture.
std::string remark(const children& here) {
  if (here.error != zk::err::ok) return "  (may not be read)";
  std::string text;
  if (here.stat.ephemeral_owner != 0) text = "  ephemeral, session " + to_hex(here.stat.ephemeral_owner);
  if (here.stat.data_length > 0)
    text += (text.empty() ? "  " : ", ") + std::to_string(here.stat.data_length) + " bytes";
  return text;
}

struct picture {
  shell& in;
  std::size_t levels, most;

  void draw(const std::string& path, const children& here, const std::string& before, std::size_t level) {
    if (level == levels) return;
    const auto shown = std::min(most, here.names.size());
    std::vector<std::string> paths;
    for (std::size_t i = 0; i < shown; ++i) paths.push_back(child_of(path, here.names[i]));
    const auto found = in.nodes().list_all(paths);
    for (std::size_t i = 0; i < shown; ++i) {
      const bool last = i + 1 == here.names.size();
      in.say(before + (last ? "└── " : "├── ") + here.names[i] + remark(found[i]) +
             (level + 1 == levels && !found[i].names.empty()
                  ? ", " + std::to_string(found[i].names.size()) + " children"
                  : ""));
      draw(paths[i], found[i], before + (last ? "    " : "│   "), level + 1);
    }
    if (shown < here.names.size()) in.say(before + "└── and " + std::to_string(here.names.size() - shown) + " more");
  }
};

std::int32_t permissions_of_anyone(const zk::acl_list& acl) {
  std::int32_t permissions = acl.empty() ? zk::perm::all : 0;
  for (const auto& entry : acl)
    if (entry.who.scheme == "world") permissions |= entry.perms;
  return permissions;
}

/// Recognizes the znodes that give everybody a permission that one of their ancestors withholds.
class open_znode_filter {
 public:
  open_znode_filter(znodes& nodes, std::string top) {
    check_path(top);
    while (top != "/") {
      top = parent_of(top);
      common_.front() &= permissions_of_anyone(nodes.acl(top).first);
    }
  }

  /// Must get every znode of a depth-first walk.
  bool is_open(const walked_znode& at) {
    const auto permissions = permissions_of_anyone(at.line.acl);
    const auto of_ancestors = common_.at(at.level);
    common_.resize(at.level + 1);
    common_.push_back(of_ancestors & permissions);
    // Clients read the ensemble's addresses from /zookeeper/config.
    if (at.line.path == "/zookeeper/config" && permissions == zk::perm::read) return false;
    return (permissions & ~of_ancestors) != 0;
  }

 private:
  std::vector<std::int32_t> common_{zk::perm::all};  ///< by level: the permissions that all ancestors give everybody
};

std::int64_t to_session(const std::string& text) {
  const auto id = parse_hex_digits(text.starts_with("0x") ? text.substr(2) : text);
  if (!id) throw command_error("-owner needs a session, such as 0x100004f2a0b0000, not '" + text + "'");
  return static_cast<std::int64_t>(*id);
}

}  // namespace

void tree(shell& in, const arguments& given) {
  const std::string top = given.count() > 0 ? given[0] : "/";
  const auto levels = static_cast<std::size_t>(given.number("L", 1'000'000, 0));
  const auto most = static_cast<std::size_t>(given.number("n", 100, 0));
  if (in.json()) {
    in.nodes().visit(
        top,
        [&](const walked_znode& at) {
          in.say_json({{"path", at.line.path}, {"stat", to_json(at.stat)}});
        },
        levels);
    return;
  }
  const auto here = in.nodes().list(top);
  in.say(top + remark(here));
  picture{in, levels, most}.draw(top, here, "", 0);
}

void find(shell& in, const arguments& given) {
  const std::string top = given.count() > 0 ? given[0] : "/";
  const auto depth = static_cast<std::size_t>(given.number("depth", 1'000'000, 0));
  const auto larger = given.number("larger", -1, 0);
  const auto owner = given.has("owner") ? to_session(given.value("owner")) : 0;
  const auto fits = [&](const walked_znode& at) {
    const auto& stat = at.stat;
    if (given.has("name") && ::fnmatch(given.value("name").c_str(), name_of(at.line.path).c_str(), 0) != 0)
      return false;
    if ((given.has("ephemeral") && stat.ephemeral_owner == 0) || (owner != 0 && stat.ephemeral_owner != owner))
      return false;
    return stat.data_length > larger;
  };
  const auto tell = [&](const std::string& path) { in.json() ? in.say_json({{"path", path}}) : in.say(path); };

  path_batch candidates([&](const std::vector<std::string>& paths) {
    const auto found = in.nodes().get_all(paths);
    for (std::size_t i = 0; i < paths.size(); ++i)
      if (found[i].second.data.find(given.value("data")) != std::string::npos) tell(paths[i]);
  });
  std::optional<open_znode_filter> filter;
  if (given.has("open")) filter.emplace(in.nodes(), top);
  std::size_t hidden = 0;
  in.nodes().visit(
      top,
      [&](const walked_znode& at) {
        if (at.error != zk::err::ok) {
          ++hidden;
          return;
        }
        if ((filter && !filter->is_open(at)) || !fits(at)) return;
        if (given.has("data")) return candidates.add(at.line.path, static_cast<std::size_t>(at.stat.data_length));
        tell(at.line.path);
      },
      depth, filter.has_value());
  candidates.flush();
  if (hidden == 0) return;
  const auto skipped = std::to_string(hidden) + " znodes may not be read, and were skipped with their descendants";
  // The open znodes are below the protected ones, so an empty list must not pass for a clean tree.
  if (filter) throw command_error(skipped, "The list is incomplete. Repeat the search as a superuser");
  in.advise(skipped);
}

}  // namespace troupe::tools::cli
