#pragma once
/// Frees a large file in steps after another file has taken its name. A volume that discards freed blocks would otherwise discard them
/// all at once, and the syncs of the transaction log would wait for that.

#include <filesystem>
#include <functional>

#include "base/unique_fd.hpp"

namespace troupe::persistence {

class replaced_file {
 public:
  /// Construct this before the file is replaced. A file that cannot be opened is left to the file system.
  explicit replaced_file(std::filesystem::path);

  /// The replacement must be durable. The file stays intact if it has another name, or if it is open elsewhere, as in a backup.
  void free_in_steps(const std::function<void()>& after_step);

 private:
  std::filesystem::path name_;
  unique_fd file_;
};

}  // namespace troupe::persistence
