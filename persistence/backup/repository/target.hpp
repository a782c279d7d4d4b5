#pragma once
/// Where backups are kept: files by name. A directory, an S3 bucket, or whatever commands of the user's reach.

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::backup {

/// A file to read; if it was fetched for that, it goes with this object.
class fetched {
 public:
  fetched(std::filesystem::path file, bool temporary) : file_(std::move(file)), temporary_(temporary) {}
  fetched(fetched&& other) noexcept;
  fetched& operator=(fetched&&) = delete;
  ~fetched();
  const std::filesystem::path& file() const { return file_; }

 private:
  std::filesystem::path file_;
  bool temporary_;
};

/// Whether the configured Object Lock and server-side encryption take effect.
struct protection_verdict {
  std::string problem{};   ///< with the remedy; empty: they do, or none is configured
  bool is_absent = false;  ///< false with a problem: the test could not tell
};

/// All throw persistence::storage_error, which says what to do.
class target {
 public:
  virtual ~target() = default;
  /// Where files are made before they are put. No other program uses this directory.
  virtual const std::filesystem::path& scratch() const = 0;
  /// `made` is in scratch(), whole and on the disk. Afterwards it is there under its name, and no more in scratch().
  virtual void put(const std::filesystem::path& made, const std::string& name) = 0;
  virtual fetched get(const std::string& name) const = 0;
  /// Announces the next calls of `get`, in their order, so that several files can be in flight. It holds until the next listing.
  virtual void read_ahead(const std::vector<std::string>& /*names*/) const {}
  virtual std::vector<std::string> list() const = 0;
  /// Lets time pass before a listing that has lagged behind an upload is repeated.
  virtual void wait_for_listing() const;
  /// Nothing happens if there is none.
  virtual void remove(const std::string& name) = 0;
  /// Removes what a `put` that was killed has left in the repository, once it is too old to be in progress.
  virtual void remove_unfinished() {}
  /// Why removing files may free no space, and the remedy; empty if no reason is known.
  virtual std::string retention_warning() const { return {}; }
  /// Writes a small file, and asks how it is stored. Does not throw.
  virtual protection_verdict test_protection() { return {}; }
  /// Names the data directory of a node that must be able to read what this process puts.
  virtual void share_with_node(const std::filesystem::path& /*data*/) {}
  virtual std::string place(const std::string& name) const = 0;  ///< for messages
};

/// `command` with %f, %p and %% replaced runs in `scratch`; see below.
struct target_commands {
  std::string put, get, list, remove;
  bool any() const { return !put.empty() || !get.empty() || !list.empty() || !remove.empty(); }
};

struct s3_options {
  std::string url;  ///< "s3://bucket/prefix"
  std::string endpoint, region;
  std::filesystem::path ca_file, credentials_file;
  std::string addressing{};  ///< "path" or "virtual-host"; empty: by the endpoint
  bool instance_role = false;
  std::string encryption{}, kms_key{};
  std::string lock_mode{};  ///< "governance" or "compliance"; empty: the bucket's default retention
  std::int64_t lock_for_ms = 0;
  std::int64_t as_of_ms = 0;  ///< reads a versioned bucket as it was at this time; 0: as it is
};

struct target_options {
  std::filesystem::path directory;  ///< empty: S3, or the commands
  s3_options s3;
  target_commands commands;
  /// The parent of target::scratch(). Empty: `directory`, or else the system's directory for temporary files.
  std::filesystem::path scratch;
  std::int64_t patience_ms = std::int64_t{60} * 60 * 1000;  ///< a command that takes longer is ended
  /// Asked while a command runs: true ends it.
  std::function<bool()> cancelled = [] { return false; };
};

/// `options.scratch`, or the system's directory for temporary files. Throws persistence::storage_error.
std::filesystem::path scratch_directory(const target_options& options);

/// True for the names of base backups, manifests, log files and the record of the last restore test.
bool is_repository_file(std::string_view name);

/// Does nothing if the directory exists. Its parent must exist, because that is usually the mount point. What root creates goes to the
/// owner of the node's data directory, or else to the owner of the parent. Throws persistence::storage_error.
void create_repository_directory(const std::filesystem::path& directory, const std::filesystem::path& node_data);

/// A directory, which must be there. What root puts there stays readable for the nodes.
std::unique_ptr<target> open_directory(const target_options&);

/// Each command is run by /bin/sh: %f is a file's name, %p the path of a local file, relative to the directory that the
/// command is run in, %% a percent sign. `put` copies %p to %f, `get` %f to %p, `list` prints a name a line, `remove` removes
/// %f. Exit code 0: done.
std::unique_ptr<target> open_commands(const target_options&);

/// Throws std::invalid_argument if the URL, the endpoint or the region is malformed.
std::unique_ptr<target> open_s3(const target_options&);

/// The one that the options name. Throws std::invalid_argument, which says what is missing.
std::unique_ptr<target> open_target(const target_options&);

}  // namespace troupe::backup
