#include "persistence/log/high_water.hpp"

#include <cstring>

#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

struct stored_mark {
  std::int64_t last;
  std::uint32_t current_epoch;
  std::uint32_t accepted_epoch;
};

}  // namespace

high_water::high_water(const std::filesystem::path& directory, medium& on) : slots_(directory / "high-water", on) {
  if (exists()) mark_ = read(directory, *slots_.value());
}

std::optional<high_water::mark> high_water::peek(const std::filesystem::path& directory, medium& on) {
  auto found = slot_file::peek(directory / "high-water", on);
  return found ? std::optional(read(directory, *found)) : std::nullopt;
}

high_water::mark high_water::read(const std::filesystem::path& directory, const std::string& stored) {
  stored_mark s;
  if (stored.size() != sizeof s) throw data_damage((directory / "high-water").string() + ": has an unknown format");
  std::memcpy(&s, stored.data(), sizeof s);
  return {s.last, s.current_epoch, s.accepted_epoch};
}

void high_water::raise(mark m) {
  if (exists() && m == mark_) return;
  write(m, !exists());
}

void high_water::lower(mark m) { write(m, true); }

void high_water::write(mark m, bool durable) {
  stored_mark s{m.last, m.current_epoch, m.accepted_epoch};
  slots_.write({reinterpret_cast<const char*>(&s), sizeof s}, durable);
  mark_ = m;
}

}  // namespace troupe::persistence
