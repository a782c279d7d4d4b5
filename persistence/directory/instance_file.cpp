#include "persistence/directory/instance_file.hpp"

#include "base/crc32c.hpp"
#include "base/hex.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t longest_instance_line = 1024;

std::filesystem::path instance_path(const std::filesystem::path& directory) { return directory / "log" / "instance"; }

std::string first_line_of(const file& from) {
  const auto text = from.read_at(longest_instance_line, 0);
  return text.substr(0, text.find('\n'));
}

std::string instance_line(zab::instance_id instance) {
  const auto id = zab::instance_text(instance);
  return id + ' ' + to_hex_digits(crc32c(id), 8);
}

}  // namespace

zab::instance_id read_instance(const std::filesystem::path& directory, medium& on) {
  const auto stored = on.open(instance_path(directory), medium::mode::read);
  if (!stored) return 0;
  const auto line = first_line_of(*stored);
  const auto id = parse_hex_digits(line.substr(0, line.find(' '))).value_or(0);
  return line == instance_line(id) ? id : 0;
}

established_instance establish_instance(const std::filesystem::path& directory, bool copied, bool has_data,
                                        medium& on) {
  if (copied) return {zab::make_instance(on.fresh_id(), has_data)};
  established_instance result{read_instance(directory, on)};
  if (result.id != 0) return result;
  if (on.exists(instance_path(directory))) {
    result.warning = instance_path(directory).string() +
                     ": is corrupt, so this node gets a new instance id. It votes again once the other voters have "
                     "committed that id";
  }
  result.id = zab::make_instance(on.fresh_id(), has_data);
  write_instance(directory, result.id, on);
  return result;
}

void write_instance(const std::filesystem::path& directory, zab::instance_id instance, medium& on) {
  on.replace(instance_path(directory), instance_line(instance) + "\n");
}

}  // namespace troupe::persistence
