/// Sessions of ZooKeeper's protocol in one thread: connecting, pings, going to another server, and the checks that hold for every
/// reply. A mode derives from `session_loop` and says what to send when.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/net/io/tls_stream.hpp"
#include "options.hpp"
#include "support.hpp"
#include "wire.hpp"

namespace zkload {

/// A request without its reply; `key` and `tag` are the mode's own.
struct pending {
  std::int32_t xid = 0;
  std::uint32_t kind = 0;
  std::uint64_t key = 0, tag = 0;
  std::uint64_t began = 0;  ///< when it was sent, or should have been
};

struct session {
  enum connection { down, greeting, up };

  unsigned id = 0;
  unsigned server = 0;
  int fd = -1;
  std::unique_ptr<troupe::io::tls_stream> tls;  ///< its first write makes the handshake
  connection state = down;
  bool redial = true;    ///< a connection that ends is followed by another one
  bool pinned = false;   ///< to its server
  bool blocked = false;  ///< there is more to send than the socket takes
  std::string in, out;
  std::size_t sent = 0;           ///< of `out`
  std::string frame_start;        ///< of a frame that is being skimmed
  std::size_t skimmed_bytes = 0;  ///< the rest of that frame
  std::size_t bytes_to_skip = 0;  ///< the part of the rest that has not arrived
  std::deque<pending> requests;
  std::int32_t xid = 0;
  std::int64_t number = 0;
  std::int64_t zxid = 0;  ///< the last one seen
  std::string password = std::string(16, '\0');
  std::uint64_t timeout = 0, last_send = 0, last_receive = 0, pinged = 0, retry_at = 0, dialed = 0;
  std::uint64_t next = 0, done = 0;  ///< the mode's own
  bool ready = false;                ///< the mode's own
};

class session_loop {
 public:
  explicit session_loop(const options& o);
  session_loop(const session_loop&) = delete;
  session_loop& operator=(const session_loop&) = delete;
  virtual ~session_loop();

  /// Of one more session; later servers of the list follow if this one does not answer.
  session& add(unsigned server);

  /// One turn: waits for something to happen, at most so long.
  void poll(std::uint64_t longest_ns = 100 * ns_per_ms);

  /// Ends the program if `done()` does not hold in time.
  template <class Condition>
  void run_until(Condition done, double seconds, const char* what) {
    std::uint64_t end = now_ns() + to_ns(seconds);
    while (!done()) {
      poll();
      if (now > end) die(format("gave up on: %s (%zu of %zu sessions up)", what, up(), sessions.size()));
    }
  }

  /// Closes every session, so that what is measured next doesn't share the server with their expiry.
  void finish();

  std::size_t up() const { return up_; }

  // Requests, sent by the next flush. `began` of 0 is now.
  void create(session& s, std::string_view path, std::uint64_t key, std::uint64_t tag, std::size_t size,
              bool ephemeral = false, kind as = create_kind, std::uint64_t began = 0);
  void set(session& s, std::string_view path, std::uint64_t key, std::uint64_t tag, std::size_t size,
           std::uint64_t began = 0);
  void get(session& s, std::string_view path, std::uint64_t key, bool watch = false, std::uint64_t began = 0);
  void exists(session& s, std::string_view path, std::uint64_t key, std::uint64_t began = 0);
  void children(session& s, std::string_view path, std::uint64_t key, std::uint64_t began = 0);
  void remove(session& s, std::string_view path, std::uint64_t key, std::uint64_t began = 0);
  void sync(session& s, kind as = sync_kind, std::uint64_t began = 0);
  /// Of a request type of Troupe; answered as a create is.
  void call(session& s, const std::string& type, const std::string& request, kind as = call_kind,
            std::uint64_t began = 0);
  void encoded(session& s, opcode code, std::string_view body, kind as = encoded_kind);
  void close_session(session& s);
  void flush(session& s);

  /// Ends the connection. The session stays, and comes back if it redials.
  void drop(session& s);
  /// One that was dropped without redialing comes back.
  void come_back(session& s);
  /// A new session in the place of one that was closed.
  void reopen(session& s);

  const options& opt;
  std::deque<session> sessions;  ///< their addresses stay
  std::uint64_t now = now_ns();

 protected:
  virtual void on_up(session& /*s*/) {}
  virtual void on_down(session& /*s*/, bool /*lost_requests*/) {}
  virtual void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) = 0;
  virtual void on_event(session& s, std::int32_t type, std::int32_t state, std::string_view path);
  virtual void on_ping(session& /*s*/, std::uint64_t /*ns*/) {}

  /// `on_reply` may get only the start of a longer frame. The kernel discards the rest, which saves a herd gigabytes of copies.
  std::size_t skim_above_bytes = SIZE_MAX;

  /// For requests that nothing may refuse.
  static bool expect_ok(const pending& request, std::int32_t error, const char* what);

 private:
  std::int32_t begin_request(session& s, kind as, std::uint64_t key, std::uint64_t tag, std::uint64_t began);
  void watch_socket(session& s, int operation, bool for_room);
  void dial_some();
  void dial(session& s);
  void readable(session& s);
  void receive_some(session& s);
  void skipped(session& s, std::size_t size);
  std::size_t read_frames(session& s, const char* bytes, std::size_t size);
  void read_frame(session& s, decoder d);
  void greeted(session& s, decoder& d);
  void broken(session& s, const std::string& what);
  void tick();
  static void forget(session& s);

  int epoll_;
  std::shared_ptr<SSL_CTX> tls_context_;  ///< null without TLS
  std::vector<char> received_;
  std::deque<session*> waiting_;  ///< to be dialed
  unsigned dialing_ = 0;
  std::size_t up_ = 0;
  bool finishing_ = false;
  std::uint64_t next_tick_ = 0;
};

}  // namespace zkload
