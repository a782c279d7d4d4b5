#pragma once
/// How a ZooKeeper client asks a custom actor: it creates /zookeeper/ask/ACTOR with the question as the data. Its own node turns that
/// create into an ordinary `ask`, and returns the answer in the created path, as for a call (call.hpp).
///
/// That `ask` has the whole path in place of the actor's name. So the node of the actor knows how the question came, also if it was
/// forwarded.

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/commit/request_queue.hpp"
#include "schema/ids.hpp"
#include "schema/jute.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::commit {

inline constexpr std::string_view ask_root = "/zookeeper/ask/";

inline bool is_ask_by_create(zk::op op, std::string_view body) {
  return (op == zk::op::create || op == zk::op::create2) && jute::reader(body).ustring().starts_with(ask_root);
}

/// An address is NAME or NAME/CHROOT, after `ask_root` if it came as a create. Returns nothing without a chroot.
inline std::string_view chroot_in(std::string_view address) {
  const auto slash = address.find('/', address.starts_with(ask_root) ? ask_root.size() : 0);
  return slash == address.npos ? std::string_view() : address.substr(slash);
}

inline std::string actor_name_in(std::string_view address) {
  address.remove_suffix(chroot_in(address).size());
  return std::string(address.starts_with(ask_root) ? address.substr(ask_root.size()) : address);
}

struct ask_by_create {
  zk::err error = zk::err::ok;
  waiting request{};
  std::string body{};  ///< an Ask (client.capnp)
};

ask_by_create decode_ask_by_create(std::int32_t xid, zk::op, std::string_view body);

/// Writes the header and the body of the reply to an `ask`, in the form in which the client has asked.
void write_answer(jute::writer&, const waiting& request, zxid_t, zk::err, std::string_view answer);

}  // namespace troupe::commit
