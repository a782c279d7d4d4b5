#include "persistence/directory/member_memory_file.hpp"

#include "base/stored_number.hpp"
#include "persistence/store/hint_file.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t entry_bytes = sizeof(node_id) + 2 * sizeof(std::uint64_t);

std::filesystem::path file_in(const std::filesystem::path& directory) { return directory / "log" / "memory"; }

}  // namespace

std::vector<health::member_memory> read_member_memories(const std::filesystem::path& directory, medium& on) {
  const auto content = read_hint(file_in(directory), on);
  std::vector<health::member_memory> all;
  for (std::size_t at = 0; at + entry_bytes <= content.size(); at += entry_bytes) {
    const auto bytes_at = at + sizeof(node_id);
    all.push_back({number_at<node_id>(content, at), number_at<std::uint64_t>(content, bytes_at),
                   number_at<std::uint64_t>(content, bytes_at + sizeof(std::uint64_t))});
  }
  return all;
}

void write_member_memories(const std::filesystem::path& directory, const std::vector<health::member_memory>& all,
                           medium& on) {
  std::string content;
  for (const auto& one : all) content += stored_form(one.node) + stored_form(one.bytes) + stored_form(one.version);
  write_hint(*on.open(file_in(directory), medium::mode::create), content);
}

}  // namespace troupe::persistence
