#pragma once
/// Subscriptions of actor clients: watches that lose nothing (client.capnp, Subscribe).
///
/// Every transaction is told once and whole, in zxid order, to each subscription that it concerns. Live and from the log
/// it is told out of the same record. A change is left out unless the connection could READ the znode at that time, and
/// the latest ACLs let it READ every znode from the subscribed path down to that znode (cluster/commit/reads/acl_history.hpp).
///
/// A connection whose subscriptions all know everything flows: notifications and whatever else the stream has for it go
/// right out. A subscription that begins in the past (or with a state) holds its connection: what is told up to the
/// position of the subscribe goes first, then its reply, then everything behind it. Every reply that a connection gets
/// is therefore a promise: each of its subscriptions was told of everything up to the state that the reply shows. (A
/// client goes on from there after a reconnect.) While it is held, live transactions are not queued for it: it finds
/// them among the recent ones, or reads the log again.
///
/// Connections that catch up share each read of the log that covers their position, and its index (replay_index.hpp).
///
/// Memory: bounded by subscription_limits and the limits of cluster/commit/reads/subscription_limits.hpp. A held connection
/// gets pace_bytes at a time.

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/work.hpp"
#include "cluster/watch/past_records.hpp"
#include "cluster/watch/replay_index.hpp"
#include "cluster/watch/subscriber.hpp"
#include "cluster/watch/subscription_limits.hpp"
#include "cluster/watch/subscription_table.hpp"
#include "cluster/watch/transaction_changes.hpp"

namespace troupe::watch {

class subscriptions {
 public:
  subscriptions(const subscription_limits& l, const work_budget& budget) : limits_(l), budget_(budget) {}

  // ---- what the stream brings. Frames go to the end of `out`
  /// `reply`: the frame that answers it, in out.bytes. False: too much waits; the connection is closed.
  bool subscribe(conn_id, std::shared_ptr<const tree::credentials>, subscription&&, zxid_t position,
                 delivery_batch::item reply, delivery_batch& out);
  void unsubscribe(conn_id, std::int64_t number, delivery_batch::item reply, delivery_batch& out);
  /// Returns like `subscribe`.
  bool state(conn_id, subscription&&, zxid_t position, delivery_batch& out);
  void transaction(zxid_t, const applied_transaction&, delivery_batch& out);
  void identify(conn_id, const std::shared_ptr<const tree::credentials>&);
  void drop(conn_id);  ///< the connection is gone, or is to get nothing more

  bool has(conn_id id) const { return lines_.contains(id); }
  bool any_held() const { return held_ > 0; }
  /// What the stream has for the connection must go by `hold`.
  bool holds(conn_id) const;
  /// False: too much waits; the connection is closed.
  bool hold(delivery_batch::item piece, delivery_batch& out);

  // ---- catching up
  /// The records must have passed commit_processor::add_acls.
  void on_past_records(past_records&&, delivery_batch& out);
  /// The gateway has passed on what the connection got. Harmless for one that is not there any more.
  void on_drained(conn_id, delivery_batch& out);
  /// The next turn of those who had to stop for others: of as many as it takes to gain on the stream, within the budget.
  void take_turns(delivery_batch& out);
  /// What is to be asked now. One read of the log at a time.
  struct wants {
    std::vector<past_records_wanted> reads;
    std::vector<state_wanted> states;
    bool turn = false;  ///< call take_turns soon, after what waits already. Said once for each call
  };
  wants take_wants();

  /// f(const subscriber&) for each that a change at `path` is of interest to.
  template <class F>
  void for_each_at(std::string_view path, const F& f) {
    table_.match(path, [&](const subscriber_group& group) {
      for (const auto* one : group.members) f(*one);
    });
  }

  std::size_t count() const { return table_.size(); }
  std::size_t held_connections() const { return held_; }
  std::size_t held_bytes() const { return held_bytes_; }
  std::size_t recent_bytes() const { return recent_bytes_; }

 private:
  struct built {  ///< the frame built last, of the transaction at hand
    std::vector<std::uint32_t> visible;
    bool with_data = false;
    std::int64_t number = 0;
    std::size_t at = 0, size = 0;
  };
  struct recent {
    zxid_t zxid;
    shared_bytes payload;
    commit::path_acls acls;

    std::size_t bytes() const;
  };

  /// Records that some lines go through, each at its own pace.
  struct shared_read {
    past_records past;
    std::size_t readers = 0;              ///< lines that are not through with it
    std::optional<replay_index> index{};  ///< if it began with several
  };

  line* find(conn_id);
  void begin(line&, subscription&&, zxid_t position);
  void remove(line&, std::map<std::int64_t, std::unique_ptr<subscriber>>::iterator);
  void erase(line&);
  bool close_if_overfull(line&, delivery_batch& out);
  /// From now on it is behind: told of everything up to `told` and of nothing more.
  void hold_from(line&, zxid_t told);
  void fall_behind(line&, zxid_t before, zxid_t zxid);
  void recount(line&);
  void keep(line&, line::entry, delivery_batch&);
  void go_to(zxid_t position);
  void remember(zxid_t, const applied_transaction&);

  void tell(subscriber&, const transaction_changes&, const std::vector<std::uint32_t>& hits, built&, delivery_batch&);
  /// The events that returned watches would have been told.
  void tell_returned(const subscriber&, const transaction_changes&, delivery_batch&);
  /// False: the connection has so many subscriptions for this transaction that the others must wait.
  bool replay(line&, zxid_t, const shared_bytes& payload, std::span<const commit::path_acl>, delivery_batch&);
  /// As far as it goes in a turn. Back with the bytes of the transactions that it looked at.
  std::size_t pump(line&, delivery_batch&);
  std::size_t pump(line&, delivery_batch&, std::span<const log_record>& read, std::span<const commit::path_acls> acls);
  /// The same with what the log has brought for it.
  std::size_t pump_read(line&, delivery_batch&);
  void ask_for_states(line&, zxid_t gone);
  void read_log(line&);
  /// The next line to read for. Null if none waits.
  line* take_next_reader();
  past_records recent_records(const past_records_wanted&) const;
  /// Makes the records the current read, for `asker` (which may be null) and every waiting line whose position they cover.
  void share(past_records&&, line* asker);
  void leave_read();
  /// Passes over the first records, as far as they cannot concern the line. False if the first one may.
  static bool skip(line&, const replay_index::matches&, std::span<const log_record>& read);
  void queue_turn(line&);

  const subscription_limits& limits_;
  const work_budget& budget_;
  std::unordered_map<conn_id, std::unique_ptr<line>> lines_;
  subscription_table table_;
  zxid_t position_ = 0;        ///< of the stream
  std::deque<recent> recent_;  ///< everything after recent_after_, up to position_
  zxid_t recent_after_ = 0;
  std::size_t recent_bytes_ = 0, held_ = 0, held_bytes_ = 0;

  std::deque<conn_id> turns_;
  /// Lines that wait for a read, by their position. They are served in sweeps from old to new, so that lines further
  /// back meet those ahead and go on together with them.
  std::set<std::pair<zxid_t, conn_id>> readers_;
  zxid_t sweep_at_ = 0;   ///< the end of the last read
  zxid_t sweep_end_ = 0;  ///< the stream's position when the sweep began; beyond it, the next sweep begins
  bool read_in_flight_ = false, turn_asked_ = false;
  std::optional<shared_read> read_;  ///< what the log has brought, until its lines are through with it
  std::size_t arrived_bytes_ = 0;    ///< of the transactions that came while lines waited for their turn
  std::uint64_t last_serial_ = 0;
  std::int64_t last_returned_ = 0;  ///< their numbers, below 0: clients have none there
  std::vector<state_wanted> states_;
  std::vector<subscriber_group*> touched_;
};

}  // namespace troupe::watch
