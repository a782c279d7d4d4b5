#include "persistence/directory/instance_file.hpp"

#include "base/hex.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t longest_instance_line = 1024;

std::filesystem::path instance_path(const std::filesystem::path& directory) { return directory / "log" / "instance"; }
std::filesystem::path retired_path(const std::filesystem::path& directory) { return directory / "log" / "retired"; }

std::string first_line_of(const file& from) {
  const auto text = from.read_at(longest_instance_line, 0);
  return text.substr(0, text.find('\n'));
}

}  // namespace

zab::instance_id establish_instance(const std::filesystem::path& directory, bool copied, bool has_data, medium& on) {
  if (copied) return zab::make_instance(on.fresh_id(), has_data);
  const auto stored = on.open(instance_path(directory), medium::mode::read);
  auto instance = stored ? parse_hex_digits(first_line_of(*stored)).value_or(0) : 0;
  if (instance != 0) return instance;
  instance = zab::make_instance(on.fresh_id(), has_data);
  write_instance(directory, instance, on);
  return instance;
}

void write_instance(const std::filesystem::path& directory, zab::instance_id instance, medium& on) {
  on.replace(instance_path(directory), zab::instance_text(instance) + "\n");
}

void mark_retired(const std::filesystem::path& directory, const std::string& reason, medium& on) {
  on.replace(retired_path(directory), reason + "\n");
}

void refuse_retired(const std::filesystem::path& directory, medium& on) {
  if (const auto reason = on.open(retired_path(directory), medium::mode::read))
    throw storage_error(directory.string() + ": " + first_line_of(*reason));
}

}  // namespace troupe::persistence
