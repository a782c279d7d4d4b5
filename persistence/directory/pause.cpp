#include "persistence/directory/pause.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <thread>

#include "persistence/store/file_io.hpp"
#include "persistence/store/moving.hpp"

namespace troupe::persistence {

namespace {

constexpr auto pause_file = "pause";
constexpr std::chrono::seconds pause_timeout{30};

bool is_locked_for_writing(const std::filesystem::path& file) {
  const unique_fd opened(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock whole {};
  whole.l_type = F_RDLCK;
  return opened && ::fcntl(opened.get(), F_OFD_GETLK, &whole) == 0 && whole.l_type == F_WRLCK;
}

}  // namespace

bool is_paused(const std::filesystem::path& directory) { return is_locked_for_writing(directory / pause_file); }

bool is_used_by_node(const std::filesystem::path& directory) { return is_locked_for_writing(directory / "lock"); }

paused_node::paused_node(const std::filesystem::path& directory) : file_(directory / pause_file) {
  if (!std::filesystem::exists(directory / "lock")) return;
  lock_ = open_file(file_, O_RDWR | O_CREAT | O_NOFOLLOW);
  inherit_owner(file_, directory / "lock");
  struct flock whole {};
  whole.l_type = F_WRLCK;
  if (::fcntl(lock_.get(), F_OFD_SETLK, &whole) != 0)
    throw storage_error(directory.string() + ": another recovery or restore is in progress; wait until it has ended");
  const auto deadline = std::chrono::steady_clock::now() + pause_timeout;
  while (is_used_by_node(directory)) {
    if (std::chrono::steady_clock::now() > deadline)
      throw storage_error(directory.string() +
                          ": the node does not pause, so it hangs or runs an earlier release; stop the node first");
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

paused_node::~paused_node() {
  if (lock_) ::unlink(file_.c_str());
}

}  // namespace troupe::persistence
