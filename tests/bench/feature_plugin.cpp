/// The plug-in of `./dev bench features`: a request type, a view and an actor that reads the feed. Both actors count creates.

#include <caf/event_based_actor.hpp>
#include <troupe/node_actor.hpp>
#include <troupe/plugin.hpp>
#include <troupe/view.hpp>

namespace {

namespace extension = troupe::extension;
namespace feed = troupe::feed;

class create_type final : public extension::request_type {
 public:
  const extension::description& about() const override { return about_; }
  std::string handle(std::string_view path, extension::request_context& tree) override { return tree.create(path, ""); }

 private:
  extension::description about_{.name = "bench.create", .version = 1, .read_only = false, .bounds = {}};
};

std::size_t creates_in(const feed::transaction& transaction) {
  std::size_t creates = 0;
  for (const auto& change : transaction.changes)
    if (change.what == feed::change::kind::created) ++creates;
  return creates;
}

class counting_view final : public troupe::view {
 public:
  counting_view() : view("/work") {}
  void load(const znode&) override { ++creates_; }
  void apply(const feed::transaction& transaction) override { creates_ += creates_in(transaction); }
  std::string answer(const troupe::asked&) override { return std::to_string(creates_); }

 private:
  std::size_t creates_ = 0;
};

class counting_reader final : public caf::event_based_actor {
 public:
  counting_reader(caf::actor_config& config, caf::actor source)
      : caf::event_based_actor(config), feed_(std::move(source)) {}

  caf::behavior make_behavior() override {
    read();
    return {[this](const troupe::asked&) { return troupe::answered{std::to_string(creates_)}; }};
  }
  void on_exit() override { feed_ = nullptr; }

 private:
  void read() {
    request(feed_, caf::infinite, feed::next{after_}).then([this](const feed::batch& batch) {
      for (const auto& transaction : batch.list) creates_ += creates_in(transaction);
      after_ = batch.list.empty() ? batch.first : batch.list.back().zxid;
      read();
    });
  }

  caf::actor feed_;
  troupe::zxid_t after_ = 0;
  std::size_t creates_ = 0;
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  registry.add(std::make_shared<create_type>());
  troupe::add_view<counting_view>(registry, "bench.view");
  registry.add_actor("bench.reader", [](caf::actor_system& system, const troupe::node_actor_setup& setup) {
    return troupe::node_actor{system.spawn<counting_reader>(setup.feed), true};
  });
}
