#pragma once
/// The commit point: the zxid of the last transaction that this node has delivered. That transaction is committed and in the
/// node's own log. After a restart the node replays its log up to the commit point without a leader, and refuses to truncate
/// below it.
///
///   DIR/log/committed   i64 zxid, in a hint file (persistence/store/hint_file.hpp)
///
/// The file is never synced. It survives the end of the process at once, and a power failure after the kernel's write-back.
/// An older value, or none, is safe: the node then knows less about what is committed. Earlier releases ignore the file and
/// leave an older value in it.

#include <filesystem>
#include <memory>

#include "persistence/store/medium.hpp"
#include "schema/ids.hpp"

namespace troupe::persistence {

std::filesystem::path commit_point_path(const std::filesystem::path& data_directory);

/// 0 if the file is missing or corrupt.
zxid_t read_commit_point(const std::filesystem::path& data_directory, medium& = system_medium());

/// For one thread at a time. The first write opens the file.
class commit_point_writer {
 public:
  explicit commit_point_writer(const std::filesystem::path& data_directory, medium& on = system_medium())
      : path_(commit_point_path(data_directory)), medium_(on) {}

  void write(zxid_t);

 private:
  std::filesystem::path path_;
  medium& medium_;
  std::unique_ptr<file> file_;
};

}  // namespace troupe::persistence
