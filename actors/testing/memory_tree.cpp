#include "actors/testing/memory_tree.hpp"

#include "actors/testing/memory_state.hpp"

namespace troupe::testing {

namespace {

class type_collector final : public view_registry {
 public:
  type_collector(memory_tree& tree, std::map<std::string, view_factory>& views) : tree_(tree), views_(views) {}
  void add(std::shared_ptr<extension::request_type> type) override { tree_.add(std::move(type)); }
  void add_actor(const std::string&, node_actor_factory) override {}
  void add_view(const std::string& name, view_factory make) override { views_[name] = std::move(make); }

 private:
  memory_tree& tree_;
  std::map<std::string, view_factory>& views_;
};

}  // namespace

memory_tree::memory_tree() : state_(std::make_unique<state>()) {}

memory_tree::memory_tree(void (*plugin)(plugin_registry&)) : memory_tree() {
  type_collector collector(*this, state_->view_types);
  plugin(collector);
}

memory_tree::~memory_tree() = default;

void memory_tree::add(std::shared_ptr<extension::request_type> type) { state_->types.add(std::move(type)); }

client::reply memory_tree::call(const client::call& what) { return state_->call(what); }

client::reply memory_tree::ask(const std::string& actor, std::string message) {
  return state_->ask(actor, std::move(message));
}

std::optional<extension::znode> memory_tree::get(std::string_view path) {
  return state_->access([&](auto& context) { return context.get(path); });
}

bool memory_tree::exists(std::string_view path) { return get(path).has_value(); }

std::vector<std::string> memory_tree::children(std::string_view path) {
  return state_->access([&](auto& context) { return context.children(path); });
}

std::string memory_tree::create(std::string_view path, std::string_view data, extension::create_mode mode,
                                const zk::acl_list& acl) {
  return state_->access([&](auto& context) { return context.create(path, data, mode, acl); });
}

void memory_tree::set_data(std::string_view path, std::string_view data, std::int32_t version) {
  state_->access([&](auto& context) {
    context.set_data(path, data, version);
    return true;
  });
}

void memory_tree::remove(std::string_view path, std::int32_t version) {
  state_->access([&](auto& context) {
    context.remove(path, version);
    return true;
  });
}

void memory_tree::set_acl(std::string_view path, const zk::acl_list& acl, std::int32_t version) {
  state_->access([&](auto& context) {
    context.set_acl(path, acl, version);
    return true;
  });
}

void memory_tree::ensure_path(std::string_view path) {
  if (exists(path)) return;
  if (const auto slash = path.rfind('/'); slash != 0 && slash != path.npos) ensure_path(path.substr(0, slash));
  create(path, "");
}

session_id memory_tree::session() const { return state_->session(); }

session_id memory_tree::open_session(tree::credentials identities) {
  return state_->open_session(std::move(identities));
}

void memory_tree::use_session(session_id session) { state_->use_session(session); }

void memory_tree::close_session(session_id session) { state_->close_session(session); }

void memory_tree::set_time_ms(std::int64_t time_ms) { state_->time_ms = time_ms; }

}  // namespace troupe::testing
