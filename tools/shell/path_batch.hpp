#pragma once
/// Collects the znodes whose requests are sent together. They then share round trips, and their writes share syncs.

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::tools::cli {

class path_batch {
 public:
  explicit path_batch(std::function<void(const std::vector<std::string>& paths)> process)
      : process_(std::move(process)) {}

  /// `data_bytes` is the size of the data that will be read for this znode. A full batch is processed at once.
  void add(std::string path, std::size_t data_bytes = 0) {
    paths_.push_back(std::move(path));
    data_bytes_ += data_bytes;
    if (paths_.size() >= max_paths || data_bytes_ >= max_data_bytes) flush();
  }

  void flush() {
    data_bytes_ = 0;
    if (!paths_.empty()) process_(std::exchange(paths_, {}));
  }

 private:
  static constexpr std::size_t max_paths = 1'000;
  static constexpr std::size_t max_data_bytes = 4 << 20;

  std::function<void(const std::vector<std::string>&)> process_;
  std::vector<std::string> paths_;
  std::size_t data_bytes_ = 0;
};

}  // namespace troupe::tools::cli
