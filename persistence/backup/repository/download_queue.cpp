#include "persistence/backup/repository/download_queue.hpp"

#include <algorithm>

#include "persistence/store/file_io.hpp"

namespace troupe::backup {

void download_queue::announce(const std::vector<std::string>& names) {
  pause();
  announced_.assign(names.begin(), names.end());
}

fetched download_queue::get(const std::string& name) {
  if (announced_.empty() || announced_.front() != name) return get_alone(name);
  if (++successes_ % successes_to_grow == 0) allowed_files_ = std::min(allowed_files_ + 1, max_files);
  start_downloads();
  announced_.pop_front();
  if (in_flight_.empty()) return get_alone(name);
  auto first = std::move(in_flight_.front());
  in_flight_.pop_front();
  if (auto file = first->finish()) return std::move(*file);
  first.reset();
  // The user's command may take a lock, or the server may limit its connections.
  auto file = get_alone(name);
  allowed_files_ = std::max<std::size_t>(allowed_files_ / 2, 1);
  successes_ = 0;
  return file;
}

/// How many announced files, from the first on, are within the limits.
std::size_t download_queue::window() const {
  auto room = max_bytes;
  std::size_t count = 0;
  for (; count < std::min(announced_.size(), allowed_files_); ++count) {
    const auto bytes = source_.bytes_of(announced_[count]);
    if (bytes > room) break;
    room -= bytes;
  }
  return count;
}

void download_queue::start_downloads() try {
  const auto wanted = window();
  if (wanted < 2) return;
  while (in_flight_.size() < wanted) in_flight_.push_back(source_.start(announced_[in_flight_.size()]));
} catch (const persistence::storage_error&) {
  // The reader may never need that file. If it does, `get_alone` tries again and reports the error.
}

fetched download_queue::get_alone(const std::string& name) {
  pause();
  return source_.get_alone(name);
}

}  // namespace troupe::backup
