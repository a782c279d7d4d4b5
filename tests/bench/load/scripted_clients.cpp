#include "scripted_clients.hpp"

#include <utility>

namespace zkload {

scripted_clients::scripted_clients(const options& o) : session_loop(o) { skim_above_bytes = 16 << 10; }

template <class Condition>
void scripted_clients::wait_until(Condition done) {
  if (done()) return;
  for (session* s : unflushed_) flush(*s);
  unflushed_.clear();
  run_until([&] { return done() || counted.expired > 0; }, opt.seconds, "a step of the workload");
  if (counted.expired > 0) die("a session has expired");
}

void scripted_clients::open(std::size_t count) {
  clients_.resize(clients_.size() + count);
  while (sessions.size() < clients_.size()) add(0);
  wait_until([&] { return up() == sessions.size(); });
}

void scripted_clients::send(std::size_t client, operation request, std::size_t depth) {
  constexpr std::size_t most_unsent_bytes = 1 << 20;
  session& s = sessions.at(client);
  wait_until([&] { return clients_[client].unanswered.size() < depth && s.out.size() < most_unsent_bytes; });
  if (opt.clean_up) {
    znodes.insert(request.creates.begin(), request.creates.end());
    for (const std::string& path : request.deletes) znodes.erase(path);
  }
  if (s.out.empty()) unflushed_.push_back(&s);
  enqueue(s, std::move(request));
}

void scripted_clients::wait_for_replies() {
  wait_until([&] { return unanswered_ == 0; });
}

void scripted_clients::wake_herd(operation change, std::size_t watchers, operation read) {
  herd_read_ = std::move(read);
  woken_ = 0;
  send(0, std::move(change));
  wait_until([&] { return woken_ == watchers && unanswered_ == 0; });
  herd_read_ = {};
}

void scripted_clients::enqueue(session& s, operation request) {
  if (s.state == session::up) encoded(s, request.code, request.body);
  clients_[s.id].unanswered.push_back(std::move(request));
  ++unanswered_;
}

void scripted_clients::on_up(session& s) {
  client_state& client = clients_[s.id];
  if (client.data_watches.size() + client.child_watches.size() + client.recursive_watches.size() > 0) {
    operation restore = ops::set_watches(s.zxid, client.data_watches, client.child_watches, client.recursive_watches);
    encoded(s, restore.code, restore.body, ready_kind);
  }
  for (operation& request : client.unanswered) {
    // The first attempt of a write may have succeeded.
    request.may_fail = request.code == op_create || request.code == op_delete || request.code == op_multi;
    encoded(s, request.code, request.body);
  }
}

void scripted_clients::on_reply(session& s, const pending& request, std::int32_t error, decoder& body) {
  std::string_view start = body.rest();
  if (request.kind == ready_kind) {
    expect_ok(request, error, "setWatches");
    return;
  }
  client_state& client = clients_[s.id];
  const operation& asked = client.unanswered.front();
  std::size_t size = start.size() + s.skimmed_bytes;
  if (!asked.may_fail && (error != ok || size != asked.reply_bytes || !start.starts_with(asked.reply_start))) {
    die(format("wrong reply to operation %d: error %d, %zu bytes of %zu", asked.code, error, size, asked.reply_bytes));
  }
  if (!asked.watches.empty()) {
    auto& one_time = asked.code == op_get_children ? client.child_watches : client.data_watches;
    (asked.code == op_add_watch ? client.recursive_watches : one_time).insert(asked.watches);
  }
  constexpr std::size_t header_bytes = 12 + 20;
  useful_bytes += header_bytes + asked.body.size() + size;
  ++replies;
  --unanswered_;
  client.unanswered.pop_front();
}

void scripted_clients::on_event(session& s, std::int32_t type, std::int32_t /*state*/, std::string_view path) {
  constexpr std::int32_t children_changed = 4;
  ++events;
  auto& watches = type == children_changed ? clients_[s.id].child_watches : clients_[s.id].data_watches;
  if (watches.empty() || watches.erase(std::string(path)) == 0 || path != herd_read_.watches) return;
  ++woken_;
  enqueue(s, herd_read_);
}

}  // namespace zkload
