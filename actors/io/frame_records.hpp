#pragma once
/// Cuts a stream of ZooKeeper's frames into the plaintext of TLS records, so that no record continues past the end of a frame.

#include <sys/uio.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

namespace troupe::io {

inline constexpr std::size_t max_record_bytes = 16 << 10;  ///< the limit of TLS for the plaintext of one record

class frame_records {
 public:
  /// `frame_left` is what `frame_left()` returned after the preceding bytes of the stream. A length prefix must lie in one part.
  frame_records(std::span<const iovec> parts, std::size_t frame_left) : parts_(parts), frame_left_(frame_left) {
    skip_finished_parts();
  }

  bool empty() const { return parts_.empty(); }
  /// The bytes of the current frame that are in no record yet.
  std::size_t frame_left() const { return frame_left_; }

  /// Returns the next record. A record that spans several parts is copied to `scratch`. Requires `!empty()`.
  std::string_view next(std::span<char, max_record_bytes> scratch) {
    if (frame_left_ == 0) frame_left_ = frame_size(rest_of_part());
    const auto wanted = std::min(frame_left_, max_record_bytes);
    if (rest_of_part().size() >= wanted) return take(wanted);
    std::size_t size = 0;
    while (size < wanted && !empty()) {
      const auto bytes = take(wanted - size);
      std::memcpy(scratch.data() + size, bytes.data(), bytes.size());
      size += bytes.size();
    }
    return {scratch.data(), size};
  }

 private:
  /// Including the length prefix, which is in network byte order.
  static std::size_t frame_size(std::string_view frame) {
    constexpr std::size_t prefix_bytes = 4;
    std::size_t length = 0;
    for (const char byte : frame.substr(0, prefix_bytes)) length = length << 8 | static_cast<std::uint8_t>(byte);
    return prefix_bytes + length;
  }

  std::string_view rest_of_part() const {
    return {static_cast<const char*>(parts_.front().iov_base) + offset_, parts_.front().iov_len - offset_};
  }

  std::string_view take(std::size_t max_bytes) {
    const auto bytes = rest_of_part().substr(0, max_bytes);
    offset_ += bytes.size();
    frame_left_ -= bytes.size();
    skip_finished_parts();
    return bytes;
  }

  void skip_finished_parts() {
    while (!parts_.empty() && offset_ == parts_.front().iov_len) {
      parts_ = parts_.subspan(1);
      offset_ = 0;
    }
  }

  std::span<const iovec> parts_;
  std::size_t offset_ = 0;  ///< in the first part
  std::size_t frame_left_;
};

}  // namespace troupe::io
