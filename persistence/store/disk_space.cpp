#include "persistence/store/disk_space.hpp"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <optional>

#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

struct measured_path {
  health::volume_space volume;
  std::uint64_t file_bytes = 0;
};

/// 0 if the directory belongs to no project, or if its file system has no projects.
std::uint64_t quota_project_of(const std::filesystem::path& directory) {
  const unique_fd descriptor(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  fsxattr attributes{};
  return descriptor && ::ioctl(descriptor.get(), FS_IOC_FSGETXATTR, &attributes) == 0 ? attributes.fsx_projid : 0;
}

/// Nothing, with errno set, if the path cannot be read.
std::optional<measured_path> measure_path(const std::filesystem::path& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0) return std::nullopt;
  measured_path out;
  // statvfs shows a project quota only for a directory. The file may be a symbolic link to another volume.
  auto directory = path;
  if (!S_ISDIR(found.st_mode)) {
    out.file_bytes = static_cast<std::uint64_t>(found.st_size);
    std::error_code error;
    directory = std::filesystem::canonical(path, error).parent_path();
    if (error || ::stat(directory.c_str(), &found) != 0) return std::nullopt;
  }
  struct statvfs system {};
  if (::statvfs(directory.c_str(), &system) != 0) return std::nullopt;
  const auto block_bytes = static_cast<std::uint64_t>(system.f_frsize);
  // Linux has device numbers of 32 bits.
  out.volume.id = quota_project_of(directory) << 32 | found.st_dev;
  out.volume.free_bytes = system.f_bavail * block_bytes;
  // A file system without such a limit reports 0.
  if (system.f_blocks != 0) out.volume.capacity_bytes = system.f_blocks * block_bytes;
  if (system.f_files != 0) out.volume.free_inodes = system.f_favail;
  return out;
}

measured_path measure_store(const std::filesystem::path& folder, const health::volume_space& data) {
  auto store = measure_path(folder / "data.mdb");
  if (!store) store = measure_path(folder).value_or(measured_path{data});
  // One volume gets one figure, although it was measured several times.
  if (store->volume.id == data.id) store->volume = data;
  return *store;
}

}  // namespace

health::volume_space measure_volume(const std::filesystem::path& path) {
  const auto found = measure_path(path);
  if (!found) fail_file(path, "read its free space", errno);
  return found->volume;
}

health::volumes measure_volumes(const std::filesystem::path& data_directory) {
  const auto data = measure_volume(data_directory);
  const auto log = measure_store(data_directory / "log", data);
  const auto checkpoint = measure_store(data_directory / "state", data);
  return {data, log.volume, checkpoint.volume, log.file_bytes, checkpoint.file_bytes};
}

bool has_read_only_volume(const std::filesystem::path& data_directory) {
  for (const auto& path : {data_directory, data_directory / "log", data_directory / "state"}) {
    struct statvfs system {};
    if (::statvfs(path.c_str(), &system) == 0 && (system.f_flag & ST_RDONLY) != 0) return true;
  }
  return false;
}

void limit_preallocation(int descriptor) {
  fsxattr attributes{};
  if (::ioctl(descriptor, FS_IOC_FSGETXATTR, &attributes) != 0) return;
  // XFS takes an extent size only for an empty file, and other file systems reject it.
  attributes.fsx_xflags |= FS_XFLAG_EXTSIZE;
  attributes.fsx_extsize = 1U << 20;
  ::ioctl(descriptor, FS_IOC_FSSETXATTR, &attributes);
}

}  // namespace troupe::persistence
