#pragma once
/// The node's status for commands on its machine, which need neither the word `diag` nor an HTTP port for it.
///
/// The node keeps the status in a file in memory, so that a full or hanging disk does not matter. Only root and the node's user can
/// open that file, through /proc. So it discloses nothing that the data directory does not.

#include <sys/types.h>

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/net/tls/connected_clients.hpp"
#include "base/unique_fd.hpp"
#include "cluster/status/ensemble_status.hpp"

namespace troupe::actors {

/// A file in memory whose records other processes read with read_local_record.
class local_file {
 public:
  explicit local_file(const char* name) : name_(name) {}
  void write(std::initializer_list<std::string_view> records);

 private:
  const char* name_;
  unique_fd file_;
};

/// The record in base64. Nothing if this user may not read it, or if the process has no such file.
std::optional<std::string> read_local_record(pid_t node, const std::string& name, int index);

class local_status_file {
 public:
  local_status_file();
  /// After a failure commands find no status, and report that.
  void write(const status::ensemble_status&);

 private:
  local_file file_;
};

/// A second file in memory, to which a command appends one byte for each request for fresh restart checks.
class local_request_file {
 public:
  local_request_file();
  std::uint64_t count() const;

 private:
  unique_fd file_;
};

/// Does nothing if this user may not reach that file of the node.
void request_local_restart_check(pid_t node);

/// The same text as the answer to `diag`. Nothing if this user may not read it, or if the process is not a node that offers it.
std::optional<std::string> read_local_status(pid_t node);

/// The certificates of the node's clients. They are not a part of the status, which needs no login.
std::optional<tls::clients_by_issuer> read_local_clients(pid_t node);

}  // namespace troupe::actors
