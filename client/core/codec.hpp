#pragma once
/// The bodies of requests and replies: between values.hpp and what goes over the wire. `traits<R>` says of each request
/// what it is answered with and what may be done with it when the connection breaks.

#include <optional>

#include "client/core/outside.hpp"
#include "client/core/request_traits.hpp"
#include "client/core/values.hpp"

namespace troupe::client {

void encode(jute::writer&, const create&);
void encode(jute::writer&, const set_data&);
void encode(jute::writer&, const set_acl&);
void encode(jute::writer&, const remove&);
void encode(jute::writer&, const multi&);
void encode(jute::writer&, const get_data&);
void encode(jute::writer&, const exists&);
void encode(jute::writer&, const get_children&);
void encode(jute::writer&, const get_acl&);
void encode(jute::writer&, const count_descendants&);
void encode(jute::writer&, const get_ephemerals&);
void encode(jute::writer&, const multi_read&);
void encode(jute::writer&, const who_am_i&);
void encode(jute::writer&, const sync&);
void encode(jute::writer&, const call&);
/// A built-in request type gives `default_acl` to the znodes that it creates.
void encode(jute::writer&, const call&, const zk::acl_list& default_acl);
void encode(jute::writer&, const ask&);

/// As the request is called in values.hpp.
std::string_view operation_name(zk::op);

/// False: the body is not what it should be.
bool decode(const outcome&, created&);
bool decode(const outcome&, changed&);
bool decode(const outcome&, done&);
bool decode(const outcome&, multi_result&);
bool decode(const outcome&, data&);
bool decode(const outcome&, existing&);
bool decode(const outcome&, children&);
bool decode(const outcome&, acl_of&);
bool decode(const outcome&, descendants&);
bool decode(const outcome&, ephemerals&);
bool decode(const outcome&, multi_read_result&);
bool decode(const outcome&, identities&);
bool decode(const outcome&, subscribed&);
bool decode(const outcome&, reply&);

template <zk::op Op, kind Kind, class Reply>
struct request_traits {
  static constexpr zk::op op = Op;
  static constexpr kind what = Kind;
  using reply = Reply;
};
template <class R>
struct traits;
template <>
struct traits<create> : request_traits<zk::op::create2, kind::write, created> {};
template <>
struct traits<set_data> : request_traits<zk::op::set_data, kind::write, changed> {};
template <>
struct traits<set_acl> : request_traits<zk::op::set_acl, kind::write, changed> {};
template <>
struct traits<remove> : request_traits<zk::op::del, kind::write, done> {};
template <>
struct traits<multi> : request_traits<zk::op::multi, kind::write, multi_result> {};
template <>
struct traits<get_data> : request_traits<zk::op::get_data, kind::read, data> {};
template <>
struct traits<exists> : request_traits<zk::op::exists, kind::read, existing> {};
template <>
struct traits<get_children> : request_traits<zk::op::get_children2, kind::read, children> {};
template <>
struct traits<get_acl> : request_traits<zk::op::get_acl, kind::read, acl_of> {};
template <>
struct traits<count_descendants> : request_traits<zk::op::get_all_children_number, kind::read, descendants> {};
template <>
struct traits<get_ephemerals> : request_traits<zk::op::get_ephemerals, kind::read, ephemerals> {};
template <>
struct traits<multi_read> : request_traits<zk::op::multi_read, kind::read, multi_read_result> {};
template <>
struct traits<who_am_i> : request_traits<zk::op::who_am_i, kind::read, identities> {};
template <>
struct traits<sync> : request_traits<zk::op::sync, kind::read, done> {};
template <>
struct traits<call> : request_traits<zk::op::call, kind::write, reply> {};
template <>
struct traits<ask> : request_traits<zk::op::ask, kind::write, reply> {};
template <>
struct traits<add_auth> : request_traits<zk::op::auth, kind::auth, done> {};
template <>
struct traits<unsubscribe> : request_traits<zk::op::unsubscribe, kind::unsubscribe, done> {};
template <>
struct traits<close> : request_traits<zk::op::close_session, kind::close, done> {};

template <class R>
zk::op op_of(const R&) {
  return traits<R>::op;
}
inline zk::op op_of(const create& c) { return c.time_to_live.count() == 0 ? traits<create>::op : zk::op::create_ttl; }

template <class R>
kind kind_of(const R&) {
  return traits<R>::what;
}
/// The call of a plug-in may be what has crashed the node.
inline kind kind_of(const call& c) {
  if (!c.type.starts_with("troupe.")) return kind::write_once;
  return may_write(c) ? kind::write : kind::read;
}

}  // namespace troupe::client
