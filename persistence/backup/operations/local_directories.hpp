#pragma once
/// The part of an environment that handles data directories in the operating system's file system.

#include "persistence/backup/operations/environment.hpp"

namespace troupe::backup {

class local_directories : public environment {
 public:
  persistence::medium& medium_of(const std::filesystem::path&) override;
  node_files open_node(const std::filesystem::path& data) override;
  void sync_journal(const std::filesystem::path& data) override;
  std::unique_ptr<persistence::survivors> open_survivors(const std::vector<std::filesystem::path>& data,
                                                         const progress& told) override;
  std::filesystem::path canonical(const std::filesystem::path& data) override;
  void require_usable(const std::filesystem::path& data, bool replace) override;
  std::filesystem::path create(const persistence::founding& to, const checkpoint_writer& fill) override;
};

}  // namespace troupe::backup
