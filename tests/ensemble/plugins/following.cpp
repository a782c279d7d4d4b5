// Custom actors for views.py.

#include <caf/event_based_actor.hpp>
#include <fstream>
#include <map>
#include <thread>
#include <troupe/plugin.hpp>
#include <troupe/view.hpp>

namespace {

using kind = troupe::feed::change::kind;

/// The test creates the file, and the view writes into it when it stands still.
void wait_while_exists(const std::filesystem::path& file) {
  while (std::fstream(file, std::ios::in | std::ios::out) << "held")
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
}

void require(bool condition, const std::string& what) {
  if (!condition) throw std::runtime_error("inconsistent: " + what);
}

/// Answers with the number of znodes and the sum of their versions. It fails if a znode or a transaction is missing, or comes twice.
/// The question {"owners"} gets the ephemeral owners by their paths.
class checking_view : public troupe::view {
 public:
  explicit checking_view(const troupe::node_actor_setup& setup)
      : view("/viewed"),
        directory_(setup.directory),
        poison_("poison " + setup.name + " " + std::to_string(setup.node)) {}

  void load(const znode& existing) override {
    wait_while_exists(directory_ / "hold-load");
    add(existing.path, existing.version);
    owners_[existing.path] = existing.ephemeral_owner;
  }

  void apply(const troupe::feed::transaction& transaction) override {
    wait_while_exists(directory_ / "hold-apply");
    for (const auto& change : transaction.changes) {
      if (change.data == poison_) throw std::runtime_error("poisoned");
      owners_[change.path] = change.ephemeral_owner;
      if (change.what == kind::created) add(change.path, 0);
      if (change.what == kind::deleted) require(versions_.erase(change.path) == 1, "delete of " + change.path);
      if (change.what == kind::data_changed)
        require(versions_.contains(change.path) && ++versions_[change.path] == change.version, "set of " + change.path);
    }
  }

  std::string answer(const troupe::asked& question) override {
    if (question.bytes == "\"throw\"") throw std::runtime_error("a bad question");
    if (question.bytes == R"({"owners"})") return owners_as_json();
    std::int64_t sum = 0;
    for (const auto& [path, version] : versions_) sum += version;
    return "[" + std::to_string(versions_.size()) + "," + std::to_string(sum) + "]";
  }

 private:
  std::string owners_as_json() const {
    std::string members;
    for (const auto& [path, version] : versions_)
      members += (members.empty() ? "\"" : ",\"") + path + "\":" + std::to_string(owners_.at(path));
    return "{" + members + "}";
  }

  void add(const std::string& path, std::int32_t version) {
    require(path == subtree() || versions_.contains(path.substr(0, path.rfind('/'))), "no parent of " + path);
    require(versions_.emplace(path, version).second, "a second " + path);
  }

  std::filesystem::path directory_;
  std::string poison_;
  std::map<std::string, std::int32_t> versions_;
  std::map<std::string, troupe::session_id> owners_;
};

/// Reads the raw feed in small batches, and answers with the last version of /read that it has seen.
class feed_reader : public caf::event_based_actor {
 public:
  feed_reader(caf::actor_config& config, caf::actor feed) : caf::event_based_actor(config), feed_(std::move(feed)) {}

  caf::behavior make_behavior() override {
    read();
    return {[this](const troupe::asked&) { return troupe::answered{std::to_string(version_)}; }};
  }
  void on_exit() override { feed_ = nullptr; }

 private:
  void read() {
    request(feed_, caf::infinite, troupe::feed::next{after_, 10}).then([this](const troupe::feed::batch& batch) {
      after_ = batch.too_old ? batch.first : batch.list.back().zxid;
      for (const auto& transaction : batch.list)
        for (const auto& change : transaction.changes)
          if (change.path == "/read") version_ = change.version;
      read();
    });
  }

  caf::actor feed_;
  troupe::zxid_t after_ = 0;
  std::int32_t version_ = 0;
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  troupe::add_view<checking_view>(registry, "test.view");
  registry.add_actor("test.reader", [](caf::actor_system& system, const troupe::node_actor_setup& setup) {
    return troupe::node_actor{system.spawn<feed_reader>(setup.feed), true};
  });
}
