#include "tools/commands/setup/files.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "persistence/store/new_file.hpp"

namespace troupe::tools::setup {

namespace {

/// When root renews a certificate, the node's user must still be able to read it.
bool keep_owner(const std::filesystem::path& former, int fd) {
  struct stat status {};
  if (::geteuid() != 0 || ::stat(former.c_str(), &status) != 0) return true;
  return ::fchown(fd, status.st_uid, status.st_gid) == 0;
}

}  // namespace

void write_file(const std::filesystem::path& file, const std::string& text, mode_t mode) {
  persistence::new_file fresh(file);
  if (!keep_owner(file, fresh.descriptor()) || ::fchmod(fresh.descriptor(), mode) != 0)
    persistence::fail_file(file, "set the owner and the mode", errno);
  fresh.write(text);
  fresh.finish();
}

void ensure_directory(const std::filesystem::path& directory, mode_t mode) {
  if (std::filesystem::create_directories(directory))
    std::filesystem::permissions(directory, static_cast<std::filesystem::perms>(mode));
}

}  // namespace troupe::tools::setup
