#pragma once
/// The real machine, for the operations in persistence/backup.

#include "persistence/backup/operations/local_directories.hpp"
#include "tools/commands/backup/backup_place.hpp"

namespace troupe::tools {

class command_environment final : public backup::local_directories {
 public:
  /// Opens the repository for reading when it is first used.
  explicit command_environment(const backup_place& place) : place_(place) {}
  command_environment(const backup_place& place, backup::store& opened) : place_(place), store_(&opened) {}
  command_environment(const command_environment&) = delete;

  bool has_repository() const override;
  backup::store& repository() override;
  std::uint32_t repository_location() const override;
  void warn(const std::string& text) override;

 private:
  const backup_place& place_;
  std::optional<backup::store> opened_;
  backup::store* store_ = nullptr;
};

}  // namespace troupe::tools
