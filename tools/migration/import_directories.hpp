#pragma once
/// The `--into` directories of one import, which are all checked before the first is written.

#include <filesystem>
#include <vector>

namespace troupe::migration {

class import_directories {
 public:
  /// Throws persistence::storage_error unless the directory is empty, can be written, and overlaps no earlier one.
  void add(const std::filesystem::path&);

 private:
  std::vector<std::filesystem::path> resolved_;
};

}  // namespace troupe::migration
