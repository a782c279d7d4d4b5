/// A view's setup needs CAF's library, so this is an object file of its own. A test that starts no view does not link it.

#include <format>

#include "actors/extension/view_replica.hpp"
#include "actors/testing/memory_state.hpp"

namespace troupe::testing {

namespace {

class replicated_view final : public memory_view {
 public:
  replicated_view(const view_factory& make, const node_actor_setup& setup, const tree::database& db)
      : name_(setup.name), replica_(make, setup) {
    replica_.load_ancestors(tree::acls_above(db, replica_.top()));
    for (tree::subtree_copy copy(db, replica_.top(), SIZE_MAX); !copy.is_complete();)
      for (auto& znode : copy.take(db, work_per_part)) replica_.load(std::move(znode));
  }

  /// A node would restart the view, which would hide the fault from the test.
  void apply(const log_record& record) override try {
    if (!failure_) replica_.apply(record);
  } catch (const std::exception& error) {
    failure_ = error.what();
  } catch (...) {
    failure_ = "an exception of an unknown type";
  }

  std::string answer(const commit::caller& from, std::string_view chroot, std::string message) override {
    if (failure_) {
      throw extension::request_failed(zk::err::system_error,
                                      std::format("view '{}' has thrown in apply: {}", name_, *failure_));
    }
    replica_.callers().require_chroot(name_, chroot);
    auto who = std::make_shared<const tree::credentials>(from.creds.begin(), from.creds.end());
    return replica_.answer({from.session, std::move(who), std::move(message)});
  }

 private:
  static constexpr std::uint64_t work_per_part = 10'000;

  std::string name_;
  actors::view_replica replica_;
  std::optional<std::string> failure_;
};

}  // namespace

void memory_tree::start_view(const std::string& name, const std::string& type,
                             std::map<std::string, std::string> options) {
  const auto make = state_->view_types.find(type);
  if (make == state_->view_types.end())
    throw std::invalid_argument(std::format("the plug-in has no view of type '{}': register it with add_view", type));
  const node_actor_setup setup{name, 1, std::move(options), ".", {}};
  state_->views[name] = std::make_unique<replicated_view>(make->second, setup, state_->database());
}

}  // namespace troupe::testing
