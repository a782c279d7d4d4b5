#include "persistence/store/new_file.hpp"

#include <fcntl.h>

#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <utility>

namespace troupe::persistence {

namespace {

/// A crash may have left a file of this name. It is never opened, because it may also be a link to another file.
unique_fd create_exclusively(const std::filesystem::path& name) {
  ::unlink(name.c_str());
  return open_file(name, O_RDWR | O_CREAT | O_EXCL);
}

}  // namespace

new_file::new_file(std::filesystem::path name, std::size_t flushed_at_once)
    : name_(std::move(name)),
      temporary_(name_.string() + ".unfinished"),
      fd_(create_exclusively(temporary_)),
      flushed_at_once_(flushed_at_once) {}

new_file::~new_file() {
  std::error_code ignored;
  if (!named_) std::filesystem::remove(temporary_, ignored);
}

void new_file::write(std::string_view bytes) {
  write_at(fd_, temporary_, bytes, size_);
  size_ += bytes.size();
  if (size_ - on_disk_ < flushed_at_once_) return;
  const auto write_out = [&](std::size_t begin, std::size_t end, unsigned flags) {
    // The kernel reports a failed write only once, so the last sync would not repeat this error.
    if (end > begin &&
        ::sync_file_range(fd_.get(), static_cast<off_t>(begin), static_cast<off_t>(end - begin), flags) != 0)
      fail_file(temporary_, "write", errno);
  };
  constexpr unsigned write_and_wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  // A file with small flushes leaves the disk idle between them.
  if (flushed_at_once_ < large_flushes) return write_out(std::exchange(on_disk_, size_), size_, write_and_wait);
  // The disk writes one piece while the caller makes the next. A piece ends with a page, so that no page is written twice.
  const auto end = size_ - size_ % large_flushes;
  write_out(0, on_disk_, write_and_wait);
  write_out(std::exchange(on_disk_, end), end, SYNC_FILE_RANGE_WRITE);
}

void new_file::finish() {
  sync_data(fd_, temporary_);
  if (std::rename(temporary_.c_str(), name_.c_str()) != 0) fail_file(name_, "name", errno);
  named_ = true;
  sync_directory(name_.parent_path());
}

}  // namespace troupe::persistence
