#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include "cluster/commit/handshake.hpp"
#include "cluster/commit/processor.hpp"
#include "cluster/session/password.hpp"

namespace troupe::commit {

std::string hexadecimal(std::int64_t number) {
  std::array<char, 16> digits{};
  const auto end = std::to_chars(digits.begin(), digits.end(), static_cast<std::uint64_t>(number), 16).ptr;
  return "0x" + std::string(digits.begin(), end);
}

void commit_processor::impl::on_opened(conn_id id, std::string_view address, effects& fx) {
  const bool served = current != role::looking || read_only || (between_leaders && !on_actor_port(id));
  if (!served) return push_plain(fx.stream, stream_item::kind::close, id);
  auto& client = connections[id];
  client.id = id;
  client.heard_ms = uptime_ms;
  client.creds = std::make_shared<const tree::credentials>(tree::credentials{{"ip", std::string(address)}});
  auto& item = fx.stream.items.emplace_back();
  item.what = stream_item::kind::identity;
  item.conn = id;
  item.index = static_cast<std::uint32_t>(fx.stream.creds.size());
  fx.stream.creds.push_back(client.creds);
}

void commit_processor::impl::on_closed(conn_id id, effects& fx) {
  auto* client = find(id);
  if (!client) return;  // we closed it
  push_plain(fx.stream, stream_item::kind::closed, id);
  forget(*client);
}

void commit_processor::impl::forget(connection& client) {
  if (auto it = attached.find(client.session); it != attached.end() && it->second == client.id) attached.erase(it);
  subscriptions -= client.subscriptions.size();
  subscription_path_bytes -= client.subscription_path_bytes;
  if (client.may_have_persistent_watch) --persistent_watchers;
  connections.erase(client.id);
}

void commit_processor::impl::close(connection& c, effects& fx) {
  push_plain(fx.stream, stream_item::kind::close, c.id);
  forget(c);
}

void commit_processor::impl::close_all(effects& fx) {
  std::vector<conn_id> ids;
  for (auto& [id, c] : connections) ids.push_back(id);
  std::sort(ids.begin(), ids.end());  // the same order in every run
  for (auto id : ids) push_plain(fx.stream, stream_item::kind::close, id);
  connections.clear();
  attached.clear();
  touched.clear();
  subscriptions = subscription_path_bytes = 0;
  persistent_watchers = 0;
}

void commit_processor::impl::on_connect(connection& client, std::string_view frame, std::int64_t now_ms, effects& fx) {
  auto request = decode_connect(frame, on_actor_port(client.id));
  if (!request) return close(client, fx);
  if (read_only && !request->read_only) return close(client, fx);  // others may have a leader
  client.wants_read_only = request->has_read_only;
  const bool knows_password = session::password_fits(request->session, request->password);
  // It may be overdue before this is answered, or, if it has seen more than we have, before it has found another node.
  if (request->session != 0 && knows_password) heard_of(request->session);
  // A standalone node has applied its whole log only once it leads.
  const bool has_everything = cfg.alone && current == role::leading;
  if (request->last_zxid_seen > db->zxid() && !has_everything) return close(client, fx);
  if (request->last_zxid_seen > db->zxid()) {
    // Nobody else can have what the client has seen: it would come back for ever.
    fx.log.push_back(
        "a client has seen transaction " + hexadecimal(request->last_zxid_seen) +
        ", but the data of this node, which is alone, end at " + hexadecimal(db->zxid()) +
        ": they were lost, or replaced by older ones. Sessions from before are told that they have expired");
    if (request->session != 0) return refuse(client, fx);
  }
  session_request wanted;
  wanted.reattach = request->session != 0;
  wanted.timeout_ms = std::clamp(request->timeout_ms, cfg.min_session_timeout_ms, cfg.max_session_timeout_ms);
  if (wanted.reattach) {
    wanted.session = request->session;
    if (!knows_password) return refuse(client, fx);
    if (auto other = attached.find(wanted.session); other != attached.end()) close(*find(other->second), fx);
  }
  if (connect_locally(client, *request, wanted.timeout_ms, fx)) return;
  if (!wanted.reattach) wanted.session = next_session++;
  client.at = connection::state::connecting;
  client.session = wanted.session;
  submit(client, {waiting::kind::write, zk::op::create_session, 0, {}}, encode(wanted), now_ms, fx);
}

void commit_processor::impl::welcome(connection& client, session_id session, std::int32_t timeout_ms, effects& fx) {
  if (auto other = attached.find(session); other != attached.end() && other->second != client.id)
    close(*find(other->second), fx);
  attached[session] = client.id;
  client.session = session;
  client.at = connection::state::open;
  touch(client);
  auto begin = fx.stream.bytes.size();
  append_frame(fx.stream.bytes, [&](auto& asked) {
    write_connect_response(asked, session, timeout_ms, client.wants_read_only, read_only);
  });
  push_reply(fx.stream, client.id, begin);
}

void commit_processor::impl::establish(connection& client, session_id session, std::int32_t timeout_ms, effects& fx) {
  welcome(client, session, timeout_ms, fx);
  client.queue.pop();
  replay_early(client.id, now_ms, fx);
}

void commit_processor::impl::refuse(connection& client, effects& fx) {
  auto begin = fx.stream.bytes.size();
  append_frame(fx.stream.bytes, [&](auto& asked) { write_connect_response(asked, 0, 0, client.wants_read_only); });
  push_reply(fx.stream, client.id, begin, true);
  forget(client);
}

void commit_processor::impl::replay_early(conn_id id, std::int64_t now_ms, effects& fx) {
  auto* client = find(id);
  auto early = std::move(client->early);
  client->early.clear();
  client->early_bytes = 0;
  for (auto& frame : early) {
    if (!(client = find(id))) return;
    on_frame(*client, frame, now_ms, fx);
  }
}

}  // namespace troupe::commit
