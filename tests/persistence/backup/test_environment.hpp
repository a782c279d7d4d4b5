#pragma once
/// Real data directories, with the test's clock and with the nodes' records of their backups in memory.

#include <map>

#include "persistence/backup/operations/local_directories.hpp"
#include "persistence/backup/operations/manual_backup.hpp"

namespace troupe::backup {

struct test_environment : local_directories {
  store* named;  ///< null: no repository is named
  std::int64_t& clock_ms;
  std::map<std::filesystem::path, archive_state> records;
  std::function<void()> while_sleeping = [] {};
  std::string warnings;

  test_environment(store& repository, std::int64_t& clock) : named(&repository), clock_ms(clock) {}

  bool has_repository() const override { return named != nullptr; }
  store& repository() override { return *named; }
  std::uint32_t repository_location() const override { return 1; }
  archive_state read_archive_state(const std::filesystem::path& data) override { return records[data]; }
  void record_repository(const std::filesystem::path& data, std::uint64_t id, std::uint32_t location) override {
    records[data].repository_id = id;
    records[data].location = location;
  }
  std::int64_t now_ms() override { return clock_ms; }
  void sleep_ms(std::int64_t duration) override {
    clock_ms += duration;
    while_sleeping();
  }
  std::uint32_t random() override { return 1; }
  void warn(const std::string& text) override { warnings += text + "\n"; }
};

inline manifest back_up_by_hand(store& repository, const manual_backup_request& request, std::int64_t now_ms) {
  test_environment env(repository, now_ms);
  return manual_backup(env, request).execute();
}

}  // namespace troupe::backup
