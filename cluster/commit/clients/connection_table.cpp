#include "cluster/commit/clients/connection_table.hpp"

#include <memory>
#include <string>

#include "base/hex.hpp"

namespace troupe::commit {

std::vector<std::pair<conn_id, session_id>> connection_table::sessions() const {
  std::vector<std::pair<conn_id, session_id>> all;
  for (const auto& [id, client] : connections_) all.emplace_back(id, client.session);
  return all;
}

void connection_table::open(conn_id id, std::string_view address, std::int64_t uptime_ms, effects& fx) {
  auto& client = connections_[id];
  client.id = id;
  client.last_heard_ms = uptime_ms;
  set_credentials(client, {{"ip", std::string(address)}}, fx);
}

void connection_table::attach(connection& client, session_id session, effects& fx) {
  if (auto* former = find_by_session(session); former && former != &client) close(*former, fx);
  attached_[session] = client.id;
  client.session = session;
}

void connection_table::set_credentials(connection& client, tree::credentials creds, effects& fx) {
  client.creds = std::make_shared<const tree::credentials>(std::move(creds));
  auto& item = fx.stream.items.emplace_back();
  item.what = stream_item::kind::identity;
  item.conn = client.id;
  item.index = static_cast<std::uint32_t>(fx.stream.creds.size());
  fx.stream.creds.push_back(client.creds);
}

void connection_table::send_frame(connection& client, std::string_view frame, after_reply then, effects& fx) {
  const auto begin = fx.stream.bytes.size();
  fx.stream.bytes += frame;
  push_reply(fx.stream, client.id, begin, then == after_reply::close);
  if (then == after_reply::close) erase(client);
}

void connection_table::close(connection& client, effects& fx) {
  push_plain(fx.stream, stream_item::kind::close, client.id);
  erase(client);
}

void connection_table::close_for(std::string_view reason, connection& client, effects& fx) {
  fx.log.push_back("closed the connection of session " + to_hex(client.session) + ": " + std::string(reason));
  close(client, fx);
}

void connection_table::close_all(effects& fx) {
  for (const auto id : ids_where([](const connection&) { return true; })) close(*find(id), fx);
}

void connection_table::on_closed(conn_id id, effects& fx) {
  auto* client = find(id);
  if (!client) return;  // this node closed it first
  push_plain(fx.stream, stream_item::kind::closed, id);
  erase(*client);
}

connection* connection_table::take_scheduled() {
  auto* client = find(scheduled_.front());
  scheduled_.pop_front();
  if (client) client->is_scheduled = false;
  return client;
}

void connection_table::mark_persistent_watcher(connection& client) {
  if (!std::exchange(client.may_have_persistent_watch, true)) ++persistent_watchers_;
}

void connection_table::erase(connection& client) {
  const auto id = client.id;
  const auto attached = attached_.find(client.session);
  if (attached != attached_.end() && attached->second == id) attached_.erase(attached);
  subscriptions_.on_closed(client);
  if (client.may_have_persistent_watch) --persistent_watchers_;
  connections_.erase(id);
}

}  // namespace troupe::commit
