/// What changes one znode.

#include "base/base64.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/files.hpp"
#include "tools/shell/json_forms.hpp"
#include "tools/shell/path_batch.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

/// Returns the new znodes.
std::vector<std::string> create_parents(znodes& nodes, const std::string& path, const zk::acl_list& named) {
  const auto parent = parent_of(path);
  if (parent == "/" || nodes.exists(parent)) return {};
  auto created = create_parents(nodes, parent, named);
  try {
    created.push_back(nodes.create({.path = parent, .data = "", .acl = nodes.inherited_acl(parent, named)}));
  } catch (const refusal& e) {
    if (e.code != zk::err::node_exists) throw;  // somebody else was faster
  }
  return created;
}

/// The parent's ACL decides who may delete a znode, so new parents get the named ACL too. They get it last, because it may not allow the
/// creates.
std::string create_with_parents(shell& in, creation wanted) {
  const auto parents = create_parents(in.nodes(), wanted.path, wanted.acl);
  if (wanted.acl.empty()) {
    wanted.acl = in.nodes().inherited_acl(wanted.path);
    return in.nodes().create(wanted);
  }
  auto path = in.nodes().create(wanted);
  for (const auto& parent : parents) {
    try {
      in.nodes().set_acl(parent, wanted.acl);
    } catch (const refusal& e) {
      if (e.code != zk::err::no_auth) throw;
      in.warn(parent + " keeps the ACL of its parent, which does not give you ADMIN permission");
    }
  }
  return path;
}

/// Those that cannot be combined, in zkCli's words.
void check_kind(const arguments& given) {
  if (given.has("c") && (given.has("e") || given.has("s")))
    throw command_error("-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.");
  if (given.has("t") && given.has("e")) throw command_error("TTLs cannot be used with Ephemeral znodes");
  if (given.has("t") && given.has("c")) throw command_error("TTLs cannot be used with Container znodes");
}

}  // namespace

void create(shell& in, const arguments& given) {
  check_kind(given);
  creation wanted;
  wanted.path = given[0];
  wanted.ephemeral = given.has("e");
  wanted.sequential = given.has("s");
  wanted.container = given.has("c");
  constexpr std::int64_t longest_ttl_ms = 0xff'ffff'ffff;  // ZooKeeper keeps it in 40 bits
  if (given.has("t")) wanted.ttl_ms = given.number("t", 0, 1, longest_ttl_ms);
  const std::size_t acl_at = given.has("f") ? 1 : 2;
  given.require_at_most(acl_at + 1);
  if (given.has("f")) {
    wanted.data = read_file(given.value("f"));
  } else if (given.count() > 1) {
    wanted.data = given[1];
  }
  if (given.count() > acl_at) wanted.acl = parse_acl(given[acl_at]);
  check_path(wanted.path, wanted.sequential);
  const auto path = given.has("p") ? create_with_parents(in, wanted) : in.nodes().create(wanted);
  in.json() ? in.say_json({{"created", path}}) : in.warn("Created " + path);
}

void set(shell& in, const arguments& given) {
  const std::size_t version_at = given.has("f") ? 1 : 2;
  if (given.count() < version_at) throw command_error("set " + std::string(find_command("set")->usage));
  given.require_at_most(version_at + (given.has("v") ? 0 : 1));
  const auto& path = given[0];
  auto data = given.has("f") ? read_file(given.value("f")) : given[1];
  if (given.has("b")) {
    auto decoded = from_base64(data);
    if (!decoded) throw command_error("the data is not valid base64: '" + data.substr(0, 40) + "'");
    data = std::move(*decoded);
  }
  auto version = given.version();
  if (given.count() > version_at) {  // as in zkCli 3.4: set path data version
    constexpr std::int64_t most = std::numeric_limits<std::int32_t>::max();
    try {
      version = static_cast<std::int32_t>(to_number(given[version_at], "the version", -1, most));
    } catch (const command_error& e) {
      throw command_error(e.what(),
                          "Data with spaces needs quotes: set " + path + " \"" + data + " " + given[version_at] + "\"");
    }
  }
  const auto stat = in.nodes().set(path, data, version);
  in.report({{"path", path}, {"stat", to_json(stat)}});
  if (given.has("s") && !in.json()) in.say(stat_text(stat));
}

void set_acl(shell& in, const arguments& given) {
  const auto& path = given[0];
  const auto acl = parse_acl(given[1]);
  if (given.has("R")) {
    const auto paths = in.nodes().subtree_paths(path);
    path_batch changes(
        [&](const std::vector<std::string>& some) { in.nodes().set_acl_of_each(some, acl, given.version()); });
    for (const auto& one : paths) {
      changes.add(one);
      // If the top is refused, nothing may change.
      if (one == path) changes.flush();
    }
    changes.flush();
    return in.report({{"path", path}, {"changed", paths.size()}});
  }
  const auto stat = in.nodes().set_acl(path, acl, given.version());
  in.report({{"path", path}, {"stat", to_json(stat)}});
  if (given.has("s") && !in.json()) in.say(stat_text(stat));
}

void delete_one(shell& in, const arguments& given) {
  if (given.has("v")) given.require_at_most(1);
  auto version = given.version();
  if (given.count() > 1) {
    in.warn("'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.");
    version =
        static_cast<std::int32_t>(to_number(given[1], "the version", -1, std::numeric_limits<std::int32_t>::max()));
  }
  in.nodes().remove(given[0], version);
  in.report({{"deleted", given[0]}});
}

void sync(shell& in, const arguments& given) {
  in.nodes().sync(given[0]);
  in.json() ? in.say_json({{"synced", given[0]}}) : in.say("Sync is OK");
}

}  // namespace troupe::tools::cli
