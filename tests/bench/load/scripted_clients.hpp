/// Sessions that a workload drives as a script: send, send, wait. After a lost connection they behave as applications of the Java
/// client do: they restore their watches, and repeat the unanswered requests.
#pragma once

#include <deque>
#include <set>
#include <string>
#include <vector>

#include "operation.hpp"
#include "session_loop.hpp"

namespace zkload {

class scripted_clients : public session_loop {
 public:
  explicit scripted_clients(const options& o);

  /// Opens more sessions. Sessions are numbered from 0.
  void open(std::size_t count);
  /// First waits until fewer than `depth` requests of the client are unanswered. Requests leave together, at the next wait.
  void send(std::size_t client, operation request, std::size_t depth = 1000);
  void wait_for_replies();
  /// Client 0 makes the change. Each watcher sends `read` when its event arrives. Waits for all replies.
  void wake_herd(operation change, std::size_t watchers, operation read);

  std::set<std::string> znodes;  ///< created and not deleted; recorded only with --clean-up
  std::uint64_t replies = 0;
  std::uint64_t events = 0;
  std::uint64_t useful_bytes = 0;  ///< of answered requests and their replies

 private:
  struct client_state {
    std::deque<operation> unanswered;
    std::set<std::string> data_watches, child_watches, recursive_watches;
  };

  void on_up(session& s) override;
  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override;
  void on_event(session& s, std::int32_t type, std::int32_t state, std::string_view path) override;
  void enqueue(session& s, operation request);
  template <class Condition>
  void wait_until(Condition done);

  std::vector<client_state> clients_;
  std::vector<session*> unflushed_;
  std::size_t unanswered_ = 0;
  operation herd_read_;
  std::size_t woken_ = 0;
};

}  // namespace zkload
