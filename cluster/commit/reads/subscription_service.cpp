#include "cluster/commit/reads/subscription_service.hpp"

#include <algorithm>
#include <utility>

#include "cluster/commit/flat_body.hpp"
#include "cluster/commit/reads/subscription_limits.hpp"
#include "cluster/commit/reads/subscription_state.hpp"
#include "cluster/commit/reply.hpp"
#include "cluster/tree/path.hpp"
#include "schema/client.capnp.h"

namespace troupe::commit {

bool subscription_service::subscribe(connection& client, std::int32_t xid, std::string_view body,
                                     stream_batch& stream) {
  subscription wanted;
  auto error = decode_subscribe(client, body, wanted);
  if (error == zk::err::ok) {
    wanted.serial = ++last_serial_;
    if (!fits_limits(client, wanted)) error = zk::err::quota_exceeded;
  }
  auto with_state = wanted;
  if (error == zk::err::ok && wanted.since == 0) {
    if (stream.state_bytes > max_step_state_bytes) return false;
    if (auto state = state_of(replica_.db(), *client.creds, wanted, false, state_limit_bytes_))
      with_state.state = std::move(*state);
    else
      error = zk::err::quota_exceeded;
  }
  reply(client, xid, error, stream);
  if (error != zk::err::ok) return true;
  add(client, std::move(wanted));
  convert_last_item(stream_item::kind::subscribe, std::move(with_state), stream);
  return true;
}

zk::err subscription_service::decode_subscribe(const connection& client, std::string_view body,
                                               subscription& out) const {
  std::uint16_t scope = 0;
  const bool well_formed = decode_flat<wire::Subscribe>(body, [&](wire::Subscribe::Reader request) {
    out.number = request.getSubscription();
    out.path = wire::view(request.getPath());
    out.since = request.getSince();
    out.with_data = request.getWithData();
    scope = static_cast<std::uint16_t>(request.getScope());
  });
  if (!well_formed) return zk::err::marshalling_error;
  if (out.number <= 0 || client.subscriptions.contains(out.number)) return zk::err::bad_arguments;
  if (scope > static_cast<std::uint16_t>(subscription_scope::subtree)) return zk::err::bad_arguments;
  if (!tree::valid_path(out.path) || out.since < -1 || out.since > replica_.zxid()) return zk::err::bad_arguments;
  out.scope = static_cast<subscription_scope>(scope);
  return zk::err::ok;
}

bool subscription_service::fits_limits(const connection& client, const subscription& wanted) const {
  return client.subscriptions.size() < max_subscriptions_per_connection && count_ < max_subscriptions &&
         client.subscription_path_bytes + wanted.path.size() <= max_subscription_path_bytes_per_connection &&
         path_bytes_ + wanted.path.size() <= max_subscription_path_bytes;
}

void subscription_service::unsubscribe(connection& client, std::int32_t xid, std::string_view body,
                                       stream_batch& stream) {
  subscription ended;
  const bool well_formed =
      decode_flat<wire::Unsubscribe>(body, [&](auto request) { ended.number = request.getSubscription(); });
  if (!well_formed) return reply(client, xid, zk::err::marshalling_error, stream);
  if (!client.subscriptions.contains(ended.number)) return reply(client, xid, zk::err::bad_arguments, stream);
  remove(client, ended.number);
  reply(client, xid, zk::err::ok, stream);
  convert_last_item(stream_item::kind::unsubscribe, std::move(ended), stream);
}

bool subscription_service::restart(connection& client, std::int64_t number, std::uint64_t serial,
                                   stream_batch& stream) {
  const auto found = client.subscriptions.find(number);
  if (found == client.subscriptions.end() || found->second.serial != serial) return true;  // unsubscribed meanwhile
  if (stream.state_bytes > std::min(max_step_state_bytes, state_limit_bytes_)) return false;
  auto restarted = found->second;
  if (auto state = state_of(replica_.db(), *client.creds, restarted, true, state_limit_bytes_)) {
    restarted.state = std::move(*state);
  } else {
    constexpr std::string_view reason =
        "the transaction log does not reach back to the last event, and the state is too large to be sent";
    restarted.ended = true;
    restarted.state = {ended_notification(restarted, replica_.zxid(), reason)};
    remove(client, number);
  }
  push_plain(stream, stream_item::kind::state, client.id);
  convert_last_item(stream_item::kind::state, std::move(restarted), stream);
  return true;
}

void subscription_service::on_closed(const connection& client) {
  count_ -= client.subscriptions.size();
  path_bytes_ -= client.subscription_path_bytes;
}

void subscription_service::add(connection& client, subscription added) {
  ++count_;
  path_bytes_ += added.path.size();
  client.subscription_path_bytes += added.path.size();
  const auto number = added.number;
  client.subscriptions.emplace(number, std::move(added));
}

void subscription_service::remove(connection& client, std::int64_t number) {
  const auto found = client.subscriptions.find(number);
  --count_;
  path_bytes_ -= found->second.path.size();
  client.subscription_path_bytes -= found->second.path.size();
  client.subscriptions.erase(found);
}

void subscription_service::reply(const connection& client, std::int32_t xid, zk::err error,
                                 stream_batch& stream) const {
  append_reply(stream, client.id, false,
               [&](jute::writer& out) { write_reply_header(out, xid, replica_.zxid(), error); });
}

void subscription_service::convert_last_item(stream_item::kind kind, subscription subject, stream_batch& stream) const {
  auto& item = stream.items.back();
  item.what = kind;
  item.zxid = replica_.zxid();
  item.index = static_cast<std::uint32_t>(stream.subscriptions.size());
  for (const auto& part : subject.state) stream.state_bytes += part.size();
  stream.subscriptions.push_back(std::move(subject));
}

}  // namespace troupe::commit
