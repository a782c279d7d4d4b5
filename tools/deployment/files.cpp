#include "tools/deployment/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "persistence/backup/repository/sha256.hpp"
#include "persistence/store/new_file.hpp"

namespace troupe::tools::deployment {

namespace {

/// When root renews a certificate, the node's user must still be able to read it.
bool keep_owner(const std::filesystem::path& former, int fd) {
  struct stat status{};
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

std::string content_if_present(const std::filesystem::path& file) {
  if (!std::filesystem::exists(file)) return {};
  return persistence::read_at(persistence::open_file(file, O_RDONLY), file, std::filesystem::file_size(file), 0);
}

bool is_executable(const std::filesystem::path& file) {
  return (static_cast<mode_t>(std::filesystem::status(file).permissions()) & S_IXUSR) != 0;
}

std::string checksum_of(const std::string& content) {
  backup::sha256 sum;
  sum.add(content);
  return sum.text();
}

void ensure_directory(const std::filesystem::path& directory, mode_t mode) {
  if (std::filesystem::create_directories(directory))
    std::filesystem::permissions(directory, static_cast<std::filesystem::perms>(mode));
}

}  // namespace troupe::tools::deployment
