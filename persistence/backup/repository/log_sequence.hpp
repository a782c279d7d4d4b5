#pragma once
/// Reads consecutive files of the log archive, while the repository downloads the next ones (target::read_ahead).

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

class log_sequence {
 public:
  /// `range` names the transactions that the reader should take from the file. A merged file may have others too.
  using reader = std::function<void(container_reader&, const log_piece& range)>;

  /// `files`: a result of pieces_after.
  log_sequence(const store& from, std::vector<log_piece> files) : from_(from), files_(std::move(files)) {}
  ~log_sequence() {
    if (is_announced_) from_.read_ahead({});
  }
  log_sequence(const log_sequence&) = delete;
  log_sequence& operator=(const log_sequence&) = delete;

  bool at_end() const { return next_ == files_.size(); }
  std::size_t files_read() const { return next_; }
  /// Reads the next file, and returns its range. If the worker has merged that file since the listing, reads the merged file in place of
  /// all its parts.
  log_piece read_next(const reader&);

 private:
  const store& from_;
  std::vector<log_piece> files_;
  std::size_t next_ = 0;
  bool is_announced_ = false;
};

/// Reads a log file to its end without building a tree. Throws std::runtime_error if it is corrupted, or is not of this base backup.
void read_log_of(const manifest&, container_reader&);

}  // namespace troupe::backup
