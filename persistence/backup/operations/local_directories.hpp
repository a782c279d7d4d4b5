#pragma once
/// The environment of a real machine: its data directories and its clock. It has no repository.

#include <random>
#include <thread>

#include "base/clock.hpp"
#include "persistence/backup/operations/environment.hpp"

namespace troupe::backup {

class local_directories : public environment {
 public:
  bool has_repository() const override { return false; }
  store& repository() override { throw std::logic_error("only a command reads the repository"); }
  std::uint32_t repository_location() const override { return 0; }
  archive_state read_archive_state(const std::filesystem::path& data) override;
  void record_repository(const std::filesystem::path& data, std::uint64_t id, std::uint32_t location) override;
  persistence::medium& medium_of(const std::filesystem::path&) override;
  node_files open_node(const std::filesystem::path& data) override;
  void sync_journal(const std::filesystem::path& data) override;
  std::unique_ptr<persistence::survivors> open_survivors(const std::vector<std::filesystem::path>& data,
                                                         const progress& told) override;
  std::filesystem::path canonical(const std::filesystem::path& data) override;
  void require_usable(const std::filesystem::path& data, bool replace) override;
  std::filesystem::path create(const persistence::founding& to, const checkpoint_writer& fill) override;
  std::int64_t now_ms() override { return system_clock_ms(); }
  void sleep_ms(std::int64_t duration) override { std::this_thread::sleep_for(std::chrono::milliseconds(duration)); }
  std::uint32_t random() override { return std::random_device{}(); }
};

}  // namespace troupe::backup
