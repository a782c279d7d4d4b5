#include "persistence/lmdb/read_ahead.hpp"

#include <fcntl.h>
#include <sys/sendfile.h>

#include <system_error>

#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

// Not POSIX_FADV_WILLNEED: of whatever range, Linux reads the first few megabytes, and into small pages, which cost more to map.
std::size_t read_into_cache(const std::filesystem::path& file, const std::stop_token& stop) {
  constexpr std::size_t bytes_at_once = std::size_t{1} << 20;
  const unique_fd from(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  const unique_fd nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  if (!from || !nowhere) return 0;
  ::posix_fadvise(from.get(), 0, 0, POSIX_FADV_SEQUENTIAL);
  std::size_t done = 0;
  while (!stop.stop_requested()) {
    const auto more = ::sendfile(nowhere.get(), from.get(), nullptr, bytes_at_once);
    if (more <= 0) break;
    done += static_cast<std::size_t>(more);
  }
  return done;
}

std::jthread prefetch_whole(table_store& store) {
  if (dynamic_cast<reads_ahead*>(&store) == nullptr) return {};
  try {
    return std::jthread([file = store.file()](const std::stop_token& stop) { read_into_cache(file, stop); });
  } catch (const std::system_error&) {
    return {};
  }
}

}  // namespace troupe::persistence
