#include "persistence/backup/repository/container.hpp"

#include <doctest/doctest.h>

#include <random>
#include <stdexcept>
#include <vector>

namespace troupe::backup {
namespace {

std::vector<std::string> parts_of_several_jobs() {
  std::minstd_rand random(1);
  std::vector<std::string> parts(40, std::string(100'000, '\0'));
  for (auto& rows : parts)
    for (auto& byte : rows) byte = static_cast<char>('a' + random() % 26);
  return parts;
}

void compress_with_threads(const std::vector<std::string>& parts, const std::function<void(std::string_view)>& out) {
  container_writer writer(out, compression::threaded);
  for (const auto& rows : parts) writer.add(part::rows, rows);
  writer.finish("label");
}

}  // namespace

TEST_CASE("threads compress the same parts to the same file, which a reader takes like any other") {
  const auto parts = parts_of_several_jobs();
  std::string file;
  std::string again;
  compress_with_threads(parts, [&](std::string_view bytes) { file += bytes; });
  compress_with_threads(parts, [&](std::string_view bytes) { again += bytes; });
  CHECK((file == again));  // A retried upload shares the claim of an equal file.
  std::string_view unread = file;
  container_reader reader([&] { return std::exchange(unread, {}); });
  std::vector<std::string> found;
  while (auto next = reader.next()) found.push_back(std::move(next->second));
  CHECK((found == parts));
  CHECK(reader.label() == "label");
}

TEST_CASE("a full disk ends a compression whose threads are still busy") {
  std::size_t written_bytes = 0;
  const auto write = [&](std::string_view bytes) {
    written_bytes += bytes.size();
    if (written_bytes > 500'000) throw std::runtime_error("full");
  };
  CHECK_THROWS_WITH(compress_with_threads(parts_of_several_jobs(), write), "full");
}

}  // namespace troupe::backup
