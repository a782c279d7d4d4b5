#pragma once
/// Makes the paths of many znodes in one buffer. Siblings that come in a row share the work for their parent.

#include <string>
#include <string_view>

#include "cluster/tree/znode.hpp"

namespace troupe::tree {

/// No znode may be deleted during its life.
class path_builder {
 public:
  /// The result is valid until the next call.
  std::string_view child_of(const children& parent, std::string_view name) {
    if (&parent != parent_) write_prefix(parent);
    const auto size = prefix_size_ + name.size();
    if (buffer_.size() < size) buffer_.resize(size);
    name.copy(buffer_.data() + prefix_size_, name.size());
    return {buffer_.data(), size};
  }

 private:
  void write_prefix(const children& parent) {
    parent_ = &parent;
    prefix_size_ = 0;
    for (const auto* above = parent_; above; above = above->self->parent)
      prefix_size_ += above->self->name().size() + 1;
    if (buffer_.size() < prefix_size_) buffer_.resize(prefix_size_);
    auto at = prefix_size_;
    for (const auto* above = parent_; above; above = above->self->parent) {
      const auto name = above->self->name();
      buffer_[--at] = '/';
      at -= name.size();
      name.copy(buffer_.data() + at, name.size());
    }
  }

  const children* parent_ = nullptr;
  std::string buffer_;
  std::size_t prefix_size_ = 0;  ///< with the slash at its end
};

}  // namespace troupe::tree
