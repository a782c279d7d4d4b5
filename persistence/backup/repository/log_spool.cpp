#include "persistence/backup/repository/log_spool.hpp"

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

void log_spool::add(std::string records) {
  constexpr std::size_t max_memory_bytes = std::size_t{2} << 20;
  bytes_ += records.size();
  if (bytes_ <= max_memory_bytes) return first_parts_.push_back(std::move(records));
  if (!file_) open_file();
  later_parts_->add(part::records, records);
}

void log_spool::open_file() {
  file_ = std::make_unique<persistence::new_file>(name_);
  std::function<void(std::string_view)> write = [this](std::string_view bytes) {
    file_->write(bytes);
    on_growth_();
  };
  if (key_) {
    sealer_ = std::make_unique<sealer>(*key_, write);
    write = [this](std::string_view bytes) { sealer_->write(bytes); };
  }
  later_parts_ = std::make_unique<container_writer>(write, compression::fastest);
}

void log_spool::drain(const std::function<void(std::string_view)>& take) {
  for (const auto& records : first_parts_) take(records);
  if (!file_) return;
  later_parts_->finish();
  if (sealer_) sealer_->finish();
  const saved_file temporary(fetched(name_, true), name_.string(), key_, nullptr);
  file_->finish();
  const auto take_all = [&](container_reader& parts) {
    while (const auto next = parts.next()) take(next->second);
  };
  temporary.read(take_all, no_progress);
}

}  // namespace troupe::backup
