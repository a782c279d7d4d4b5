#include "cluster/commit/reads/subscription_service.hpp"

#include <algorithm>
#include <utility>

#include "cluster/commit/flat_body.hpp"
#include "cluster/commit/reads/subscription_limits.hpp"
#include "cluster/commit/reply.hpp"
#include "cluster/tree/path.hpp"
#include "schema/client.capnp.h"

namespace troupe::commit {

namespace {

/// States are copied in slices. A state of one slice does not wait for the states of others.
constexpr std::uint64_t slices_per_step = 8;
/// One slice must be able to copy the initial tree. Its zxid is 0, and a subscription cannot catch up from zxid 0.
constexpr std::uint64_t min_slice_work = 24;

}  // namespace

std::uint64_t subscription_service::slice_work() const {
  return std::max(budget_.units() / slices_per_step, min_slice_work);
}

void subscription_service::subscribe(connection& client, std::int32_t xid, std::string_view body,
                                     stream_batch& stream) {
  subscription wanted;
  auto error = decode_subscribe(client, body, wanted);
  if (error == zk::err::ok && !fits_limits(client, wanted)) error = zk::err::quota_exceeded;
  if (error != zk::err::ok) return reply(client, xid, error, stream);
  wanted.serial = ++last_serial_;
  add(client, wanted);
  if (wanted.since != 0) {
    reply(client, xid, zk::err::ok, stream);
    return convert_last_item(stream_item::kind::subscribe, std::move(wanted), stream);
  }
  subscription_state state(replica_.db(), client.creds, wanted, false, state_limit_bytes_);
  state.advance(replica_.db(), slice_work());
  if (state.is_done()) return answer_with(state, client, wanted.number, xid, stream);
  client.awaits_state = true;
  if (wanted_.empty()) copying_ = std::move(state);
  wanted_.push_back({client.id, wanted.number, wanted.serial, xid, std::string(body)});
}

std::optional<subscription_service::wanted_state> subscription_service::copy_next_state(connection* client,
                                                                                        stream_batch& stream) {
  auto& next = wanted_.front();
  const auto is_subscribed = [&] {
    const auto found = client->subscriptions.find(next.number);
    return found != client->subscriptions.end() && found->second.serial == next.serial;
  };
  if (client != nullptr && is_subscribed()) {
    const bool is_restart = next.request.empty();
    if (!copying_)
      copying_.emplace(replica_.db(), client->creds, client->subscriptions.at(next.number), is_restart,
                       state_limit_bytes_);
    copying_->advance(replica_.db(), slice_work());
    if (!copying_->is_done()) return std::nullopt;
    if (is_restart)
      restart_with(*copying_, *client, next.number, stream);
    else
      answer_with(*copying_, *client, next.number, next.xid, stream);
  }
  count_work(1);
  copying_.reset();
  auto done = std::move(next);
  wanted_.pop_front();
  return done;
}

void subscription_service::drop_states() {
  copying_.reset();
  wanted_.clear();
}

void subscription_service::answer_with(subscription_state& state, connection& client, std::int64_t number,
                                       std::int32_t xid, stream_batch& stream) {
  client.awaits_state = false;
  if (state.is_too_large()) {
    remove(client, number);
    return reply(client, xid, zk::err::quota_exceeded, stream);
  }
  auto begun = client.subscriptions.at(number);
  begun.since = state.zxid();
  begun.state = state.take_parts();
  reply(client, xid, zk::err::ok, stream);
  convert_last_item(stream_item::kind::subscribe, std::move(begun), stream);
}

void subscription_service::restart_with(subscription_state& state, connection& client, std::int64_t number,
                                        stream_batch& stream) {
  auto restarted = client.subscriptions.at(number);
  restarted.since = state.zxid();
  restarted.ended = state.is_too_large();
  if (restarted.ended) {
    constexpr std::string_view reason =
        "the transaction log does not reach back to the last event, and the state is too large to be sent";
    restarted.state = {ended_notification(restarted, state.zxid(), reason)};
    remove(client, number);
  } else {
    restarted.state = state.take_parts();
  }
  push_plain(stream, stream_item::kind::state, client.id);
  convert_last_item(stream_item::kind::state, std::move(restarted), stream);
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
