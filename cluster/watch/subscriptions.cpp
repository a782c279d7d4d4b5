#include "cluster/watch/subscriptions.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <stdexcept>
#include <string>
#include <utility>

#include "cluster/flow/memory_pool.hpp"
#include "cluster/tree/path.hpp"
#include "cluster/watch/notification.hpp"

namespace troupe::watch {

namespace {

constexpr std::size_t bytes_of_an_entry = 96;  ///< beside its content
/// Who catches up goes so many times as fast as the stream, however seldom there are turns.
constexpr std::size_t gain_on_stream = 4;
/// A transaction with so many changes for one subscription is told in a later step, if the budget is spent.
constexpr std::size_t many_changes = 16;
/// If so many lines are held, those that lack more than so many recent transactions go through them together.
constexpr std::size_t many_lines = 8;
constexpr std::ptrdiff_t many_recent = 64;
constexpr std::ptrdiff_t max_shared_recent = 4'096;
/// A replay looks at every subscription of its connection. This many of them count as one unit of work.
constexpr std::size_t subscriptions_per_work = 8;

void push(delivery_batch& out, conn_id conn, std::size_t at, std::size_t size, bool is_reply) {
  if (at + size > std::numeric_limits<std::uint32_t>::max())
    throw std::logic_error("a delivery batch of " + std::to_string(at + size) + " bytes; the limit is 4 GiB");
  out.items.push_back({conn, static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(size), is_reply});
  out.items.back().was_held = is_reply;
  count_work(1 + work_of_bytes(size));
}

bool is_before_record(zxid_t zxid, const log_record& record) { return zxid < record.zxid; }

std::span<const zk::id> credentials_of(const line& its_line) {
  if (!its_line.creds) return {};
  return *its_line.creds;
}

bool may_see(const told_change& change, std::size_t watched_path_size, const line& its_line) {
  const auto who = credentials_of(its_line);
  if (change.acl && !tree::allowed(change.acl, zk::perm::read, who)) return false;
  return commit::may_read_down_from(watched_path_size, change.latest_acls, who);
}

}  // namespace

std::size_t subscriptions::recent::bytes() const {
  return payload.size() + acls.size() * sizeof(commit::path_acl) + bytes_of_an_entry;
}

line* subscriptions::find(conn_id id) {
  auto it = lines_.find(id);
  return it == lines_.end() ? nullptr : it->second.get();
}

bool subscriptions::holds(conn_id id) const {
  if (!held_) return false;
  auto it = lines_.find(id);
  return it != lines_.end() && it->second->held;
}

void subscriptions::identify(conn_id id, const std::shared_ptr<const tree::credentials>& creds) {
  if (auto* l = find(id)) l->creds = creds;
}

// ---- the stream

void subscriptions::go_to(zxid_t position) {
  if (position == position_) return;
  // There was nobody to tell in between, and we did not hear of it.
  recent_.clear();
  recent_bytes_ = 0;
  position_ = recent_after_ = position;
}

void subscriptions::remember(zxid_t zxid, const applied_transaction& applied) {
  go_to(applied.before);
  if (!turns_.empty()) arrived_bytes_ += applied.payload.size() + bytes_of_an_entry;
  // The ACLs kept with the recent transactions are outdated now. Records from the log come with the new ones.
  if (applied.restricts_reading) return go_to(zxid);
  recent_.push_back({zxid, applied.payload, applied.acls});
  recent_bytes_ += recent_.back().bytes();
  for (; recent_bytes_ > limits_.recent_bytes; recent_.pop_front()) {
    recent_bytes_ -= recent_.front().bytes();
    recent_after_ = recent_.front().zxid;
  }
  position_ = zxid;
}

void subscriptions::transaction(zxid_t zxid, const applied_transaction& applied, delivery_batch& out) {
  remember(zxid, applied);
  if (!table_.size()) return;
  transaction_changes changes(applied.payload, applied.acls);
  changes.zxid = zxid;
  touched_.clear();
  for (std::uint32_t i = 0; i < changes.list.size(); ++i)
    table_.match(changes.list[i].path, [&](subscriber_group& group) {
      if (group.hits.empty()) touched_.push_back(&group);
      group.hits.push_back(i);
    });
  built last;
  for (auto* group : touched_) {
    for (auto* listener : group->members) {
      if (listener->of->held) continue;  // it finds the transaction when it gets there
      if (out.bytes.size() > limits_.batch_bytes || (group->hits.size() >= many_changes && budget_.is_spent())) {
        fall_behind(*listener->of, applied.before, zxid);
        continue;
      }
      tell(*listener, changes, group->hits, last, out);
      listener->told = zxid;
    }
    group->hits.clear();
  }
}

/// A frame that tells the same differs in the number only.
void subscriptions::tell(subscriber& listener, const transaction_changes& changes,
                         const std::vector<std::uint32_t>& hits, built& last, delivery_batch& out) {
  count_work(hits.size() / 2);
  std::vector<std::uint32_t> visible;
  for (auto i : hits)
    if (may_see(changes.list[i], listener.path.size(), *listener.of)) visible.push_back(i);
  if (visible.empty()) return;
  auto at = out.bytes.size();
  if (last.size && last.with_data == listener.with_data && last.visible == visible) {
    if (last.number == listener.number) return push(out, listener.of->id, last.at, last.size, false);
    if (append_copy(out.bytes, last.at, last.size, listener.number))
      return push(out, listener.of->id, at, out.bytes.size() - at, false);
  }
  append_notification(out.bytes, listener.number, changes, visible, listener.with_data);
  last = {std::move(visible), listener.with_data, listener.number, at, out.bytes.size() - at};
  push(out, listener.of->id, last.at, last.size, false);
}

bool subscriptions::subscribe(conn_id id, std::shared_ptr<const tree::credentials> creds, subscription&& wanted,
                              zxid_t position, delivery_batch::item reply, delivery_batch& out) {
  go_to(position);
  auto& owned = lines_[id];
  if (!owned) owned = std::make_unique<line>();
  auto& its_line = *owned;
  its_line.id = id;
  its_line.creds = std::move(creds);
  if (!its_line.held) hold_from(its_line, position);
  line::entry entry{position, out.bytes.substr(reply.at, reply.size), reply.is_reply && reply.size > 0};
  if (wanted.returned) wanted.number = entry.returned = --last_returned_;
  for (auto& part : wanted.state) entry.bytes_of_state += part.size();
  entry.begins = std::move(wanted);
  keep(its_line, std::move(entry), out);
  if (close_if_overfull(its_line, out)) return false;
  pump(its_line, out);
  return true;
}

void subscriptions::unsubscribe(conn_id id, std::int64_t number, delivery_batch::item reply, delivery_batch& out) {
  auto* its_line = find(id);
  if (!its_line) return out.items.push_back(reply);
  for (auto& entry : its_line->waiting)  // it has not begun
    if (entry.begins && entry.begins->number == number) {
      its_line->held_bytes -= entry.bytes_of_state;
      held_bytes_ -= entry.bytes_of_state;
      entry.begins.reset();
    }
  if (auto it = its_line->subscribers.find(number); it != its_line->subscribers.end()) remove(*its_line, it);
  if (!its_line->held) {
    out.items.push_back(reply);
    if (its_line->subscribers.empty()) erase(*its_line);
    return;
  }
  keep(*its_line, {position_, out.bytes.substr(reply.at, reply.size), reply.is_reply}, out);
  recount(*its_line);
  pump(*its_line, out);
}

bool subscriptions::state(conn_id id, subscription&& wanted, zxid_t position, delivery_batch& out) {
  auto* its_line = find(id);
  if (!its_line) return true;
  auto it = its_line->subscribers.find(wanted.number);
  if (it == its_line->subscribers.end() || it->second->serial != wanted.serial || !it->second->wants_state) return true;
  go_to(position);
  const auto told = wanted.since > 0 ? wanted.since : position;
  for (auto& part : wanted.state) {
    its_line->held_bytes += part.size();
    held_bytes_ += part.size();
    its_line->first.push_back({told, std::move(part)});
  }
  it->second->wants_state = false;
  it->second->told = told;
  --its_line->states_wanted;
  if (wanted.ended) remove(*its_line, it);
  recount(*its_line);
  if (close_if_overfull(*its_line, out)) return false;
  pump(*its_line, out);
  return true;
}

void subscriptions::drop(conn_id id) {
  if (auto* l = find(id)) erase(*l);
}

bool subscriptions::hold(delivery_batch::item piece, delivery_batch& out) {
  auto& its_line = *find(piece.conn);
  line::entry entry{position_, out.bytes.substr(piece.at, piece.size), piece.is_reply};
  entry.body = body_in(out.bodies, piece.body);
  keep(its_line, std::move(entry), out);
  return !close_if_overfull(its_line, out);
}

bool subscriptions::close_if_overfull(line& its_line, delivery_batch& out) {
  // A connection that holds next to nothing is not the reason why the limit over all connections is reached.
  const bool shares_blame = held_bytes_ > limits_.held_bytes && its_line.held_bytes > limits_.held_bytes / 256;
  if (its_line.held_bytes <= limits_.held_bytes_per_connection && !shares_blame) return false;
  out.items.push_back({.conn = its_line.id, .close = true, .exceeded = delivery_batch::limit::held_replies});
  erase(its_line);
  return true;
}

// ---- lines

void subscriptions::begin(line& its_line, subscription&& wanted, zxid_t position) {
  auto fresh = std::make_unique<subscriber>();
  fresh->of = &its_line;
  fresh->number = wanted.number;
  fresh->serial = wanted.serial;
  fresh->path = std::move(wanted.path);
  fresh->scope = wanted.scope;
  fresh->with_data = wanted.with_data;
  fresh->told = wanted.since > 0 ? wanted.since : position;
  fresh->returned = std::move(wanted.returned);
  fresh->until = position;
  its_line.told = std::min(its_line.told, fresh->told);
  for (auto& part : wanted.state) its_line.first.push_back({fresh->told, std::move(part)});  // counted already
  if (!fresh->returned) table_.add(*fresh);
  its_line.subscribers[wanted.number] = std::move(fresh);
}

void subscriptions::remove(line& its_line, std::map<std::int64_t, std::unique_ptr<subscriber>>::iterator it) {
  if (it->second->wants_state) --its_line.states_wanted;
  if (!it->second->returned) table_.remove(*it->second);
  its_line.subscribers.erase(it);
}

void subscriptions::erase(line& its_line) {
  for (auto& [number, s] : its_line.subscribers)
    if (!s->returned) table_.remove(*s);
  if (its_line.held) --held_;
  held_bytes_ -= its_line.held_bytes;
  if (read_ && read_->past.what.serial == its_line.reading) leave_read();
  lines_.erase(its_line.id);  // its read of the log may still be under way: on_past_records finds nobody
}

void subscriptions::hold_from(line& its_line, zxid_t told) {
  for (auto& [number, s] : its_line.subscribers) s->told = told;
  its_line.told = told;
  its_line.held = true;
  ++held_;
}

/// In the middle of transaction `zxid`, of which some of its subscriptions were told already.
void subscriptions::fall_behind(line& its_line, zxid_t before, zxid_t zxid) {
  for (auto& [number, s] : its_line.subscribers)
    if (s->told != zxid) s->told = before;
  its_line.told = before;
  its_line.held = true;
  ++held_;
  queue_turn(its_line);
}

void subscriptions::recount(line& its_line) {
  its_line.told = position_;
  for (auto& [number, s] : its_line.subscribers)
    if (!s->wants_state) its_line.told = std::min(its_line.told, s->told);
}

void subscriptions::keep(line& its_line, line::entry entry, delivery_batch& out) {
  if (entry.is_reply) out.items.push_back({.conn = its_line.id, .held = true});
  auto bytes = entry.bytes.size() + entry.bytes_of_state + bytes_of_an_entry;
  its_line.held_bytes += bytes;
  held_bytes_ += bytes;
  its_line.waiting.push_back(std::move(entry));
}

// ---- catching up

void subscriptions::tell_returned(const subscriber& listener, const transaction_changes& changes, delivery_batch& out) {
  auto tell_one = [&](zk::event what, std::string_view path) {
    auto at = out.bytes.size();
    append_event(out.bytes, what, changes.zxid, path);
    push(out, listener.of->id, at, out.bytes.size() - at, false);
  };
  count_work(changes.list.size());
  for (auto& change : changes.list) {
    const auto watched = listener.returned->watched_prefix(change.path);
    if (watched && may_see(change, *watched, *listener.of)) tell_one(change.type, change.path);
    if (change.type == zk::event::node_data_changed) continue;
    const auto parent = tree::parent_of(change.path);
    if (listener.returned->persistent.contains(parent) &&
        commit::may_read_at(parent.size(), change.latest_acls, credentials_of(*listener.of)))
      tell_one(zk::event::node_children_changed, parent);
  }
}

bool subscriptions::replay(line& its_line, zxid_t zxid, const shared_bytes& payload,
                           std::span<const commit::path_acl> acls, delivery_batch& out) {
  transaction_changes changes(payload, acls);
  changes.zxid = zxid;
  built last;
  std::vector<std::uint32_t> hits;
  count_work(its_line.subscribers.size() / subscriptions_per_work);
  const auto most_bytes = out.bytes.size() + std::min(limits_.pace_bytes, limits_.batch_bytes);
  for (auto& [number, s] : its_line.subscribers) {
    if (s->wants_state || s->told >= zxid) continue;
    if (out.bytes.size() > most_bytes) return false;
    s->told = zxid;
    if (s->returned) {
      if (zxid <= s->until) tell_returned(*s, changes, out);
      continue;
    }
    hits.clear();
    for (std::uint32_t i = 0; i < changes.list.size(); ++i)
      if (concerns(s->scope, s->path, changes.list[i].path)) hits.push_back(i);
    if (!hits.empty()) tell(*s, changes, hits, last, out);
  }
  its_line.told = std::max(its_line.told, zxid);
  return true;
}

std::size_t subscriptions::pump(line& its_line, delivery_batch& out) {
  std::span<const log_record> nothing;
  return pump(its_line, out, nothing, {});
}

/// `read`: what the log has right after l.told, if it has been read; it keeps what is for the next turn. Its notifications go out
/// whatever the pace, so that nothing is read twice; the answers that are due between them go out between them.
/// `acls`: one entry per record; it ends where `read` ends.
std::size_t subscriptions::pump(line& its_line, delivery_batch& out, std::span<const log_record>& read,
                                std::span<const commit::path_acls> acls) {
  auto counted = out.items.size();
  std::size_t looked_at = 0;
  auto keep_pace = [&] {
    for (; counted < out.items.size(); ++counted) its_line.unpaced_bytes += out.items[counted].size;
    if (its_line.unpaced_bytes < limits_.pace_bytes) return;
    if (!its_line.pacing) out.items.back().paced = its_line.pacing = true;
    its_line.unpaced_bytes = 0;
  };
  auto give_back = [&](std::size_t bytes) { its_line.held_bytes -= bytes, held_bytes_ -= bytes; };
  std::optional<replay_index::matches> matches;
  bool may_use_index = !read.empty() && read_->index;
  while (!its_line.pacing || !read.empty()) {
    if (looked_at >= limits_.turn_bytes || out.bytes.size() > limits_.batch_bytes || budget_.is_spent()) {
      queue_turn(its_line);
      return looked_at;
    }
    if (!its_line.first.empty()) {
      auto part = std::move(its_line.first.front());
      its_line.first.pop_front();
      give_back(part.flat.size());
      auto at = out.bytes.size();
      append_notification(out.bytes, part.zxid, part.flat.view());
      push(out, its_line.id, at, out.bytes.size() - at, false);
      keep_pace();
      continue;
    }
    if (its_line.states_wanted) break;
    if (!its_line.waiting.empty() && its_line.waiting.front().position <= its_line.told) {
      // Those that follow each other begin together: one reading of the log serves them all.
      if (its_line.waiting.front().begins) {
        auto told_before = its_line.told;
        matches.reset();  // they lack the paths of the new subscriptions
        for (auto& entry : its_line.waiting) {
          if (!entry.begins) break;
          begin(its_line, std::move(*entry.begins), entry.position);
          entry.begins.reset();
        }
        if (its_line.told < told_before)
          read = {};  // one begins further back, and lacks what stands before these records
        continue;
      }
      auto entry = std::move(its_line.waiting.front());
      its_line.waiting.pop_front();
      give_back(entry.bytes.size() + bytes_of_an_entry);
      if (entry.returned) {
        remove(its_line, its_line.subscribers.find(entry.returned));
        recount(its_line);
        continue;
      }
      auto at = out.bytes.size();
      out.bytes += entry.bytes;
      push(out, its_line.id, at, entry.bytes.size(), entry.is_reply);
      out.items.back().body = out.add_body(entry.body);
      keep_pace();
      continue;
    }
    if (its_line.told >= position_) {
      its_line.held = false;
      its_line.unpaced_bytes = 0;
      --held_;
      if (its_line.subscribers.empty()) erase(its_line);
      break;
    }
    if (!read.empty()) {
      if (may_use_index && !matches) {
        matches = read_->index->find(its_line);
        may_use_index = matches.has_value();
      }
      if (matches && skip(its_line, *matches, read)) continue;
      looked_at += read.front().payload.size() + bytes_of_an_entry;
      const bool is_complete =
          replay(its_line, read.front().zxid, read.front().payload, acls[acls.size() - read.size()], out);
      keep_pace();
      if (is_complete) read = read.subspan(1);
      // Reading the record again costs less than what it has brought this connection.
      if (!is_complete && its_line.pacing) break;
      continue;
    }
    if (its_line.told < recent_after_) {
      read_log(its_line);
      break;
    }
    auto next = std::upper_bound(recent_.begin(), recent_.end(), its_line.told,
                                 [](zxid_t z, const recent& r) { return z < r.zxid; });
    if (next == recent_.end()) throw std::logic_error("subscriptions: recent transactions end before the position");
    if (held_ >= many_lines && recent_.end() - next > many_recent) {
      read_log(its_line);
      break;
    }
    looked_at += next->payload.size() + bytes_of_an_entry;
    replay(its_line, next->zxid, next->payload, next->acls, out);
    keep_pace();
  }
  read = {};
  return looked_at;
}

bool subscriptions::skip(line& its_line, const replay_index::matches& matches, std::span<const log_record>& read) {
  auto last = matches.first_after(its_line.told) - 1;
  if (!its_line.waiting.empty()) last = std::min(last, its_line.waiting.front().position);
  const auto end = std::upper_bound(read.begin(), read.end(), last, is_before_record);
  if (end == read.begin()) return false;
  its_line.told = std::max(its_line.told, std::prev(end)->zxid);
  for (auto& [number, s] : its_line.subscribers) s->told = std::max(s->told, its_line.told);
  read = read.subspan(static_cast<std::size_t>(end - read.begin()));
  return true;
}

void subscriptions::read_log(line& its_line) {
  if (its_line.reading || its_line.read_queued) return;
  its_line.read_queued = true;
  readers_.emplace(its_line.told, its_line.id);
}

void subscriptions::queue_turn(line& its_line) {
  if (its_line.turn_queued) return;
  its_line.turn_queued = true;
  turns_.push_back(its_line.id);
}

subscriptions::wants subscriptions::take_wants() {
  wants wanted;
  wanted.states = std::exchange(states_, {});
  if (auto* its_line = read_in_flight_ || read_ ? nullptr : take_next_reader()) {
    its_line->reading = ++last_serial_;
    if (its_line->told < recent_after_) {
      read_in_flight_ = true;
      wanted.reads.push_back({its_line->reading, its_line->id, its_line->told, recent_after_});
    } else {
      share(recent_records({its_line->reading, its_line->id, its_line->told, position_}), its_line);
      queue_turn(*its_line);
    }
  }
  wanted.turn = !turns_.empty() && !std::exchange(turn_asked_, true);
  return wanted;
}

line* subscriptions::take_next_reader() {
  while (!readers_.empty()) {
    auto next = readers_.lower_bound({sweep_at_, 0});
    if (next == readers_.end() || next->first >= sweep_end_) {
      next = readers_.begin();
      sweep_at_ = next->first;
      sweep_end_ = position_;
    }
    auto* its_line = find(next->second);
    readers_.erase(next);
    if (its_line && std::exchange(its_line->read_queued, false)) return its_line;
  }
  return nullptr;
}

past_records subscriptions::recent_records(const past_records_wanted& wanted) const {
  past_records past{wanted, {}};
  auto next = std::upper_bound(recent_.begin(), recent_.end(), wanted.after,
                               [](zxid_t zxid, const recent& one) { return zxid < one.zxid; });
  const auto count = std::min(recent_.end() - next, max_shared_recent);
  past.records.reserve(static_cast<std::size_t>(count));
  past.acls.reserve(static_cast<std::size_t>(count));
  for (const auto end = next + count; next != end; ++next) {
    past.records.push_back({next->zxid, next->payload});
    past.acls.push_back(next->acls);
  }
  return past;
}

void subscriptions::share(past_records&& past, line* asker) {
  std::size_t readers = asker ? 1 : 0;
  if (!past.records.empty()) sweep_at_ = past.records.back().zxid;
  const auto end = past.records.empty() ? past.what.after : past.records.back().zxid;
  for (auto next = readers_.lower_bound({past.what.after, 0}); next != readers_.end() && next->first < end;) {
    auto* its_line = find(next->second);
    next = readers_.erase(next);
    if (!its_line || !std::exchange(its_line->read_queued, false)) continue;
    count_work(1);
    its_line->reading = past.what.serial;
    queue_turn(*its_line);
    ++readers;
  }
  if (readers == 0) return;
  read_ = shared_read{std::move(past), readers};
  if (readers > 2) read_->index.emplace();  // building it costs about as much as two passes
}

void subscriptions::leave_read() {
  if (--read_->readers == 0) read_.reset();
}

void subscriptions::on_past_records(past_records&& past, delivery_batch& out) {
  read_in_flight_ = false;
  auto* its_line = find(past.what.conn);
  if (its_line && its_line->reading != past.what.serial) its_line = nullptr;
  while (!past.records.empty() && past.records.back().zxid > past.what.upto) past.records.pop_back();
  past.acls.resize(past.records.size());
  // A subscription copies the values, and can take the state instead. A persistent watch does neither.
  const auto is_watch = [](const auto& entry) { return static_cast<bool>(entry.second->returned); };
  if (!its_line || std::ranges::none_of(its_line->subscribers, is_watch))
    past.leave_out_larger_than(std::max(limits_.batch_bytes, flow::max_cache_bytes(0)));
  // Nothing is left of what should be there: a checkpoint has taken its place.
  if (its_line && its_line->held && past.records.empty() && its_line->told == past.what.after)
    ask_for_states(*its_line, past.too_old ? past.base : past.what.upto);
  share(std::move(past), its_line);
  if (its_line) pump_read(*its_line, out);
}

/// For the subscriptions that lack what is gone.
void subscriptions::ask_for_states(line& its_line, zxid_t gone) {
  for (auto& [number, s] : its_line.subscribers) {
    if (s->wants_state || s->told >= gone) continue;
    if (s->returned) {
      s->told = gone;
      continue;
    }
    s->wants_state = true;
    ++its_line.states_wanted;
    states_.push_back({its_line.id, s->number, s->serial});
  }
  recount(its_line);
}

std::size_t subscriptions::pump_read(line& its_line, delivery_batch& out) {
  const auto& past = read_->past;
  std::size_t looked_at = 0;
  if (auto& index = read_->index; index && index->size() < past.records.size()) {  // the lines take turns to build it
    while (index->size() < past.records.size() && looked_at < limits_.turn_bytes && !budget_.is_spent()) {
      const auto& record = past.records[index->size()];
      looked_at += record.payload.size() + bytes_of_an_entry;
      index->add(record);
    }
    queue_turn(its_line);
    return looked_at;
  }
  its_line.reading = 0;
  // A line that is not held has unsubscribed. One whose position has gone back needs earlier records first.
  std::span<const log_record> rest;
  if (its_line.held && its_line.told >= past.what.after)
    rest = {std::upper_bound(past.records.begin(), past.records.end(), its_line.told, is_before_record),
            past.records.end()};
  if (its_line.held) looked_at = pump(its_line, out, rest, past.acls);
  if (rest.empty())
    leave_read();
  else
    its_line.reading = past.what.serial;
  return looked_at;
}

void subscriptions::on_drained(conn_id id, delivery_batch& out) {
  auto* its_line = find(id);
  if (!its_line || !its_line->pacing) return;
  its_line->pacing = false;
  if (its_line->held) pump(*its_line, out);
}

void subscriptions::take_turns(delivery_batch& out) {
  const auto due = limits_.turn_bytes + gain_on_stream * std::exchange(arrived_bytes_, 0) * turns_.size();
  for (std::size_t done = 0;
       done < due && !turns_.empty() && !budget_.is_spent() && out.bytes.size() <= limits_.batch_bytes;) {
    auto* its_line = find(turns_.front());
    turns_.pop_front();
    if (!its_line || !its_line->turn_queued) continue;
    its_line->turn_queued = false;
    done += bytes_of_an_entry;
    if (read_ && read_->past.what.serial == its_line->reading)
      done += pump_read(*its_line, out);
    else if (its_line->held)
      done += pump(*its_line, out);
    count_work(1);
  }
  turn_asked_ = false;
}

}  // namespace troupe::watch
