#pragma once
/// The logic of a proxy: which actors it connects to, where each message goes, and when a message fails. It knows messages and
/// connections by their numbers only.
///
/// Invariants: a message is sent at most once. The messages for one target are sent in the order of their numbers. Each request gets
/// exactly one end: `on_reply` returns true, or a verdict fails it. Only CONNECTIONLOSS fails a request that was sent.

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "actors/client/named/logic/announcement.hpp"
#include "actors/client/recipes/logic/mirror.hpp"

namespace troupe::named {

using message_number = std::uint64_t;
using link_number = std::uint64_t;

struct router_settings {
  std::string path{};
  std::set<std::string> needs{};  ///< the signatures of a typed proxy
  std::size_t max_messages = 0;
  std::int64_t buffer_ms = 0;
  std::int64_t reply_ms = 0;
};

struct router_effects {
  struct verdict {
    message_number message = 0;
    link_number link = 0;  ///< where to send the message; 0: it has failed
    std::int32_t code = 0;
    std::string why{};
  };
  struct dial {
    link_number link = 0;
    announcement to{};
  };
  std::vector<verdict> verdicts;  ///< to be carried out in this order
  std::vector<dial> dials;        ///< each is answered by `on_connected` or `on_broken`
  std::vector<link_number> drops;
  std::vector<std::string> notes;
  std::optional<std::int64_t> tick_at_ms;
};

class router {
 public:
  static constexpr std::size_t max_dials = 32;
  /// The reply of an actor may arrive after the news that its znode is gone.
  static constexpr std::int64_t reply_grace_ms = 1'000;

  explicit router(router_settings settings) : settings_(std::move(settings)) {}

  /// Numbers must grow. Messages with equal keys go to the same member of a service.
  void on_message(std::int64_t now_ms, message_number, bool is_request, const std::optional<std::string>& key,
                  router_effects&);
  /// Returns false if the request has failed meanwhile.
  bool on_reply(message_number number) { return in_flight_.erase(number) != 0; }
  /// Takes the subtree of the path.
  void on_znodes(std::int64_t now_ms, const recipes::mirror::contents&, router_effects&);
  /// The ensemble refuses to show the path. Messages fail with this error until `on_znodes`.
  void on_refusal(std::int64_t now_ms, std::int32_t code, const std::string& why, router_effects&);
  void on_connected(std::int64_t now_ms, link_number, router_effects&);
  /// A dial has failed, the connection is lost, or the actor has ended.
  void on_broken(std::int64_t now_ms, link_number, const std::string& why, router_effects&);
  void on_tick(std::int64_t now_ms, router_effects&);
  void close(router_effects&);

 private:
  struct problem {
    std::int32_t code = 0;
    std::string why{};
  };
  struct target {
    std::string znode{};
    announcement where{};
    std::uint64_t hash = 0;
    link_number link = 0;  ///< 0: it waits for `retry_at_ms`
    bool is_connected = false;
    bool was_reported = false;
    std::int64_t retry_at_ms = 0;
    std::int64_t pause_ms = 0;
    std::string last_error{};
  };
  struct waiting {
    message_number number = 0;
    bool is_request = false;
    std::optional<std::uint64_t> key{};
    std::int64_t deadline_ms = 0;
  };
  struct sent {
    link_number link = 0;
    std::int64_t deadline_ms = 0;
  };

  problem check(const std::string& znode, const std::optional<announcement>&) const;
  void retire(std::int64_t now_ms, const target&, router_effects&);
  target* target_of(link_number);
  const target* owner_of(std::uint64_t key) const;
  const target* next_in_turn();
  bool try_to_settle(std::int64_t now_ms, const waiting&, router_effects&);
  std::string why_undelivered(const waiting&) const;
  void flush(std::int64_t now_ms, router_effects&);
  void dial(std::int64_t now_ms, router_effects&);
  void tick_at(std::int64_t time_ms, router_effects&);

  const router_settings settings_;
  std::vector<target> targets_;
  std::set<std::string> rejected_;  ///< the reasons that were logged for the present znodes
  problem fatal_;                   ///< why every message fails at once
  bool has_view_ = false;
  std::vector<waiting> buffer_;  ///< None of these has a connected target.
  /// By the hash of a target: the last message that was sent to it while an earlier one waited for another target.
  std::map<std::uint64_t, message_number> overtakers_;
  std::map<message_number, sent> in_flight_;
  std::size_t turn_ = 0;
  link_number last_link_ = 0;
  std::int64_t tick_at_ms_ = INT64_MAX;
};

}  // namespace troupe::named
