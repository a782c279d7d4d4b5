#include "persistence/directory/data_directory.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "persistence/directory/older_copies.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/slot_file.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t max_ensemble_name = 255;

// u8 level, u8 node id, ensemble name. The level is that of the ensemble when its node last marked it. The first release
// takes it for the number of a format, and refuses every other.
std::string identity_of(const std::string& ensemble, node_id self) {
  if (ensemble.empty() || ensemble.size() > max_ensemble_name)
    throw storage_error("the ensemble's name must have 1 to 255 bytes, has " + std::to_string(ensemble.size()));
  if (self == 0) throw storage_error("the node's id must be 1 to 255");
  return {std::string{'\1', static_cast<char>(self)} + ensemble};
}

level_t level_of(std::string_view identity) { return static_cast<unsigned char>(identity[0]); }

/// That of a directory which was founded names none (founding.hpp).
bool names_node(const std::optional<std::string>& identity) {
  return identity && identity->size() >= 3 && (*identity)[1] != 0;
}

std::string describe(std::string_view identity) {
  return "node " + std::to_string(static_cast<unsigned char>(identity[1])) + " of ensemble '" +
         std::string(identity.substr(2)) + "'";
}

/// Empty if nobody can tell.
std::string owner_of(const std::filesystem::path& directory) {
  try {
    const auto identity = slot_file::peek(directory / "identity");
    return names_node(identity) ? describe(*identity) : "";
  } catch (const data_damage&) {
    return {};
  }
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

bool check_identity(const std::filesystem::path& directory, const std::string& ensemble, node_id self, medium& on) {
  auto wanted = identity_of(ensemble, self);
  auto file = directory / "identity";
  auto found = slot_file::peek(file, on);
  bool data = false;
  for (auto part : {"log", "state"}) data |= on.exists(directory / part / "data.mdb");
  if (!found) {
    if (data) throw data_damage(file.string() + ": missing, although the directory contains data");
    return false;
  }
  if (found->size() < 3 || (*found)[0] == 0) throw storage_error(file.string() + ": has an unknown format");
  if (level_of(*found) > known_level)
    throw storage_error(directory.string() + ": " + too_old_for(level_of(*found), known_level));
  if (found->substr(1) != wanted.substr(1))
    throw storage_error(directory.string() + ": belongs to " + describe(*found) + ", this is " + describe(wanted) +
                        "; correct the configured id, ensemble or data directory");
  return data;  // the first start did not end: that the file can be read does not say that it is on the disk
}

std::string describe_owner(const std::filesystem::path& directory, medium& on) {
  const auto identity = slot_file::peek(directory / "identity", on);
  return names_node(identity) ? describe(*identity) : "an unassigned node";
}

void make_directory(const std::filesystem::path& given) {
  if (std::filesystem::is_directory(given)) return;
  // With a slash at its end it would be its own parent, and be made with that one's mode.
  const auto directory = given.has_filename() ? given : given.parent_path();
  auto parent = std::filesystem::absolute(directory).parent_path();
  std::error_code ec;
  std::filesystem::create_directories(parent, ec);
  if (ec) fail_file(parent, "create", ec.value());
  if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) fail_file(directory, "create", errno);
  sync_directory(parent);
}

std::shared_ptr<void> lock_directory(const std::filesystem::path& directory) {
  auto file = directory / "lock";
  auto fd = open_file(file, O_RDWR | O_CREAT);
  struct flock whole {};
  whole.l_type = F_WRLCK, whole.l_whence = SEEK_SET;
  // Of the open file description: a lock of the process would be lost when anything in it closes the file.
  if (::fcntl(fd.get(), F_OFD_SETLK, &whole) != 0) {
    if (errno != EAGAIN && errno != EACCES) fail_file(file, "lock", errno);
    whole.l_type = F_WRLCK;
    if (::fcntl(fd.get(), F_OFD_GETLK, &whole) == 0 && whole.l_type == F_RDLCK)
      throw storage_error(directory.string() +
                          ": another command, such as `troupe log`, is reading it; wait until that command finishes");
    auto holder = read_at(fd, file, 32, 0);
    while (!holder.empty() && holder.back() == '\n') holder.pop_back();
    throw storage_error(directory.string() + ": in use by process " + (holder.empty() ? "(unknown)" : holder) +
                        "; stop it, or give this node a data directory of its own");
  }
  if (::ftruncate(fd.get(), 0) != 0) fail_file(file, "truncate", errno);
  write_at(fd, file, std::to_string(::getpid()) + "\n", 0);
  return std::make_shared<unique_fd>(std::move(fd));
}

void write_identity(const std::filesystem::path& directory, const std::string& ensemble, node_id self, medium& on) {
  slot_file file(directory / "identity", on);
  auto identity = identity_of(ensemble, self);
  file.write(identity, true);  // twice: both slots
  file.write(identity, true);
  on.sync_directory(directory);
}

bool is_of_another_member(const std::filesystem::path& directory, const std::string& ensemble, node_id self) {
  if (owner_of(directory).empty()) return false;
  const auto identity = slot_file::peek(directory / "identity").value();
  return level_of(identity) <= known_level && static_cast<node_id>(identity[1]) != self &&
         identity.substr(2) == ensemble;
}

void reassign_directory(const std::filesystem::path& directory, node_id self) {
  const auto former_owner = owner_of(directory);
  mark_borrowed(directory, static_cast<node_id>(slot_file::peek(directory / "identity").value()[1]));
  // The directory's own identity comes last, so that the next start repeats an interrupted run.
  for (const auto& part : {directory / "log", directory / "state", directory}) {
    if (owner_of(part) != former_owner) continue;
    auto identity = slot_file::peek(part / "identity").value();
    identity[1] = static_cast<char>(self);
    slot_file both(part / "identity", system_medium());
    both.write(identity, true);
    both.write(identity, true);
  }
  return_borrowed(directory, self);
}

std::string foreign_part(const std::filesystem::path& directory) {
  const auto ours = owner_of(directory);
  if (ours.empty()) return {};
  for (const auto* part : {"log", "state"})
    if (const auto its = owner_of(directory / part); !its.empty() && its != ours)
      return (directory / part).string().append(": belongs to ").append(its).append(", this is ").append(ours);
  return {};
}

void identify_parts(const std::filesystem::path& directory, const std::string& ensemble, node_id self) {
  for (const auto* part : {"log", "state"}) {
    if (!owner_of(directory / part).empty()) continue;
    system_medium().move(directory / part / "identity", {});  // one that can't be read
    write_identity(directory / part, ensemble, self);
  }
}

void mark_level(const std::filesystem::path& directory, level_t level, medium& on) {
  auto file = directory / "identity";
  auto identity = slot_file::peek(file, on);
  if (!identity || identity->size() < 3) throw storage_error(file.string() + ": missing or corrupt while in use");
  slot_file both(file, on);  // opening syncs a mark that a killed process left in the page cache
  if (level_of(*identity) >= level) return;
  (*identity)[0] = static_cast<char>(level);
  both.write(*identity, true);
  both.write(*identity, true);
}

level_t marked_level(const std::filesystem::path& directory, medium& on) {
  auto identity = slot_file::peek(directory / "identity", on);
  return identity && identity->size() >= 3 ? level_of(*identity) : level_t{0};
}

void require_known_level(const std::filesystem::path& directory) {
  level_t level = 0;
  try {
    level = marked_level(directory);
  } catch (const data_damage&) {
    return;  // whoever reads on may still find good data
  }
  if (level > known_level) throw storage_error(directory.string() + ": " + too_old_for(level, known_level));
}

void mark_new(const std::filesystem::path& directory, medium& on) {
  on.open(directory / "new", medium::mode::create);
  on.sync_directory(directory);
}

bool is_marked_new(const std::filesystem::path& directory, medium& on) { return on.exists(directory / "new"); }

void forget_new(const std::filesystem::path& directory, medium& on) {
  if (is_marked_new(directory, on)) on.move(directory / "new", {});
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

std::uint64_t free_bytes(const std::filesystem::path& directory) {
  struct statvfs s;
  if (::statvfs(directory.c_str(), &s) != 0) fail_file(directory, "read its free space", errno);
  return static_cast<std::uint64_t>(s.f_bavail) * s.f_frsize;
}

std::string check_free_space(const std::filesystem::path& directory, std::uint64_t have, std::uint64_t min_free,
                             bool has_data) {
  if (have >= min_free) return {};
  auto text = directory.string() + ": only " + std::to_string(have >> 20) +
              " MiB are free on its disk, but min-free-space is " + std::to_string(min_free >> 20) + " MiB; ";
  if (!has_data) throw storage_error(text + advice(ENOSPC));
  return text +
         "the node starts and trims its transaction log; if that is not enough, free some space (removing the file "
         "`ballast` " +
         "of the data directory frees 64 MiB)";
}

void create_ballast(const std::filesystem::path& directory, std::uint64_t min_free) {
  auto file = directory / "ballast";
  struct stat st;
  if (::stat(file.c_str(), &st) == 0 && static_cast<std::uint64_t>(st.st_size) >= ballast_bytes) return;
  if (free_bytes(directory) < min_free + 2 * ballast_bytes) return;
  auto fd = open_file(file, O_RDWR | O_CREAT);
  // A file system without fallocate (EOPNOTSUPP) goes without: zeros may be stored as nothing there.
  if (::fallocate(fd.get(), 0, 0, static_cast<off_t>(ballast_bytes)) != 0) ::unlink(file.c_str());
}

}  // namespace troupe::persistence
