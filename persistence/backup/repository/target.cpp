#include "persistence/backup/repository/target.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <random>
#include <stdexcept>
#include <thread>

#include "persistence/backup/repository/base_names.hpp"
#include "persistence/backup/repository/manifest.hpp"
#include "persistence/backup/repository/private_directory.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/moving.hpp"

namespace troupe::backup {

namespace fs = std::filesystem;
using persistence::copy_durably;
using persistence::fail_file;
using persistence::storage_error;

namespace {

/// Nodes that stop together archive the same log file. With a common temporary name, one would publish another's incomplete copy.
void copy_beside_other_writers(const fs::path& made, const fs::path& to) {
  const fs::path own = to.string() + "~" + std::to_string(std::random_device()()) + ".unfinished";
  copy_durably(made, own);
  if (::rename(own.c_str(), to.c_str()) != 0) fail_file(to, "write", errno);
}

class directory_target : public target {
 public:
  explicit directory_target(const target_options& o)
      : directory_(o.directory), scratch_(o.scratch.empty() ? o.directory : o.scratch) {
    std::error_code error;
    if (fs::is_directory(directory_, error)) return;
    throw storage_error(directory_.string() + ": " + (error ? error.message() : "is not a directory") +
                        "; create or mount the backup repository (`troupe backup init` creates a new one)");
  }

  const fs::path& scratch() const override { return scratch_.path(); }

  void put(const fs::path& made, const std::string& name) override {
    const auto to = directory_ / name;
    share_with_nodes(made, name);
    if (::rename(made.c_str(), to.c_str()) != 0) {
      if (errno != EXDEV) fail_file(to, "write", errno);
      if (parse_log_name(name))
        copy_beside_other_writers(made, to);
      else
        copy_durably(made, to);
      fs::remove(made);
      share_with_nodes(to, name);
    }
    persistence::sync_directory(directory_);
  }

  fetched get(const std::string& name) const override { return {directory_ / name, false}; }

  std::vector<std::string> list() const override {
    std::vector<std::string> out;
    std::error_code ec;
    for (fs::directory_iterator at(directory_, ec), end; !ec && at != end; at.increment(ec))
      out.push_back(at->path().filename().string());
    if (ec) fail_file(directory_, "read", ec.value());
    return out;
  }

  void remove(const std::string& name) override {
    std::error_code ec;
    fs::remove(directory_ / name, ec);
    if (ec) fail_file(directory_ / name, "remove", ec.value());
  }

  void remove_unfinished() override {
    constexpr std::string_view suffix = ".unfinished";
    const auto long_ago = fs::file_time_type::clock::now() - std::chrono::hours(24);
    for (const auto& name : list()) {
      if (!name.ends_with(suffix)) continue;
      if (!is_repository_file(name.substr(0, std::min(name.find('~'), name.size() - suffix.size())))) continue;
      std::error_code gone;
      const auto changed = fs::last_write_time(directory_ / name, gone);
      if (!gone && changed < long_ago) remove(name);
    }
  }

  std::string place(const std::string& name) const override { return (directory_ / name).string(); }

  void share_with_node(const fs::path& data) override { node_data_ = data; }

 private:
  static uid_t user_of(const fs::path& file) {
    struct stat found{};
    return ::stat(file.c_str(), &found) == 0 ? found.st_uid : 0;
  }

  /// The nodes must be able to read what root puts by hand. They write to the directory as its owner, as members of its group, or
  /// because an ACL or its mode lets them. Failures are ignored, because some file systems have no owners or modes.
  void share_with_nodes(const fs::path& file, const std::string& name) const {
    struct stat parent{};
    if (::geteuid() != 0 || ::stat(directory_.c_str(), &parent) != 0) return;
    // Other users can replace the file by a link.
    const unique_fd fd(::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!fd) return;
    const bool has_znodes = name.ends_with(".backup") || name.ends_with(".log");
    auto user = parent.st_uid != 0 ? parent.st_uid : user_of(node_data_);
    if (user == 0 && !has_znodes) user = user_of(directory_ / name);
    mode_t mode = S_IRUSR | S_IWUSR;
    if ((parent.st_mode & S_IWGRP) != 0) mode |= S_IRGRP;
    if ((parent.st_mode & S_IWOTH) != 0 && !has_znodes) mode |= S_IROTH;
    [[maybe_unused]] const int ignored = ::fchown(fd.get(), user, parent.st_gid);
    struct stat given{};
    if (::fstat(fd.get(), &given) == 0 && given.st_gid == parent.st_gid) ::fchmod(fd.get(), mode);
  }

  fs::path directory_;
  private_directory scratch_;
  fs::path node_data_;
};

}  // namespace

void target::wait_for_listing() const { std::this_thread::sleep_for(std::chrono::seconds(1)); }

fetched::fetched(fetched&& other) noexcept
    : file_(std::move(other.file_)), temporary_(std::exchange(other.temporary_, false)) {}

fetched::~fetched() {
  std::error_code ignored;
  if (temporary_) fs::remove(file_, ignored);
}

fs::path scratch_directory(const target_options& options) {
  if (!options.scratch.empty()) return fs::absolute(options.scratch);
  const auto* named = std::getenv("TMPDIR");
  auto directory = fs::absolute(named != nullptr && *named != '\0' ? named : "/tmp");
  if (::access(directory.c_str(), W_OK) != 0)
    throw storage_error(directory.string() + ": temporary files cannot be written there; set TMPDIR");
  return directory;
}

bool is_repository_file(std::string_view name) {
  if (name == "proof.json" || is_lease_name(name) || parse_log_name(name)) return true;
  return is_backup_name(name, ".backup") || is_backup_name(name, ".json") || is_backup_name(name, ".claim");
}

void create_repository_directory(const fs::path& directory, const fs::path& node_data) {
  std::error_code error;
  if (!fs::create_directory(directory, error)) {
    if (error == std::errc::no_such_file_or_directory)
      throw storage_error(directory.string() + ": the parent directory is missing; create or mount it");
    if (error) fail_file(directory, "create", error.value());
    return;
  }
  struct stat owner{};
  if (::geteuid() != 0) return;
  if (::stat(node_data.c_str(), &owner) != 0 && ::stat((directory / "..").c_str(), &owner) != 0) return;
  // Some file systems have no owners.
  [[maybe_unused]] const int ignored = ::lchown(directory.c_str(), owner.st_uid, owner.st_gid);
}

std::unique_ptr<target> open_directory(const target_options& o) { return std::make_unique<directory_target>(o); }

std::unique_ptr<target> open_target(const target_options& o) {
  if ((o.directory.empty() && o.s3.url.empty()) == !o.commands.any())
    throw std::invalid_argument(
        "name the backup repository: either a directory or s3://bucket/prefix (--repository), or the commands put, "
        "get, list and remove");
  if (!o.s3.url.empty()) return open_s3(o);
  if (!o.directory.empty()) return open_directory(o);
  const auto& c = o.commands;
  if (c.put.empty() || c.get.empty() || c.list.empty() || c.remove.empty())
    throw std::invalid_argument("a repository command is missing; set all of put, get, list and remove");
  return open_commands(o);
}

}  // namespace troupe::backup
