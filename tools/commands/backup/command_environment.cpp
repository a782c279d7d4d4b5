#include "tools/commands/backup/command_environment.hpp"

#include <random>
#include <thread>

#include "actors/backup/archive_file.hpp"
#include "actors/backup/backup_repository.hpp"
#include "base/clock.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

bool command_environment::has_repository() const { return place_.is_named(); }

backup::store& command_environment::repository() {
  if (store_ == nullptr) store_ = &opened_.emplace(open_store(place_, true));
  return *store_;
}

std::uint32_t command_environment::repository_location() const { return backup_service::location_of(place_.config); }

backup::archive_state command_environment::read_archive_state(const std::filesystem::path& data) {
  return actors::read_archive_file(data).record.state;
}

void command_environment::record_repository(const std::filesystem::path& data, std::uint64_t id,
                                            std::uint32_t location) {
  actors::start_archive_file(data, id, location);
}

std::int64_t command_environment::now_ms() { return system_clock_ms(); }

void command_environment::sleep_ms(std::int64_t duration) {
  std::this_thread::sleep_for(std::chrono::milliseconds(duration));
}

std::uint32_t command_environment::random() { return std::random_device{}(); }

void command_environment::warn(const std::string& text) {
  erase_progress_line();
  complain(text);
}

}  // namespace troupe::tools
