#include "actors/backup/pipe_frames.hpp"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <stdexcept>

#include "base/stored_number.hpp"

namespace troupe::backup_service {

namespace {

using frame_size = std::uint32_t;
constexpr std::size_t longest_message = PIPE_BUF - sizeof(frame_size);

}  // namespace

bool write_frame(int pipe, const shared_bytes& message) {
  if (message.size() > longest_message)
    throw std::logic_error("a backup message of " + std::to_string(message.size()) + " bytes is too long for a pipe");
  const auto frame = persistence::stored_form(static_cast<frame_size>(message.size())).append(message.view());
  while (::write(pipe, frame.data(), frame.size()) < 0)
    if (errno != EINTR) return false;
  return true;
}

bool frame_buffer::fill(int pipe) {
  std::array<char, PIPE_BUF> piece{};
  const auto size = ::read(pipe, piece.data(), piece.size());
  if (size <= 0) return size < 0 && errno == EINTR;
  bytes_.append(piece.data(), static_cast<std::size_t>(size));
  return true;
}

std::optional<shared_bytes> frame_buffer::next() {
  if (bytes_.size() < sizeof(frame_size)) return std::nullopt;
  const auto size = persistence::number_at<frame_size>(bytes_, 0);
  if (size > longest_message) throw std::runtime_error("a frame of " + std::to_string(size) + " bytes is too long");
  if (bytes_.size() < sizeof size + size) return std::nullopt;
  auto message = shared_bytes::copy_of(std::string_view(bytes_).substr(sizeof size, size));
  bytes_.erase(0, sizeof size + size);
  return message;
}

}  // namespace troupe::backup_service
