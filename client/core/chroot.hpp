#pragma once
/// Translates between the paths of a client with a chroot and the paths of the ensemble.

#include <string>

#include "client/core/values.hpp"

namespace troupe::client {

class chroot {
 public:
  explicit chroot(std::string root) : root_(std::move(root)) {}
  explicit operator bool() const { return !root_.empty(); }

  /// An invalid path stays invalid, so that the node rejects it: "x" below /app must not become /appx.
  std::string to_server(const std::string& path) const {
    if (root_.empty() || !path.starts_with('/')) return path;
    return path == "/" ? root_ : root_ + path;
  }
  std::string to_client(const std::string& path) const {
    if (root_.empty() || !contains(path)) return path;
    return path == root_ ? "/" : path.substr(root_.size());
  }

  template <class Request>
  void add_to(Request& request) const {
    if constexpr (requires { request.path; }) request.path = to_server(request.path);
    if constexpr (requires { request.prefix; }) request.prefix = to_server(request.prefix);
    if constexpr (requires { request.operations; })
      for (auto& operation : request.operations) std::visit([this](auto& one) { this->add_to(one); }, operation);
  }
  /// A sequential "/" is a child of the chroot, not its sibling.
  void add_to(create& request) const {
    const bool is_sequential =
        request.mode == create_mode::persistent_sequential || request.mode == create_mode::ephemeral_sequential;
    request.path = is_sequential && request.path == "/" ? root_ + "/" : to_server(request.path);
  }

  /// Only the handler knows which bytes are paths. A node that cannot apply a chroot finds no type of this name, and changes nothing.
  void add_to(call& request) const { request.type += root_; }
  void add_to(ask& request) const { request.actor += root_; }

  template <class Reply>
  void remove_from(Reply& value) const {
    if constexpr (requires { value.path; }) value.path = to_client(value.path);
    if constexpr (requires { value.results; })
      for (auto& one : value.results) remove_from(one);
    if constexpr (requires { value.list; })
      for (auto& one : value.list) remove_from(one);
  }
  /// The node compares prefixes as text, so /app also finds /apple.
  void remove_from(ephemerals& value) const {
    std::erase_if(value.paths, [this](const std::string& path) { return !contains(path); });
    for (auto& path : value.paths) path = to_client(path);
  }

 private:
  bool contains(const std::string& path) const {
    return path.starts_with(root_) && (path.size() == root_.size() || path[root_.size()] == '/');
  }

  std::string root_;
};

}  // namespace troupe::client
