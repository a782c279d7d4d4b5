#include "tools/shell/files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "tools/shell/arguments.hpp"

namespace troupe::tools::cli {

std::string read_file(const std::string& name) {
  const auto refuse = [&] { throw command_error("cannot read " + name + ": " + std::strerror(errno)); };
  const int fd = name == "-" ? ::dup(STDIN_FILENO) : ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) refuse();
  std::string data;
  std::array<char, 64 << 10> piece;
  for (;;) {
    const auto n = ::read(fd, piece.data(), piece.size());
    if (n > 0) {
      data.append(piece.data(), static_cast<std::size_t>(n));
    } else if (n == 0 || errno != EINTR) {
      const int error = n == 0 ? 0 : errno;
      ::close(fd);
      if ((errno = error) != 0) refuse();
      return data;
    }
  }
}

void write_file(const std::string& name, const std::string& data, bool secret) {
  const int fd = ::open(name.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, secret ? 0600 : 0666);
  std::size_t written = 0;
  while (fd >= 0 && written < data.size()) {
    const auto n = ::write(fd, data.data() + written, data.size() - written);
    if (n < 0 && errno != EINTR) break;
    if (n > 0) written += static_cast<std::size_t>(n);
  }
  const int error = errno;
  const bool done = fd >= 0 && written == data.size() && ::close(fd) == 0;
  if (!done) throw command_error("cannot write " + name + ": " + std::strerror(error));
}

}  // namespace troupe::tools::cli
