#pragma once
/// The writes that the leader has refused for lack of disk space or memory.
///
/// Applications know no error for that, because ZooKeeper exits instead. So such a write gets no reply, and is sent to the leader
/// again after each ping. A write that cannot wait gets the code CONNECTIONLOSS, which applications retry. Its connection stays for now,
/// so that the reads behind it get through. Kafka retries without a pause, so that reply waits for the next tick.
///
/// No later write of that connection is applied. The leader has it closed at the first write that a new connection could make
/// (prepare_room.cpp, blocked_sessions.hpp).
///
/// After its last retry Curator waits for a reconnect, and gives up its session if none comes within the session timeout. So the
/// connection is also closed once its client has stopped retrying. It is not closed sooner, because the LeaderLatch of Curator before 5.4
/// replaces its znode at each reconnect. If a retried write comes first, that create is lost too, and the client reconnects without end.

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "cluster/commit/clients/session_table.hpp"
#include "cluster/commit/pipeline/replica.hpp"
#include "cluster/commit/pipeline/reply_sequencer.hpp"
#include "cluster/commit/pipeline/write_submitter.hpp"

namespace troupe::commit {

class refused_writes {
 public:
  refused_writes(const settings& config, const node_clock& clock, const replica& state, connection_table& connections,
                 const session_table& sessions, pending_requests& pending, write_submitter& writes,
                 reply_sequencer& replies, const work_budget& budget)
      : settings_(config),
        clock_(clock),
        replica_(state),
        connections_(connections),
        sessions_(sessions),
        pending_(pending),
        writes_(writes),
        replies_(replies),
        budget_(budget) {}

  /// Whether the client gets SYSTEMERROR at once.
  bool wants_error(const connection& client) const {
    return settings_.fails_refused_writes || client.takes_limit_errors();
  }
  /// Answers request `number` of the connection's queue, now or later.
  void add(connection&, std::uint64_t number, const reply_only& refusal, effects&);
  /// Request `id` is about to be applied or answered. If it was on its way when an earlier write of its connection was refused, that
  /// write fails now, so that the reads between the two do not see the later one.
  void before_completion(std::uint64_t id, effects&);
  /// The gateway has stopped reading the connection. Its write cannot wait, because unread requests may follow it.
  void on_paused(connection&, effects&);
  void on_tick(effects&);
  /// Closes the connections, because a new leader does not know whether their sessions have moved to another node.
  void on_role_change(effects&);

 private:
  bool may_wait(const connection&) const;
  /// False if the write was sent to the leader again.
  bool wait_or_retry(connection&, effects&);
  void fail_first(connection&, effects&);
  void answer(connection&, std::uint64_t number, zk::err, effects&);
  void prompt_reconnects(effects&);
  void log(std::size_t waiting_count, effects&);

  const settings& settings_;
  const node_clock& clock_;
  const replica& replica_;
  connection_table& connections_;
  const session_table& sessions_;
  pending_requests& pending_;
  write_submitter& writes_;
  reply_sequencer& replies_;
  const work_budget& budget_;
  std::deque<conn_id> listed_;                    ///< the connections that the next tick looks at, each once
  std::map<conn_id, std::int64_t> last_loss_ms_;  ///< the uptime at which a connection last got the code
  std::string last_reason_;
  std::size_t failed_count_ = 0;  ///< since the last line in the server log
  std::int64_t next_log_ms_ = 0;
};

}  // namespace troupe::commit
