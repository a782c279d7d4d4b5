#pragma once
/// One client connection: its socket, what came in but is not a whole frame, what has still to go out.

#include <caf/actor_control_block.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/admin/reports.hpp"
#include "actors/gateway/actor_translator.hpp"
#include "actors/gateway/keeper_framing.hpp"
#include "actors/gateway/turn_scheduler.hpp"
#include "base/net/io/io_thread.hpp"
#include "base/net/io/socket.hpp"
#include "base/net/io/tls_stream.hpp"
#include "cluster/flow/connection.hpp"
#include "schema/ids.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::gateway {

/// The requests of a connection that have no answer yet, oldest first: which each is, and when it came.
class unanswered_requests {
 public:
  struct request {
    std::int64_t arrived_us;  ///< when its last byte was read
    zk::op op;
    std::uint32_t bytes;
  };

  void push(std::int64_t arrived_us, zk::op op, std::size_t bytes) {
    list_.push_back({arrived_us, op, static_cast<std::uint32_t>(bytes)});
  }
  bool empty() const { return head_ == list_.size(); }
  /// The reply to a ping overtakes the requests that wait.
  request pop_ping() {
    if (head_ + 1 == list_.size() || list_.back().op != zk::op::ping) return pop();
    const auto ping = list_.back();
    list_.pop_back();
    return ping;
  }
  request pop() {
    const auto oldest = list_[head_++];
    if (head_ == list_.size()) {
      list_.clear();
      head_ = 0;
    } else if (head_ >= compact_at && head_ * 2 >= list_.size()) {
      list_.erase(list_.begin(), list_.begin() + static_cast<std::ptrdiff_t>(head_));
      head_ = 0;
    }
    return oldest;
  }
  /// An idle connection that once had many keeps no room for them.
  void give_back() {
    if (list_.empty() && list_.capacity() > compact_at) std::vector<request>().swap(list_);
  }

 private:
  static constexpr std::size_t compact_at = 64;
  std::vector<request> list_;
  std::size_t head_ = 0;
};

class connection;

class connection_owner {
 public:
  virtual void on_connection_ready(connection&, std::uint32_t events) = 0;

 protected:
  ~connection_owner() = default;
};

class connection final : public io::fd_handler, public flow::connection {
 public:
  connection(connection_owner& owner, conn_id given, unique_fd fd, io::peer_name peer)
      : fd(std::move(fd)), peer(std::move(peer)), owner_(owner) {
    id = given;
  }
  void on_ready(int, std::uint32_t events) override { owner_.on_connection_ready(*this, events); }

  enum class phase : std::uint8_t {
    fresh,      ///< no whole frame yet
    open,       ///< its frames go to the commit actor
    asked,      ///< its four-letter word is answered by other actors; nothing more is taken
    closing,    ///< nothing more is taken; what stands in `out` goes first
    lingering,  ///< our side is shut; what the client still says is thrown away
  };

  unique_fd fd;
  std::unique_ptr<io::tls_stream> secured;  ///< null: the client speaks no TLS, or nothing more is said
  const io::peer_name peer;
  std::string certificate;  ///< the identity in its client's certificate; empty: none
  // The state of certificate_watch. Times are in seconds since 1970.
  std::int64_t certificate_expires_s = 0;  ///< 0: the client has no certificate
  std::int64_t certificate_warning_from_s = 0;

  phase state = phase::fresh;
  bool opened = false;               ///< the commit actor knows of it
  bool dirty = false;                ///< in the list of those to flush
  bool is_flush_postponed = false;   ///< It waits in the reply writer's queue for a later turn.
  bool has_unflushed_reply = false;  ///< A reply was delivered since the last flush.
  bool refused = false;              ///< closed for a bound or a bad frame
  bool only_word = false;            ///< beyond the bounds: it may ask a four-letter word, and nothing else
  bool ignores_requests = false;     ///< The node is stopping, and discards what it has not taken yet.
  std::uint32_t events = 0;          ///< what epoll was last told
  bool is_paced = false;             ///< the watch notifier waits for msg::drained
  bool has_small_send_buffer = false;
  std::string in;
  std::unique_ptr<actor_translator> translator;  ///< of the actor port's connections
  std::unique_ptr<keeper_framing> keeper;        ///< of a ClickHouse client whose frames are not ZooKeeper's
  std::uint64_t sent = 0, taken = 0;             ///< bytes: to the socket; by the client, as of the last look
  unanswered_requests requests;
  turn_share share;

  /// As ::recv.
  std::int64_t receive(char* to, std::size_t size);
  /// Some of what is unsent, as ::send.
  std::int64_t send_some();
  /// Why one of these has just failed.
  std::string why_broken() const;
  /// The end of its TLS came behind what was read last, so that the socket will not tell of it.
  bool has_unread_end() const { return secured && secured->has_more(); }
  void end_tls();
  /// A container is charged for the kernel's buffers too, so unread replies must wait where the node counts them.
  void shrink_send_buffer();
  /// Asks the kernel whether the client has taken any output since the last call.
  bool poll_output_progress();
  /// As of the last poll_output_progress.
  bool all_output_taken() const { return taken == sent && unsent() == 0; }

  /// The first request is in the batch for the commit actor.
  void open(session_id requested) {
    state = phase::open;
    opened = true;
    asked_session = requested;
  }

  admin::connection_stats stats;
  std::int64_t established_ms = 0;  ///< wall clock
  session_id session = 0;
  session_id asked_session = 0;  ///< that its client wanted to go on with
  std::int64_t paused_ms = 0;    ///< monotonic: since when it is not read
  std::string end;               ///< why it is over

 private:
  connection_owner& owner_;
};

}  // namespace troupe::gateway
