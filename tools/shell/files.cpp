#include "tools/shell/files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/unique_fd.hpp"
#include "tools/shell/arguments.hpp"

namespace troupe::tools::cli {

std::string read_file(const std::string& name) {
  const auto refuse = [&] { throw command_error("cannot read " + name + ": " + std::strerror(errno)); };
  const unique_fd file(name == "-" ? ::dup(STDIN_FILENO) : ::open(name.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) refuse();
  std::string data;
  std::array<char, 64 << 10> piece;
  while (data.size() <= max_input_bytes) {
    const auto n = ::read(file.get(), piece.data(), piece.size());
    if (n == 0) return data;
    if (n < 0 && errno != EINTR) refuse();
    if (n > 0) data.append(piece.data(), static_cast<std::size_t>(n));
  }
  throw command_error(name + " is larger than " + std::to_string(max_input_mib) + " MiB, the limit for a file",
                      "Name a smaller file. A node accepts requests up to max-request-size, by default 1 MiB");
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
