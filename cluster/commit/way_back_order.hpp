#pragma once
/// What `troupe migrate back` and a node say to each other.
///
/// An order is the first and only frame of a connection to a client port, because no session can be opened during the hold. The
/// node answers with its present state, and closes the connection. The command repeats an order until it sees the effect. A
/// cancel and a release name the hold that they are meant for, so one that arrives late changes nothing.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/tree/hold.hpp"

namespace troupe::commit {

/// Stands in the place of a ConnectRequest's protocol version.
inline constexpr std::string_view way_back_magic = "BACK";
/// Carries an order from a node to its leader. It has no row in the table of operations, so no client can send it.
inline constexpr auto way_back_op = static_cast<zk::op>(1'005);

struct way_back_order {
  enum class kind : std::uint8_t {
    status,
    hold,  ///< Begins the hold, or lets this `run` take it over, which voids every earlier cancel.
    page,  ///< Of the hold that this `run` has, or that began at `zxid`. Page 0 begins anew, and the others follow in order.
    cancel,   ///< Ends the hold, if `zxid` is its last change.
    release,  ///< ZooKeeper serves the export of the hold that began at `zxid`.
  };
  kind what = kind::status;
  std::uint64_t run = 0;
  std::string servers{};
  zxid_t zxid = 0;
  std::uint64_t page = 0;
  std::string scheme{};  ///< with `secret`: a superuser's credentials
  std::string secret{};
};

struct way_back_answer {
  std::string refusal{};  ///< with the remedy; empty: the order was accepted
  bool has_leader = false;
  level_t level = 0;
  zxid_t zxid = 0;
  std::uint64_t znodes = 0;
  std::uint64_t sessions = 0;
  std::optional<tree::hold> hold{};
  std::string page{};  ///< empty: the node cannot send the page that was asked for
  bool is_last_page = false;
  std::uint64_t data_bytes = 0;  ///< of all paths and values
  std::uint64_t ttl_znodes = 0;

  // ---- only for `status` during a hold
  std::uint64_t secret_sessions = 0;  ///< of the ensemble: those that began with a secret password
  std::uint64_t reconnected = 0;  ///< those of them that have got ZooKeeper's password, and are connected to this node
  std::int64_t reconnect_ms = 0;  ///< until the hold is older than the timeouts of all those sessions
};

/// All are the bodies of frames, without the length in front.
std::string encode(const way_back_order&);
std::string encode(const way_back_answer&);
std::optional<way_back_order> decode_way_back_order(std::string_view);
std::optional<way_back_answer> decode_way_back_answer(std::string_view);

}  // namespace troupe::commit
