#include "cluster/watch/watch_notifier.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "cluster/commit/reply.hpp"
#include "cluster/tree/path.hpp"
#include "cluster/watch/notification.hpp"
#include "cluster/watch/outboxes.hpp"
#include "cluster/watch/ping_reply.hpp"
#include "cluster/watch/stream_backlog.hpp"
#include "cluster/watch/watch_registry.hpp"

namespace troupe::watch {

namespace {

/// The znode above; "/" for a child of the root.
/// Who may read a znode. Connections with the same credentials (most often those that share one object) are judged
/// once.
class read_filter {
 public:
  explicit read_filter(const tree::acl_ref& acl) : acl_(acl) {}

  bool lets_pass(const tree::credentials* who) {
    if (!acl_) return true;
    if (!judged_ || who != last_) {
      static const tree::credentials nobody;
      verdict_ = tree::allowed(acl_, zk::perm::read, who ? *who : nobody);
      last_ = who;
      judged_ = true;
    }
    return verdict_;
  }

 private:
  const tree::acl_ref& acl_;
  const tree::credentials* last_ = nullptr;
  bool judged_ = false, verdict_ = false;
};

/// A recursive watch reveals names, so it needs the rights that listing them would need.
bool may_list_down_from(std::string_view watched, std::span<const commit::path_acl> acls,
                        const watch_registry::connection& watcher) {
  static const tree::credentials nobody;
  return commit::may_read_down_from(watched.size(), acls, watcher.creds ? *watcher.creds : nobody);
}

}  // namespace

struct watch_notifier::impl {
  explicit impl(subscription_limits s) : configured(s), limits(s), subs(limits, budget), bursts(limits) {}

  const subscription_limits configured;
  subscription_limits limits;  ///< fitted to the free memory
  work_budget budget;
  watch_registry registry;
  subscriptions subs;
  stream_backlog backlog;
  outboxes bursts;
  std::size_t steps_behind = 0;    ///< in a row, after which the backlog was not empty
  std::size_t first_task = 0;      ///< of take_turns
  std::vector<conn_id> ended;      ///< their outboxes are to go
  std::vector<conn_id> overflown;  ///< too much waited for them
  watch_memory_limits memory;
  std::uint64_t watches_refused = 0;
  std::optional<conn_id> fails_reply_of;  ///< its watch was refused, and the reply is the next item of the stream
  fired_counts fired{};
  flow::memory_pool pool{.sizes = {.shared_bytes = SIZE_MAX}};
  std::vector<flow::shared_body> large_events;
  request_batch dropped;

  /// The frame of one event, appended to the batch when the first connection needs it and shared by all others.
  class event_frame {
   public:
    event_frame(impl& m, delivery_batch& out, zk::event what, zxid_t zxid, std::string_view path)
        : m_(m), out_(out), what_(what), zxid_(zxid), path_(path) {}

    void deliver_to(conn_id conn) {
      if (size_ == 0) write();
      count_work(work_of_bytes(size_));
      m_.give({.conn = conn, .at = at_, .size = size_}, out_);
    }

   private:
    void write() {
      auto at = out_.bytes.size();
      append_event(out_.bytes, what_, zxid_, path_);
      if (out_.bytes.size() > std::numeric_limits<std::uint32_t>::max())
        throw std::logic_error("a delivery batch of " + std::to_string(out_.bytes.size()) +
                               " bytes; the limit is 4 GiB");
      at_ = static_cast<std::uint32_t>(at);
      size_ = static_cast<std::uint32_t>(out_.bytes.size() - at);
    }

    impl& m_;
    delivery_batch& out_;
    zk::event what_;
    zxid_t zxid_;
    std::string_view path_;
    std::uint32_t at_ = 0, size_ = 0;
  };

  /// A piece for a connection: out, or behind what a subscription of it still has to be told.
  void give(const delivery_batch::item& piece, delivery_batch& out) {
    if (!subs.any_held() || !subs.holds(piece.conn)) return out.items.push_back(piece);
    if (piece.is_reply && is_ping_reply(out.bytes, piece)) return overtake_held_replies(piece, out);
    if (subs.hold(piece, out)) return;
    overflown.push_back(piece.conn);
  }

  void give_reply(delivery_batch::item piece, delivery_batch& out) {
    if (fails_reply_of == piece.conn && !is_ping_reply(out.bytes, piece)) {  // a ping may overtake that reply
      fails_reply_of.reset();
      const auto body = body_in(out.bodies, std::exchange(piece.body, 0));
      dropped.add_sent(piece.conn, body ? body->size() : piece.size - flow::header_bytes);
      piece.size = commit::cut_to_error(out.bytes, piece.at, zk::err::system_error);
    }
    give(piece, out);
  }

  /// Not at once: watches may be firing.
  void refuse_overflown() {
    for (auto c : overflown) registry.refuse(c);
    overflown.clear();
  }

  void forget(conn_id conn) {
    registry.drop(conn);
    subs.drop(conn);
    ended.push_back(conn);
  }

  void fire(std::string_view path, bool data, bool child, zk::event what, zxid_t zxid, const tree::acl_ref& acl,
            std::span<const commit::path_acl> path_acls, delivery_batch& out) {
    event_frame frame(*this, out, what, zxid, path);
    read_filter filter(acl);
    auto& count = fired[static_cast<std::size_t>(what) - 1];
    const auto fired_before = count.watches;
    registry.fire(path, data, child, [&](const watch_registry::connection& c, std::string_view watched) {
      ++count.watches;
      if (!path_acls.empty() && watched.size() < path.size() && !may_list_down_from(watched, path_acls, c)) return;
      if (filter.lets_pass(c.creds.get())) frame.deliver_to(c.id);
    });
    if (count.watches != fired_before) ++count.changes;
  }

  void on_change(const stream_batch& in, const stream_item& i, delivery_batch& out) {
    auto lasting = registry.any_lasting();
    auto data = lasting || registry.any(watch_table::data);
    auto child = lasting || registry.any(watch_table::child);
    if (!data && !child) return;
    if (i.index + std::size_t{1} >= in.acls.size())
      throw std::logic_error("a change refers to ACL " + std::to_string(i.index) + " and the next, of " +
                             std::to_string(in.acls.size()));
    auto path = in.path(i);
    auto deleted = i.event == zk::event::node_deleted;
    if (data || deleted)
      fire(path, data, deleted, i.event, i.zxid, in.acls[i.index], commit::acls_of_change(in.change_acls, i.index),
           out);
    if (child && i.event != zk::event::node_data_changed)
      fire(tree::parent_of(path), false, true, zk::event::node_children_changed, i.zxid, in.acls[i.index + 1], {}, out);
  }

  void on_watch(const stream_item& watch, std::string_view path, delivery_batch& out) {
    const auto conn = watch.conn;
    const auto from = watch.refusable ? watch_registry::origin::read : watch_registry::origin::set_watches;
    const auto outcome = registry.add(conn, watch.table, path, from, memory, watch.session);
    if (outcome == watch_registry::added::yes || outcome == watch_registry::added::ignored) return;
    if (outcome == watch_registry::added::no_memory) ++watches_refused;
    if (watch.refusable) {
      fails_reply_of = conn;
      return;
    }
    registry.refuse(conn);
    subs.drop(conn);
    out.items.push_back({.conn = conn, .close = true, .exceeded = delivery_batch::limit::watches});
  }

  /// What is asked of a connection's watches: its reply stands behind the item.
  void on_question(const stream_item& i, std::string_view path, std::size_t frame, std::string& replies) {
    auto there = i.what == stream_item::kind::drop_watch ? registry.remove(i.conn, i.tables, path)
                                                         : registry.has(i.conn, i.tables, path);
    if (!there) commit::fail_reply(replies, frame, zk::err::no_watcher);
  }

  bool silenced(conn_id conn) const { return registry.any_refused() && registry.refused(conn); }

  /// Where the reply frames of a batch are.
  struct reply_bytes {
    std::string& bytes;     ///< those of the delivery batch, or else those of a batch that has waited
    std::size_t shift = 0;  ///< of the stream's positions in them
  };

  static delivery_batch::item piece_of(const stream_item& i, reply_bytes replies, bool close, delivery_batch& out) {
    auto at = i.at + replies.shift;
    if (&replies.bytes != &out.bytes) {
      count_work(work_of_bytes(i.size));
      at = out.bytes.size();
      out.bytes.append(replies.bytes, i.at, i.size);
    }
    return {i.conn, static_cast<std::uint32_t>(at), i.size, true, close};
  }

  void consume(stream_batch& in, const stream_item& i, reply_bytes replies, delivery_batch& out);

  /// Consumes the item before the backlog, if nothing there can be due before it.
  bool overtakes(stream_batch& in, const stream_item& i, delivery_batch& out) {
    if (i.what != stream_item::kind::reply && i.what != stream_item::kind::identity) return false;
    if (backlog.has_items_for(i.conn) || registry.has_watches(i.conn) || subs.has(i.conn)) {
      if (i.what != stream_item::kind::reply || !is_ping_reply(in.bytes, i)) return false;
      mark_ping_as_overtaking(in.bytes, i.at);
    }
    consume(in, i, {in.bytes}, out);
    return true;
  }

  void consume_backlog(delivery_batch& out) {
    const auto first = out.items.size();
    const bool has_budget = !budget.is_spent();
    while (!backlog.empty() && (!budget.is_spent() || backlog.bytes() > limits.backlog_bytes))
      backlog.pop([&](stream_batch& in, const stream_item& i) { consume(in, i, {in.bytes}, out); });
    if (has_budget) ++steps_behind;
    pass_on(out, first, !subs.any_held());
    if (backlog.empty()) steps_behind = 0;
  }

  /// The recipients of one event follow each other. An actor client gets a watch event in another format.
  void share_large_events(delivery_batch& out, std::size_t first) {
    const delivery_batch::item* last = nullptr;
    for (auto& item : std::span(out.items).subspan(first)) {
      if (item.size < pool.sizes.shared_bytes || item.is_reply) continue;
      const auto frame = std::string_view(out.bytes).substr(item.at, item.size);
      if (on_actor_port(item.conn) && jute::reader(frame.substr(4)).i32() == zk::xid_watch_event) continue;
      if (!last || last->at != item.at)
        large_events.push_back(std::make_shared<const std::string>(frame.substr(flow::header_bytes)));
      item.size = flow::header_bytes;
      item.body = out.add_body(large_events.back());
      last = &item;
    }
  }

  /// The last stage for the items from number `first` on. `is_live`: nothing else paces them.
  void pass_on(delivery_batch& out, std::size_t first, bool is_live = false) {
    refuse_overflown();
    if (out.bytes.size() >= pool.sizes.shared_bytes) share_large_events(out, first);
    const bool in_burst = steps_behind > limits.steps_before_burst || (is_live && pool.is_short());
    if (first < out.items.size() && (in_burst || !bursts.empty())) {
      bursts.divert(out, first, in_burst);
      bursts.enforce_limit(out);
    }
    for (const auto conn : ended) bursts.drop(conn);
    ended.clear();
  }
};

watch_notifier::watch_notifier(subscription_limits s) : impl_(std::make_unique<impl>(s)) {}
watch_notifier::~watch_notifier() = default;

void watch_notifier::begin_step(std::uint64_t work) { impl_->budget.begin_step(work); }

void watch_notifier::impl::consume(stream_batch& in, const stream_item& i, reply_bytes replies, delivery_batch& out) {
  count_work(1);
  if (!overflown.empty()) refuse_overflown();
  switch (i.what) {
    case stream_item::kind::reply:
      if (!silenced(i.conn)) {
        auto piece = piece_of(i, replies, false, out);
        if (i.index != 0) piece.body = out.add_body(in.bodies.at(i.index - 1));
        give_reply(piece, out);
      }
      break;
    case stream_item::kind::last_reply:
      // What is held is dropped: it would promise what was not told. This one ends the session, or shows nothing.
      if (!silenced(i.conn)) out.items.push_back(piece_of(i, replies, true, out));
      forget(i.conn);
      break;
    case stream_item::kind::close:
      if (!silenced(i.conn)) out.items.push_back({.conn = i.conn, .close = true});
      forget(i.conn);
      break;
    case stream_item::kind::watch:
      on_watch(i, in.path(i), out);
      break;
    case stream_item::kind::find_watch:
    case stream_item::kind::drop_watch:
      on_question(i, in.path(i), i.index + replies.shift, replies.bytes);
      break;
    case stream_item::kind::event:
      registry.on_fired_while_away(i.conn, in.path(i));
      if (!silenced(i.conn)) event_frame(*this, out, i.event, i.zxid, in.path(i)).deliver_to(i.conn);
      break;
    case stream_item::kind::change:
      on_change(in, i, out);
      break;
    case stream_item::kind::identity:
      registry.identify(i.conn, in.creds.at(i.index));
      subs.identify(i.conn, in.creds.at(i.index));
      break;
    case stream_item::kind::closed:
      forget(i.conn);
      break;
    case stream_item::kind::subscribe:
      if (silenced(i.conn)) break;
      if (!subs.subscribe(i.conn, registry.credentials_of(i.conn), std::move(in.subscriptions.at(i.index)), i.zxid,
                          piece_of(i, replies, false, out), out))
        registry.refuse(i.conn);
      break;
    case stream_item::kind::unsubscribe:
      if (!silenced(i.conn))
        subs.unsubscribe(i.conn, in.subscriptions.at(i.index).number, piece_of(i, replies, false, out), out);
      break;
    case stream_item::kind::state:
      if (!subs.state(i.conn, std::move(in.subscriptions.at(i.index)), i.zxid, out)) registry.refuse(i.conn);
      break;
    case stream_item::kind::transaction:
      subs.transaction(i.zxid, in.transactions.at(i.index), out);
      break;
  }
}

void watch_notifier::step(stream_batch&& in, delivery_batch& out) {
  auto& m = *impl_;
  const auto first_delivery = out.items.size();
  const bool is_live = in.state_bytes == 0;
  std::size_t next = 0;
  if (m.backlog.empty()) {
    const auto shift = out.bytes.size();
    const auto size = in.bytes.size();
    if (shift == 0) {
      // Swapped rather than moved, so that neither side loses its capacity.
      out.bytes.swap(in.bytes);
    } else {
      out.bytes.append(in.bytes);
    }
    if (out.bytes.size() > std::numeric_limits<std::uint32_t>::max())
      throw std::logic_error("a delivery batch of " + std::to_string(out.bytes.size()) + " bytes; the limit is 4 GiB");
    if (out.items.capacity() < out.items.size() + in.items.size())
      out.items.reserve(std::max(out.items.size() + in.items.size(), out.items.capacity() * 2));
    for (; next < in.items.size() && !m.budget.is_spent(); ++next)
      m.consume(in, in.items[next], {out.bytes, shift}, out);
    if (next < in.items.size()) in.bytes.assign(out.bytes, shift, size);
  }
  if (next < in.items.size()) m.backlog.push(in, next, [&](const stream_item& i) { return m.overtakes(in, i, out); });
  m.pass_on(out, first_delivery, is_live);
  if (m.backlog.bytes() > m.limits.backlog_bytes) m.consume_backlog(out);
}

void watch_notifier::on_past_records(past_records&& past, delivery_batch& out) {
  const auto first = out.items.size();
  impl_->subs.on_past_records(std::move(past), out);
  impl_->pass_on(out, first);
}

void watch_notifier::on_drained(conn_id conn, delivery_batch& out) {
  if (!impl_->bursts.on_drained(conn)) return;
  const auto first = out.items.size();
  impl_->subs.on_drained(conn, out);
  impl_->pass_on(out, first);
}

void watch_notifier::take_turns(delivery_batch& out) {
  auto& m = *impl_;
  // Any of the tasks can spend the whole budget, so each is first in turn.
  const std::size_t tasks = m.registry.needs_sweep() ? 4 : 3;
  m.first_task = (m.first_task + 1) % tasks;
  for (std::size_t i = 0; i < tasks; ++i) {
    const auto task = (m.first_task + i) % tasks;
    if (task == 0 && !m.backlog.empty()) m.consume_backlog(out);
    if (task == 1) m.bursts.send(m.budget, out);
    if (task == 3) m.registry.sweep(m.budget);
    if (task == 2) {
      const auto first = out.items.size();
      m.subs.take_turns(out);
      m.pass_on(out, first);
    }
  }
}

subscriptions::wants watch_notifier::take_wants() {
  auto wanted = impl_->subs.take_wants();
  wanted.turn |= !impl_->backlog.empty() || impl_->bursts.can_send() || impl_->registry.needs_sweep();
  return wanted;
}

const subscriptions& watch_notifier::subscribed() const { return impl_->subs; }

void watch_notifier::for_each_data_watch(conn_id conn, const std::function<void(std::string_view path)>& f) const {
  impl_->registry.for_each_of_data(conn, f);
}

const data_watch_counts& watch_notifier::data_watches() const { return impl_->registry.data_watches(); }

void watch_notifier::for_each_watcher(std::string_view path, const watcher_taker& take) const {
  static constexpr std::string_view kinds[watch_tables] = {"data", "children", "persistent", "recursive"};
  impl_->registry.for_each_at(path, [&](conn_id conn, watch_table table, std::string_view watched) {
    take(conn, kinds[static_cast<std::size_t>(table)], watched);
  });
  impl_->subs.for_each_at(path, [&](const subscriber& one) { take(one.of->id, "subscription", one.path); });
}

std::size_t watch_notifier::backlog_bytes() const { return impl_->backlog.bytes() + impl_->bursts.memory_bytes(); }
const fired_counts& watch_notifier::fired() const { return impl_->fired; }
void watch_notifier::set_tenant_limits(const commit::tenant_limits& limits) {
  impl_->registry.set_tenant_limits(limits);
}
const tenant_refusals& watch_notifier::refused_for_tenants() const { return impl_->registry.refused_for_tenants(); }

std::size_t watch_notifier::watch_count() const { return impl_->registry.count(); }
std::size_t watch_notifier::watched_paths() const { return impl_->registry.paths(); }
std::size_t watch_notifier::watching_connections() const { return impl_->registry.connections_with_watches(); }

void watch_notifier::limit_memory(watch_memory_limits limits) { impl_->memory = limits; }

void watch_notifier::on_pool(const flow::memory_pool& pool, std::size_t left_bytes) {
  auto& m = *impl_;
  m.pool = pool;
  m.limits.recent_bytes = std::min(m.configured.recent_bytes, flow::max_cache_bytes(left_bytes));
  m.limits.batch_bytes = std::min(m.configured.batch_bytes, flow::max_cache_bytes(left_bytes));
  m.limits.backlog_bytes = std::min(m.configured.backlog_bytes, flow::max_queue_bytes(left_bytes));
  m.limits.outbox_bytes = std::min(m.configured.outbox_bytes, flow::max_queue_bytes(left_bytes));
  // Replies and states wait for the pool, so only events can pass this limit.
  m.limits.held_bytes = std::min(m.configured.held_bytes, pool.capacity + flow::max_reply_bytes(left_bytes));
}

std::size_t watch_notifier::count_unsent_bytes() {
  std::erase_if(impl_->large_events, [](const auto& body) { return body.use_count() == 1; });
  auto bytes = impl_->subs.held_bytes();
  for (const auto& body : impl_->large_events) bytes += body->size();
  return bytes;
}

request_batch watch_notifier::take_dropped() { return std::exchange(impl_->dropped, {}); }

std::size_t watch_notifier::watch_bytes() const { return impl_->registry.memory_bytes(); }
top_watcher watch_notifier::find_top_watcher() const { return impl_->registry.find_top_watcher(); }
std::size_t watch_notifier::event_bytes() const { return impl_->subs.recent_bytes() + backlog_bytes(); }
std::uint64_t watch_notifier::watches_refused() const { return impl_->watches_refused; }

}  // namespace troupe::watch
