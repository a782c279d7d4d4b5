#pragma once
/// One listening HTTP port, with a thread that never blocks.
///
/// Owns    the listening socket and the connections.
/// Limits  their number, their time, and the memory of responses that callers do not read. When the port is full, a new caller
///         displaces the oldest idle connection of the address that has the most, so slow callers cannot lock out a probe.
/// Ends    with `stop`, at once: requests in progress are cut off.

#include <caf/fwd.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "base/net/io/io_thread.hpp"
#include "base/net/io/socket.hpp"
#include "base/net/tls/live_certificates.hpp"
#include "server/http/connection.hpp"
#include "server/http/protocol_engine.hpp"

namespace troupe::http {

/// Call it exactly once, from any thread, while the port exists.
using responder = std::function<void(response)>;

class port final : public io::fd_handler, public io::turn_hook {
 public:
  static constexpr std::size_t max_connections = 64;

  struct options {
    std::string name;                                            ///< for the log
    std::shared_ptr<const tls::live_certificates> certificates;  ///< null: no TLS
    bool allows_plain = false;                                   ///< although there are certificates
    std::size_t max_body_bytes = 0;
    // These run on the port's thread, and must neither block nor throw.
    std::function<void(request, responder)> handle;
    protocol_engine::header_check check_headers;          ///< may be null
    std::function<bool(const request&)> has_own_timeout;  ///< whether the handler limits its time itself; may be null
    std::function<void()> each_second;                    ///< may be null
    std::function<std::size_t()> fitting_request_bytes;   ///< by the free memory
    std::function<void(std::size_t)> count_memory_refusals;  ///< may be null
  };

  port(caf::actor_system&, io::listener, options);
  ~port();
  port(const port&) = delete;
  port& operator=(const port&) = delete;

  /// Afterwards no callback is called, and responses are dropped.
  void stop();

 private:
  /// Keeps the pipe of a stream in the loop, for as long as the caller's connection exists.
  struct watched_stream {
    watched_stream(port&, std::shared_ptr<const body_stream>);
    ~watched_stream();
    watched_stream(const watched_stream&) = delete;
    watched_stream& operator=(const watched_stream&) = delete;

    io::io_thread& loop;
    const std::shared_ptr<const body_stream> source;
    const bool is_watched;
    std::uint64_t bytes_at_renewal = 0;  ///< that had been sent when the caller's deadline was last renewed
  };

  struct caller {
    std::unique_ptr<connection> relay;
    std::string address;
    std::int64_t deadline_ms = 0;
    bool is_being_handled = false;
    std::int64_t idle_since_ms = 0;  ///< the time of the accept, or of the response
    std::size_t response_bytes = 0;
    std::unique_ptr<watched_stream> stream;
  };

  void on_ready(int fd, std::uint32_t events) override;
  void before_wait() override;

  void accept_some();
  void admit(unique_fd, std::string address);
  std::uint64_t connection_to_displace() const;  ///< 0: none may be displaced now
  void set_accepting(bool);
  void on_request(std::uint64_t id, request);
  void on_response(std::uint64_t id, response);
  void limit_unread_responses(std::uint64_t newest);
  void renew_deadlines_of_streams();
  void on_second();

  const options options_;
  const io::listener listener_;
  const unique_fd clock_;
  io::io_thread loop_;
  protocol_engine engine_;
  std::map<std::uint64_t, caller> callers_;  ///< by id, so the oldest is first
  std::uint64_t last_id_ = 0;
  bool is_accepting_ = true;
  bool accept_fails_ = false;
  std::thread thread_;
};

}  // namespace troupe::http
