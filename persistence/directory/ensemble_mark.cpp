#include "persistence/directory/ensemble_mark.hpp"

#include <fcntl.h>

#include "persistence/store/new_file.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t longest_mark = 64;

}  // namespace

std::string read_mark(const std::filesystem::path& directory) {
  const auto name = directory / mark_file;
  const auto fd = open_file(name, O_RDONLY, true);
  if (!fd) return {};
  auto text = read_at(fd, name, longest_mark, 0);
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text;
}

void write_mark(const std::filesystem::path& directory, const std::string& mark) {
  if (mark.empty()) return;
  new_file file(directory / mark_file);
  file.write(mark + "\n");
  file.finish();
}

}  // namespace troupe::persistence
