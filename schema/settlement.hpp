#pragma once
/// How a client of the actor port learns what has become of the writes that were in flight when its connection broke.
///
/// On its next connection, the client sends op `settle`. The body is an i64: a zxid that the client had seen before it sent the first of
/// those writes. The request becomes a transaction without an effect. Every node closes the session's former connection when it applies
/// that transaction, so no write of that connection can be applied later, whichever node becomes the leader.
///
/// The reply lists each write of the session since that zxid, in any order. An error means that the node does not know them all. A write
/// is listed with the reply that its opcode has, so a client cannot settle a call that it has sent as a create.

#include <cstdint>
#include <string_view>

#include "schema/ids.hpp"
#include "schema/jute.hpp"

namespace troupe::wire {

/// The reply is a sequence of these, without a count.
struct applied_write {
  std::int32_t call = 0;  ///< ClientRequest.call (client.capnp)
  zxid_t zxid = 0;
  std::string_view reply;
};

inline void write_applied_write(jute::writer& out, const applied_write& one) {
  out.i32(one.call);
  out.i64(one.zxid);
  out.buffer(one.reply);
}

inline applied_write read_applied_write(jute::reader& in) { return {in.i32(), in.i64(), in.buffer()}; }

/// With this text, CONNECTIONLOSS answers a call that was not applied, and never will be. Neither will a later write of that connection,
/// which the node closes. The code is the one that clients of earlier releases expect here.
inline constexpr std::string_view interrupted_call =
    "the leader failed during the call, which was not applied; if the call has crashed that node, see its server log";

}  // namespace troupe::wire
