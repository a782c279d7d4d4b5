#pragma once
/// Certificates whose files may change while a node serves: new connections get the new ones, those that exist stay.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "actors/tls/certificates.hpp"

namespace troupe::tls {

class live_certificates {
 public:
  /// `whose`: for the log. Throws as `load` does.
  live_certificates(std::string whose, settings, other_end);

  // ---- from any thread
  std::shared_ptr<SSL_CTX> context() const;
  std::int64_t ends_s() const;
  /// Takes over files that have changed, if they fit each other; else the former ones stay in use, and the log says why.
  void look();
  /// Warns of one that nears its end.
  void remind() const;

 private:
  using times = std::vector<std::filesystem::file_time_type>;
  times times_of_files() const;

  const std::string whose_;
  const settings settings_;
  const other_end who_;
  times read_;  ///< of the files, when they were read last
  mutable std::mutex mutex_;
  loaded now_;  ///< guarded by it
};

/// A thread that looks after them, each second.
class certificate_keeper {
 public:
  using list = std::vector<std::shared_ptr<live_certificates>>;
  /// `tell`: on that thread, when the first of them ends, in seconds since 1970.
  certificate_keeper(list, std::function<void(std::int64_t)> tell);
  ~certificate_keeper();
  certificate_keeper(const certificate_keeper&) = delete;
  certificate_keeper& operator=(const certificate_keeper&) = delete;

 private:
  void run();

  const list all_;
  const std::function<void(std::int64_t)> tell_;
  std::mutex mutex_;
  std::condition_variable over_;
  bool is_over_ = false;  ///< guarded by it
  std::thread thread_;
};

}  // namespace troupe::tls
