#pragma once
/// Shows a handler the tree as a client with a chroot sees it.

#include "cluster/extension/without_chroot.hpp"
#include "cluster/extension/znode_summary.hpp"

namespace troupe::extension {

class chroot_context final : public request_context, public has_chroot, public has_summaries {
 public:
  /// An empty root changes no path.
  chroot_context(request_context& to, std::string_view root) : to_(to), root_(root) {}

  session_id session() const override { return to_.session(); }
  const tree::credentials& caller() const override { return to_.caller(); }
  std::int64_t now_ms() const override { return to_.now_ms(); }
  const limits& bounds() const override { return to_.bounds(); }

  std::optional<znode> get(std::string_view path) override { return to_.get(full(path)); }
  std::optional<znode_summary> summary(std::string_view path) override { return get_summary(to_, full(path)); }
  bool exists(std::string_view path) override { return to_.exists(full(path)); }
  std::vector<std::string> children(std::string_view path) override { return to_.children(full(path)); }
  child_names some_children(std::string_view path, const child_choice& wanted) override {
    return to_.some_children(full(path), wanted);
  }
  child_names any_children(std::string_view path, std::size_t most) override {
    return to_.any_children(full(path), most);
  }
  std::string create(std::string_view path, std::string_view data, create_mode mode, const zk::acl_list& acl) override {
    const bool is_sequential = mode == create_mode::persistent_sequential || mode == create_mode::ephemeral_sequential;
    auto created = to_.create(full(path, is_sequential), data, mode, acl);
    if (created == root_) return "/";
    created.erase(0, root_.size());
    return created;
  }
  void set_data(std::string_view path, std::string_view data, std::int32_t version) override {
    to_.set_data(full(path), data, version);
  }
  void remove(std::string_view path, std::int32_t version) override { to_.remove(full(path), version); }
  void set_acl(std::string_view path, const zk::acl_list& acl, std::int32_t version) override {
    to_.set_acl(full(path), acl, version);
  }

  request_context& whole_tree() override { return to_; }

 private:
  /// Valid until the next access. A sequential "/" is a child of the root, not its sibling.
  std::string_view full(std::string_view path, bool is_sequential = false) {
    if (root_.empty()) return path;
    if (!path.starts_with('/'))
      throw request_failed(zk::err::bad_arguments, "the path '" + std::string(path) + "' does not begin with '/'");
    if (path == "/" && !is_sequential) return root_;
    return buffer_.assign(root_).append(path);
  }

  request_context& to_;
  std::string_view root_;
  std::string buffer_;
};

}  // namespace troupe::extension
