#pragma once
/// Holds the transaction log of a base backup until the checkpoint has been copied. A long log goes to a temporary file, which has a
/// checksum and is encrypted like the backup, because it may be inside the repository.

#include <vector>

#include "persistence/backup/repository/container.hpp"
#include "persistence/backup/repository/sealing.hpp"
#include "persistence/store/new_file.hpp"

namespace troupe::backup {

class log_spool {
 public:
  /// `on_growth` is called whenever the file grows, and may throw.
  log_spool(std::filesystem::path name, std::optional<secret> key, std::function<void()> on_growth)
      : name_(std::move(name)), key_(std::move(key)), on_growth_(std::move(on_growth)) {}

  void add(std::string records);
  /// Passes on all parts in their order, and removes the file. Call it once.
  void drain(const std::function<void(std::string_view)>&);

 private:
  void open_file();

  std::filesystem::path name_;
  std::optional<secret> key_;
  std::function<void()> on_growth_;
  std::vector<std::string> first_parts_;
  std::size_t bytes_ = 0;
  std::unique_ptr<persistence::new_file> file_;
  std::unique_ptr<sealer> sealer_;
  std::unique_ptr<container_writer> later_parts_;
};

}  // namespace troupe::backup
