#include "persistence/directory/ensemble_mark.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t longest_mark = 64;

}  // namespace

std::string read_mark(const std::filesystem::path& directory, medium& on) {
  const auto from = on.open(directory / mark_file, medium::mode::read);
  if (!from) return {};
  auto text = from->read_at(longest_mark, 0);
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text;
}

void write_mark(const std::filesystem::path& directory, const std::string& mark, medium& on) {
  if (!mark.empty()) on.replace(directory / mark_file, mark + "\n");
}

}  // namespace troupe::persistence
