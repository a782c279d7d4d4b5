#pragma once
/// Downloads announced files before a reader asks for them, so that the latency of a remote repository is not paid for each file.
/// It needs no thread: commands are processes, and libcurl has several transfers in flight.

#include <deque>
#include <optional>

#include "persistence/backup/repository/target.hpp"

namespace troupe::backup {

class download_queue {
 public:
  static constexpr std::size_t max_files = 8;
  static constexpr std::uint64_t max_bytes = std::uint64_t{64} << 20;
  /// After a download has failed only beside others, half as many are in flight. This many successes allow one more again.
  static constexpr std::size_t successes_to_grow = 100;

  /// A download in flight. The destructor ends it, and removes its file.
  class download {
   public:
    virtual ~download() = default;
    /// Waits for the file. Returns nothing if the download has failed, but may succeed while no other one is in flight.
    virtual std::optional<fetched> finish() = 0;
  };

  /// The first two throw persistence::storage_error.
  struct source {
    std::function<std::unique_ptr<download>(const std::string& name)> start;
    std::function<fetched(const std::string& name)> get_alone;
    /// 0 if the repository lists no sizes. Only the number of files is limited then.
    std::function<std::uint64_t(const std::string& name)> bytes_of;
  };

  explicit download_queue(source from) : source_(std::move(from)) {}

  /// See target::read_ahead.
  void announce(const std::vector<std::string>& names);
  /// Any file but the next announced one is downloaded alone. An error is always that of this file.
  fetched get(const std::string& name);
  /// Ends the downloads in flight. The next `get` of an announced file starts them again.
  void pause() { in_flight_.clear(); }

 private:
  std::size_t window() const;
  void start_downloads();
  fetched get_alone(const std::string& name);

  source source_;
  std::deque<std::string> announced_;
  std::deque<std::unique_ptr<download>> in_flight_;  ///< of the first announced files
  std::size_t allowed_files_ = max_files;
  std::size_t successes_ = 0;  ///< since `allowed_files_` was last reduced
};

}  // namespace troupe::backup
