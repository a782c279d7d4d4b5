#pragma once
/// Writes the audit trail on a thread of its own, so that no request waits for it.
///
/// A file that was moved away, as logrotate does it, is made anew. Entries that cannot be written, since the disk is full or slower than
/// the requests come, are counted, and the next line that can be written says how many are missing.

#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "actors/audit/audit_line.hpp"
#include "base/unique_fd.hpp"

namespace troupe::audit {

class trail {
 public:
  /// `file`: "log" is the node's own log. Throws std::runtime_error that names the file.
  trail(std::filesystem::path file, form);
  /// Writes what waits.
  ~trail();
  trail(const trail&) = delete;
  trail& operator=(const trail&) = delete;

  /// From any thread.
  void add(std::vector<audited>);

 private:
  struct batch {
    std::int64_t wall_ms;
    std::vector<audited> list;
  };
  void run();
  void write(const std::vector<batch>&);
  void open_again();
  bool append(const std::string&);
  bool is_log() const { return file_ == "log"; }

  const std::filesystem::path file_;
  const form form_;
  const std::string user_;  ///< whom this process belongs to
  unique_fd fd_;
  std::uint64_t missing_ = 0;

  std::mutex mutex_;  ///< guards what follows
  std::condition_variable changed_;
  std::vector<batch> waiting_;
  std::size_t waiting_entries_ = 0;
  std::uint64_t left_out_ = 0;
  bool is_over_ = false;
  std::thread thread_;
};

}  // namespace troupe::audit
