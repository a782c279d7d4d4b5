#pragma once
/// A context that lets each access pass a gate, and then hands it to another context.
///
/// `Gate` has `access(f)`, which calls f and returns what it returns, or throws. What a handler may ask without touching
/// the tree (who, when) is copied at the beginning, so that it stays valid whatever becomes of the other context.

#include <memory>
#include <utility>

#include "cluster/extension/without_chroot.hpp"
#include "cluster/extension/znode_summary.hpp"

namespace troupe::extension {

template <class Gate>
class forwarding_context final : public request_context, public has_chroot, public has_summaries {
 public:
  forwarding_context(request_context& to, Gate gate)
      : to_(to),
        gate_(std::move(gate)),
        session_(to.session()),
        caller_(to.caller()),
        now_ms_(to.now_ms()),
        bounds_(to.bounds()) {}

  session_id session() const override { return session_; }
  const tree::credentials& caller() const override { return caller_; }
  std::int64_t now_ms() const override { return now_ms_; }
  const limits& bounds() const override { return bounds_; }

  std::optional<znode> get(std::string_view path) override {
    return gate_.access([&] { return to_.get(path); });
  }
  std::optional<znode_summary> summary(std::string_view path) override {
    return gate_.access([&] { return get_summary(to_, path); });
  }
  bool exists(std::string_view path) override {
    return gate_.access([&] { return to_.exists(path); });
  }
  std::vector<std::string> children(std::string_view path) override {
    return gate_.access([&] { return to_.children(path); });
  }
  child_names some_children(std::string_view path, const child_choice& wanted) override {
    return gate_.access([&] { return to_.some_children(path, wanted); });
  }
  child_names any_children(std::string_view path, std::size_t most) override {
    return gate_.access([&] { return to_.any_children(path, most); });
  }
  std::string create(std::string_view path, std::string_view data, create_mode mode, const zk::acl_list& acl) override {
    return gate_.access([&] { return to_.create(path, data, mode, acl); });
  }
  void set_data(std::string_view path, std::string_view data, std::int32_t version) override {
    gate_.access([&] { to_.set_data(path, data, version); });
  }
  void remove(std::string_view path, std::int32_t version) override {
    gate_.access([&] { to_.remove(path, version); });
  }
  void set_acl(std::string_view path, const zk::acl_list& acl, std::int32_t version) override {
    gate_.access([&] { to_.set_acl(path, acl, version); });
  }

  request_context& whole_tree() override {
    return gate_.access([&]() -> request_context& {
      auto* chrooted = dynamic_cast<has_chroot*>(&to_);
      if (chrooted == nullptr) return *this;
      if (!whole_tree_) whole_tree_ = std::make_unique<forwarding_context>(chrooted->whole_tree(), gate_);
      return *whole_tree_;
    });
  }

 private:
  request_context& to_;  ///< touched within the gate only
  Gate gate_;
  session_id session_;
  tree::credentials caller_;
  std::int64_t now_ms_;
  limits bounds_;
  std::unique_ptr<forwarding_context> whole_tree_;
};

}  // namespace troupe::extension
