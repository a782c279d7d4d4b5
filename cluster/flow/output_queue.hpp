#pragma once
/// The unsent output of one connection: its own bytes, and bodies that it shares with other connections.

#include <algorithm>
#include <list>
#include <span>
#include <string_view>
#include <utility>

#include "cluster/flow/shared_body.hpp"

namespace troupe::flow {

class output_queue {
 public:
  std::size_t size() const { return chunk_bytes_ + tail_.size() - sent_; }
  /// Without the shared bodies.
  std::size_t own_bytes() const { return size() - shared_bytes_; }

  /// The buffer to append to. It stays short, because a long one would be copied as it grows, and freed late.
  std::string& tail() {
    if (tail_.size() >= max_tail_bytes) seal();
    return tail_;
  }
  /// Further output begins in a new buffer.
  void seal() {
    if (tail_.empty()) return;
    if (tail_.size() < tail_.capacity() / 4 * 3) tail_.shrink_to_fit();
    chunk_bytes_ += tail_.size();
    chunks_.push_back({std::exchange(tail_, {}), nullptr});
  }
  void append(const shared_body& body) {
    seal();
    chunk_bytes_ += body->size();
    shared_bytes_ += body->size();
    chunks_.push_back({{}, body});
  }

  /// Fills `parts` with the first bytes, and returns the number of parts.
  std::size_t peek(std::span<std::string_view> parts) const {
    std::size_t count = 0;
    for (auto one = chunks_.begin(); one != chunks_.end() && count < parts.size(); ++one) parts[count++] = one->view();
    if (count < parts.size() && !tail_.empty()) parts[count++] = tail_;
    parts.front().remove_prefix(sent_);
    return count;
  }
  void consume(std::size_t bytes) {
    for (; !chunks_.empty(); chunks_.pop_front()) {
      const auto whole = chunks_.front().view().size();
      const auto taken = std::min(bytes, whole - sent_);
      if (chunks_.front().shared) shared_bytes_ -= taken;
      bytes -= taken;
      sent_ += taken;
      if (sent_ < whole) return;
      chunk_bytes_ -= std::exchange(sent_, 0);
    }
    sent_ += bytes;
    if (sent_ < tail_.size()) return;
    tail_.clear();
    sent_ = 0;
  }
  void release_capacity_above(std::size_t bytes) {
    if (tail_.empty() && tail_.capacity() > bytes) std::string().swap(tail_);
  }

 private:
  static constexpr std::size_t max_tail_bytes = 256 << 10;
  struct chunk {
    std::string own;
    shared_body shared;
    std::string_view view() const { return shared ? *shared : own; }
  };

  std::list<chunk> chunks_;
  std::string tail_;
  std::size_t chunk_bytes_ = 0;
  std::size_t shared_bytes_ = 0;
  std::size_t sent_ = 0;  ///< of the first chunk, or else of the tail
};

}  // namespace troupe::flow
