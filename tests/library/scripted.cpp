/// The plug-in of like_a_node.cpp: request types that run a script and report each result, and a view that reports all that it knows.

#include <format>
#include <sstream>
#include <troupe/plugin.hpp>
#include <troupe/view.hpp>

namespace {

using namespace troupe::extension;

/// Session ids differ between a node and a memory_tree.
std::string_view owner_as_seen_by(troupe::session_id caller, troupe::session_id owner) {
  if (owner == 0) return "persistent";
  return owner == caller ? "mine" : "foreign";
}

troupe::zk::acl_list acl_number(std::size_t number) {
  using troupe::zk::perm::all;
  const std::vector<troupe::zk::acl_list> acls{{},
                                               open_acl(),
                                               open_acl(),
                                               {{all, {"auth", ""}}},
                                               {{all, {"ip", "127.0.0.0/8"}}},
                                               {{all, {"ip", "10.0.0.1"}}},
                                               {{all & ~troupe::zk::perm::read, {"world", "anyone"}}}};
  return acls[number % acls.size()];
}

/// Each line of a request is "OPERATION PATH NUMBER".
class script_type final : public request_type {
 public:
  script_type(std::string name, bool read_only)
      : about_{std::move(name), 1, read_only, {.reads = 8, .time_ms = 60'000}} {}
  const description& about() const override { return about_; }

  std::string handle(std::string_view request, request_context& tree) override {
    std::istringstream lines{std::string(request)};
    std::string report;
    std::string operation;
    std::string path;
    for (std::size_t number = 0; lines >> operation >> path >> number;) {
      if (operation == "fail") throw request_failed(409, report);
      try {
        report += run(operation, path, number, tree) + "\n";
      } catch (const request_failed& error) {
        report += std::format("{} {}\n", static_cast<int>(error.code()), error.what());
      }
    }
    return report;
  }

 private:
  static std::string text_of(const child_names& some) {
    return std::format("{} {} {}", some.names, some.total, some.more);
  }

  static std::string run(const std::string& operation, const std::string& path, std::size_t number,
                         request_context& tree) {
    if (operation == "create") return tree.create(path, "", static_cast<create_mode>(number % 4), acl_number(number));
    if (operation == "folder") return tree.create(path, "", create_mode::persistent, open_acl());
    if (operation == "children") return std::format("{}", tree.children(path));
    if (operation == "some") return text_of(tree.some_children(path, {{}, {}, number % 4}));
    if (operation == "any") return text_of(tree.any_children(path, number % 4));
    if (operation == "get") {
      const auto found = tree.get(path);
      if (!found) return "missing";
      return std::format("{} {} {} {}", found->data.size(), found->version, found->child_count,
                         owner_as_seen_by(tree.session(), found->ephemeral_owner));
    }
    if (operation == "set") tree.set_data(path, std::string(number, 'x'));
    if (operation == "acl") tree.set_acl(path, acl_number(number));
    if (operation == "remove") tree.remove(path);
    if (operation == "clear")
      for (const auto& name : tree.children(path)) tree.remove(std::format("{}/{}", path, name));
    std::string identities;
    for (const auto& one : tree.caller()) identities += std::format(" {}:{}", one.scheme, one.name);
    return "done by" + identities;
  }

  description about_;
};

class copying_view final : public troupe::view {
 public:
  explicit copying_view(const troupe::node_actor_setup& setup) : view(setup.required("top")) {}

  void load(const znode& existing) override { znodes_[existing.path] = existing; }

  void apply(const troupe::feed::transaction& transaction) override {
    using kind = troupe::feed::change::kind;
    for (const auto& change : transaction.changes) {
      if (change.what == kind::created || change.what == kind::data_changed)
        znodes_[change.path] = {change.path, change.data, change.version, change.ephemeral_owner};
      if (change.what == kind::deleted) znodes_.erase(change.path);
    }
  }

  std::string answer(const troupe::asked& question) override {
    std::string report;
    for (const auto& [path, one] : znodes_) {
      report += std::format("{} {} {} {}\n", path, one.data.size(), one.version,
                            owner_as_seen_by(question.session, one.ephemeral_owner));
    }
    return report;
  }

 private:
  std::map<std::string, znode> znodes_;
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  registry.add(std::make_shared<script_type>("script.write", false));
  registry.add(std::make_shared<script_type>("script.read", true));
  troupe::add_view<copying_view>(registry, "script.view");
}
