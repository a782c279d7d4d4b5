#include "persistence/directory/data_directory.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>

#include "cluster/health/disk_budget.hpp"
#include "persistence/store/ballast.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

std::string holder_of(const unique_fd& lock, const std::filesystem::path& file, const char* unknown) {
  auto holder = read_at(lock, file, 32, 0);
  while (holder.ends_with('\n')) holder.pop_back();
  return holder.empty() ? unknown : holder;
}

}  // namespace

bool check_directory(const std::filesystem::path& directory) {
  std::error_code ec;
  auto status = std::filesystem::status(directory, ec);
  if (status.type() == std::filesystem::file_type::not_found) return false;
  if (status.type() == std::filesystem::file_type::none) fail_file(directory, "access", ec.value());
  if (!std::filesystem::is_directory(status)) fail_file(directory, "use as data directory", ENOTDIR);
  return true;
}

void make_directory(const std::filesystem::path& given) {
  std::error_code ec;
  if (std::filesystem::is_directory(given)) return;
  // With a slash at its end it would be its own parent, and be made with that one's mode.
  const auto directory = given.has_filename() ? given : given.parent_path();
  auto parent = std::filesystem::absolute(directory).parent_path();
  std::filesystem::create_directories(parent, ec);
  if (ec) fail_file(parent, "create", ec.value());
  if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) fail_file(directory, "create", errno);
  sync_directory(parent);
}

std::shared_ptr<void> lock_directory(const std::filesystem::path& directory) {
  auto file = directory / "lock";
  auto fd = open_file(file, O_RDWR | O_CREAT);
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  // Of the open file description: a lock of the process would be lost when anything in it closes the file.
  if (::fcntl(fd.get(), F_OFD_SETLK, &whole) != 0) {
    if (errno != EAGAIN && errno != EACCES) fail_file(file, "lock", errno);
    whole.l_type = F_WRLCK;
    if (::fcntl(fd.get(), F_OFD_GETLK, &whole) == 0 && whole.l_type == F_RDLCK)
      throw storage_error(directory.string() +
                          ": another command, such as `troupe log`, is reading it; wait until that command finishes");
    throw storage_error(directory.string() + ": in use by process " + holder_of(fd, file, "(unknown)") +
                        "; stop it, or give this node a data directory of its own");
  }
  if (::ftruncate(fd.get(), 0) != 0) fail_file(file, "truncate", errno);
  write_at(fd, file, std::to_string(::getpid()) + "\n", 0);
  return std::make_shared<unique_fd>(std::move(fd));
}

std::shared_ptr<void> lock_for_reading(const std::filesystem::path& directory) {
  const auto file = directory / "lock";
  auto fd = open_file(file, O_RDONLY, true);
  if (!fd) return nullptr;  // a copy of a directory has none
  struct flock whole{};
  whole.l_type = F_RDLCK;
  whole.l_whence = SEEK_SET;
  if (::fcntl(fd.get(), F_OFD_SETLK, &whole) != 0) {
    if (errno != EAGAIN && errno != EACCES) fail_file(file, "lock", errno);
    throw storage_error(directory.string() + ": in use by a running node (process " + holder_of(fd, file, "unknown") +
                        "); stop the node first");
  }
  return std::make_shared<unique_fd>(std::move(fd));
}

std::string_view network_file_system(std::uint64_t type) {
  struct known {
    std::uint64_t type;
    std::string_view name;
  };
  static constexpr known all[] = {{0x6969, "NFS"},       {0xff534d42, "CIFS"}, {0xfe534d42, "SMB"}, {0x517b, "SMB"},
                                  {0x5346414f, "AFS"},   {0x73757245, "Coda"}, {0x564c, "NCP"},     {0xc36400, "Ceph"},
                                  {0xbd00bd0, "Lustre"}, {0x01021997, "9P"}};
  for (const auto& one : all)
    if (one.type == type) return one.name;
  return {};
}

std::string warn_of_network(const std::filesystem::path& directory) {
  struct statfs s;
  if (::statfs(directory.c_str(), &s) != 0) return {};
  // The kernel's number has 32 bits, whatever the sign of f_type.
  const auto name = network_file_system(static_cast<std::uint32_t>(s.f_type));
  if (name.empty()) return {};
  return directory.string() + ": is on a network file system (" + std::string(name) +
         "), where the database can be silently corrupted; give this node a local disk";
}

std::string check_free_space(const std::filesystem::path& directory, std::uint64_t have, std::uint64_t min_free,
                             bool has_data) {
  if (health::disk_budget(min_free).has_reserve(have)) return {};
  auto text = directory.string() + ": only " + std::to_string(have >> 20) +
              " MiB are free on its disk, but min-free-space is " + std::to_string(min_free >> 20) + " MiB; ";
  if (!has_data) throw storage_error(text + advice(ENOSPC));
  return text +
         "the node starts and trims its transaction log, unless the disk is full; if that is not enough, free some "
         "space" +
         ballast_hint(directory);
}

}  // namespace troupe::persistence
