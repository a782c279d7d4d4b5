#include "persistence/directory/older_copies.hpp"

#include "base/stored_number.hpp"
#include "persistence/store/hint_file.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t reach_bytes = sizeof(node_id) + sizeof(zxid_t);

std::filesystem::path original_of(const std::filesystem::path& directory) { return directory / "log" / "original"; }
std::filesystem::path reached_of(const std::filesystem::path& directory) { return directory / "log" / "reached"; }

}  // namespace

bool is_copy(const std::filesystem::path& directory, medium& on) {
  const auto said = read_hint(original_of(directory), on);
  if (said.size() != sizeof(std::uint64_t)) return said.size() > sizeof(std::uint64_t);
  const auto then = number_at<std::uint64_t>(said, 0);
  // A file system that told then, and does not now, is another one.
  return then != 0 && then != on.birth(original_of(directory));
}

void mark_original(const std::filesystem::path& directory, medium& on) {
  const auto name = original_of(directory);
  on.move(name, {});
  const auto mark = on.open(name, medium::mode::create);
  write_hint(*mark, stored_form(on.birth(name)));
  mark->sync();
  on.sync_directory(name.parent_path());
}

void mark_borrowed(const std::filesystem::path& directory, node_id owner, medium& on) {
  if (is_copy(directory, on)) return;
  const auto name = original_of(directory);
  const auto mark = on.open(name, medium::mode::create);
  write_hint(*mark, stored_form(on.birth(name)) + stored_form(owner));
  mark->sync();
  on.sync_directory(name.parent_path());
}

void return_borrowed(const std::filesystem::path& directory, node_id self, medium& on) {
  const auto name = original_of(directory);
  if (read_hint(name, on) == stored_form(on.birth(name)) + stored_form(self)) mark_original(directory, on);
}

std::string advice_on_copy(const std::filesystem::path& directory) {
  return directory.string() +
         ": these files are a copy, which may lack writes that this node has acknowledged, so the node serves only "
         "once "
         "every other voter is present. If a voter cannot come back, and this node never ran on later data, erase the "
         "original, delete " +
         original_of(directory).string() + " and restart the node";
}

std::vector<zab::reach> read_reached(const std::filesystem::path& directory, medium& on) {
  const auto said = read_hint(reached_of(directory), on);
  std::vector<zab::reach> all;
  for (std::size_t at = 0; at + reach_bytes <= said.size(); at += reach_bytes)
    all.push_back({number_at<node_id>(said, at), number_at<zxid_t>(said, at + sizeof(node_id))});
  return all;
}

void write_reached(const std::filesystem::path& directory, const std::vector<zab::reach>& all, medium& on) {
  std::string content;
  for (const auto& one : all) content += stored_form(one.node) + stored_form(one.zxid);
  write_hint(*on.open(reached_of(directory), medium::mode::create), content);
}

}  // namespace troupe::persistence
