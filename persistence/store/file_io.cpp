#include "persistence/store/file_io.hpp"

#include <fcntl.h>
#include <lmdb.h>
#include <mntent.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "persistence/store/ballast.hpp"

namespace troupe::persistence {

namespace {

/// Only a file of a node's data directory has one near it: a store of backups has none. It does not help a store on another disk.
std::string hint_of_ballast(const std::filesystem::path& file) {
  struct stat folder {};
  const bool knows_disk = ::stat(file.parent_path().c_str(), &folder) == 0;
  // A snapshot from the leader is written three levels below the data directory.
  const auto parent = file.parent_path();
  for (const auto& directory : {parent, parent.parent_path(), parent.parent_path().parent_path()}) {
    struct stat ballast {};
    if (directory.empty() || ::stat((directory / "ballast").c_str(), &ballast) != 0) continue;
    if (!knows_disk || ballast.st_dev == folder.st_dev) return ballast_hint(directory);
  }
  return {};
}

/// The type and the mount point, such as "fuse.s3fs at /data".
std::string file_system_of(const std::filesystem::path& file) {
  std::error_code ignored;
  const auto path = std::filesystem::weakly_canonical(std::filesystem::absolute(file, ignored), ignored).string();
  std::string found = "unknown";
  auto* mounts = ::setmntent("/proc/self/mounts", "re");
  if (mounts == nullptr) return found;
  mntent mount{};
  std::array<char, 4096> line{};
  for (std::size_t longest = 0; ::getmntent_r(mounts, &mount, line.data(), line.size()) != nullptr;) {
    const std::string point = mount.mnt_dir;
    if (point.size() < longest || (point != "/" && !path.starts_with(point + '/'))) continue;
    longest = point.size();
    found = mount.mnt_type + (" at " + point);
  }
  ::endmntent(mounts);
  return found;
}

bool lacks_inodes(const std::filesystem::path& file) {
  struct statvfs system {};
  // A file system without a limit on inodes reports 0 for both numbers.
  return ::statvfs(file.parent_path().c_str(), &system) == 0 && system.f_files != 0 && system.f_favail == 0;
}

}  // namespace

std::string advice(int error, const std::filesystem::path& file) {
  switch (error) {
    case EIO:  // LMDB reports a short write, which is what a full disk gives, as EIO
      return "the disk is failing or full: check the kernel log and the free space" + hint_of_ballast(file) +
             ", then start again";
    case ENOSPC:
    case EDQUOT:
      if (lacks_inodes(file)) return "the disk has run out of inodes (`df -i`): delete other files, then start again";
      return "the disk or a quota is full: free space" + hint_of_ballast(file) + ", then start again";
    case EFBIG:
      return "the file has reached the file size limit: raise the limit (`ulimit -f`, LimitFSIZE), then start again";
    case EACCES:
    case EPERM:
      return "make the path readable and writable for the user that Troupe runs as";
    case EROFS:
      return "mount the file system writable, or let the service write to this path. The kernel log shows whether a "
             "disk error has made it read-only";
    case ENOTDIR:
    case EISDIR:
      return "remove the conflicting file or directory, or configure another data directory";
    case ENOENT:
      return "check the configured path";
    case ENODEV:
      return "its file system (" + file_system_of(file) +
             ") does not support shared memory maps: put the data directory on a local file system such as ext4 or "
             "XFS, "
             "and in a container on a volume instead of a shared folder";
    case EMFILE:
    case ENFILE:
      return "raise the limit of open files";
    case ENOMEM:
      return "raise the limit of address space (ulimit -v), or configure a smaller map-size";
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH:
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_PANIC:
      return "the file is corrupt: " + std::string(resynchronise_advice);
    case MDB_MAP_FULL:
      return "configure a larger map-size";
    default:
      return "check the kernel log, then start again";
  }
}

void fail_file(const std::filesystem::path& file, std::string_view operation, int error_number) {
  throw storage_error(file.string() + ": cannot " + std::string(operation) + ": " + std::strerror(error_number) + "; " +
                      advice(error_number, file));
}

unique_fd open_file(const std::filesystem::path& file, int flags, bool missing_ok) {
  unique_fd fd(::open(file.c_str(), flags | O_CLOEXEC, 0600));
  if (!fd && !(missing_ok && errno == ENOENT)) fail_file(file, flags & O_CREAT ? "create" : "open", errno);
  return fd;
}

void write_at(const unique_fd& fd, const std::filesystem::path& file, std::string_view bytes, std::size_t offset) {
  while (!bytes.empty()) {
    auto n = ::pwrite(fd.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_file(file, "write", errno);
    if (n == 0) fail_file(file, "write", ENOSPC);
    bytes.remove_prefix(static_cast<std::size_t>(n)), offset += static_cast<std::size_t>(n);
  }
}

std::string read_at(const unique_fd& fd, const std::filesystem::path& file, std::size_t size, std::size_t offset) {
  std::string out(size, '\0');
  std::size_t have = 0;
  while (have < size) {
    auto n = ::pread(fd.get(), out.data() + have, size - have, static_cast<off_t>(offset + have));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_file(file, "read", errno);
    if (n == 0) break;
    have += static_cast<std::size_t>(n);
  }
  out.resize(have);
  return out;
}

void sync_data(const unique_fd& fd, const std::filesystem::path& file) {
  if (::fdatasync(fd.get()) != 0) fail_file(file, "sync", errno);
}

void sync_directory(const std::filesystem::path& directory) {
  auto fd = open_file(directory, O_RDONLY | O_DIRECTORY);
  if (::fsync(fd.get()) != 0) fail_file(directory, "sync", errno);
}

}  // namespace troupe::persistence
