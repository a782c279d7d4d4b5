/// cp: a znode, or a subtree, with data and ACLs.

#include "client/zkclient/permissions.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/json_forms.hpp"
#include "tools/shell/path_batch.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

/// `paths` are in the subtree of `from`, parents first.
void copy_znodes(znodes& nodes, const std::vector<std::string>& paths, const std::string& from, const std::string& to) {
  auto found = nodes.get_all(paths);
  auto acls = nodes.acl_all(paths);
  std::vector<creation> copies;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    for (const auto error : {found[i].first, acls[i].first})
      if (error != zk::err::ok) throw refusal(error, paths[i]);
    if (zkclient::has_masked_digest(acls[i].second))
      throw command_error("Insufficient permission : " + paths[i] + ": its complete ACL cannot be read",
                          "Use addauth with an identity that has the ADMIN permission");
    auto& created = copies.emplace_back();
    created.path = to + paths[i].substr(from.size());
    if (!found[i].second.null) created.data = std::move(found[i].second.data);
    created.acl = std::move(acls[i].second);
  }
  nodes.create_each(std::move(copies));
}

}  // namespace

void copy(shell& in, const arguments& given) {
  const auto& from = given[0];
  const auto& to = given[1];
  check_path(from);
  check_path(to);
  if (to == from || to.starts_with(from == "/" ? from : from + "/"))
    throw command_error("cannot copy " + from + " into itself: " + to);
  const auto here = in.nodes().list(from);
  if (!given.has("r") && !here.names.empty())
    throw command_error(from + " has " + std::to_string(here.names.size()) + " children", "cp -r copies them, too");
  std::vector<std::pair<std::string, std::size_t>> sources;  // with the sizes of their data
  std::size_t ephemerals = 0;
  in.nodes().visit(from, [&](const walked_znode& at) {
    if (at.error != zk::err::ok) throw refusal(at.error, at.line.path);
    if (at.stat.ephemeral_owner != 0 && at.level > 0) {
      ++ephemerals;
    } else {
      sources.emplace_back(at.line.path, static_cast<std::size_t>(at.stat.data_length));
    }
  });
  path_batch copies([&](const std::vector<std::string>& paths) { copy_znodes(in.nodes(), paths, from, to); });
  for (const auto& [path, data_bytes] : sources) {
    copies.add(path, data_bytes);
    // If the target exists already, nothing may be copied into it.
    if (path == from) copies.flush();
  }
  copies.flush();
  if (ephemerals > 0)
    in.advise(std::to_string(ephemerals) + " ephemeral znodes were left out: they belong to a session");
  in.json() ? in.say_json({{"created", to}, {"znodes", sources.size()}}) : in.warn("Created " + to);
}

}  // namespace troupe::tools::cli
