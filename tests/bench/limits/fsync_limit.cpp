/// The limit of durable commits: fsync_limit DIRECTORY [SECONDS] appends records of 256 bytes to a file there and syncs, with 1, 8,
/// 64 and 512 records at a time: to a file that grows, and to one that was written with zeros before, of which only data is synced.

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <system_error>
#include <vector>

namespace {

constexpr std::size_t record_size = 256;
constexpr std::size_t zeroed_size = 128 << 20;

void check(bool good, const std::string& what) {
  if (!good) throw std::system_error(errno, std::generic_category(), what);
}

class scratch_file {
 public:
  explicit scratch_file(const std::string& path)
      : path_(path), fd_(open(path.c_str(), O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600)) {
    check(fd_ >= 0, path);
  }
  scratch_file(const scratch_file&) = delete;
  scratch_file& operator=(const scratch_file&) = delete;
  ~scratch_file() {
    close(fd_);
    unlink(path_.c_str());
  }

  void write_at(std::size_t at, const std::string& bytes) const {
    check(pwrite(fd_, bytes.data(), bytes.size(), off_t(at)) == ssize_t(bytes.size()), "write to " + path_);
  }
  void sync() const { check(fdatasync(fd_) == 0, "sync of " + path_); }

 private:
  std::string path_;
  int fd_;
};

void measure(const std::string& path, bool zeroed, std::size_t batch, double seconds) {
  using clock = std::chrono::steady_clock;
  using microseconds = std::chrono::duration<double, std::micro>;
  scratch_file file(path);
  if (zeroed) {
    const std::string zeros(1 << 20, '\0');
    for (std::size_t at = 0; at < zeroed_size; at += zeros.size()) file.write_at(at, zeros);
    file.sync();
  }
  const std::string records(record_size * batch, 'r');
  std::vector<double> us;
  std::size_t at = 0;
  const auto start = clock::now();
  const auto end = start + std::chrono::duration<double>(seconds);
  auto last = start;
  while (last < end) {
    if (zeroed && at + records.size() > zeroed_size) at = 0;
    file.write_at(at, records);
    file.sync();
    at += records.size();
    auto now = clock::now();
    us.push_back(microseconds(now - last).count());
    last = now;
  }
  std::sort(us.begin(), us.end());
  double rate = double(us.size()) / std::chrono::duration<double>(last - start).count();
  std::printf("{\"file\":\"%s\",\"batch\":%zu,\"syncs_s\":%.0f,\"records_s\":%.0f,\"p50_us\":%.0f,\"p99_us\":%.0f}\n",
              zeroed ? "zeroed" : "growing", batch, rate, rate * double(batch), us[us.size() / 2],
              us[us.size() * 99 / 100]);
  std::fflush(stdout);
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc < 2) {
    std::fputs("usage: fsync_limit DIRECTORY [SECONDS]\n", stderr);
    return 2;
  }
  double seconds = argc > 2 ? std::strtod(argv[2], nullptr) : 3;
  for (bool zeroed : {false, true}) {
    for (std::size_t batch : {1, 8, 64, 512}) {
      measure(std::string(argv[1]) + "/fsync_limit.tmp", zeroed, batch, seconds);
    }
  }
  return 0;
} catch (const std::exception& e) {
  std::fprintf(stderr, "fsync_limit: %s\n", e.what());
  return 1;
}
