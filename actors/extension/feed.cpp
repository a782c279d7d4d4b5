#include "actors/extension/feed.hpp"

#include <algorithm>

#include "actors/extension/feed_change.hpp"
#include "actors/extension/feed_records.hpp"

namespace troupe::actors {

feed::transaction told(zxid_t zxid, const shared_bytes& payload) {
  wire::flat_message m(payload);
  auto t = m.get<wire::Transaction>();
  feed::transaction out{zxid, t.getTimeMs(), t.getSession(), {}};
  for (const auto logged : t.getChanges())
    if (auto change = feed_change_of(logged)) out.changes.push_back(std::move(*change));
  return out;
}

feed_actor::feed_actor(caf::actor_config& cfg, std::size_t chunk_bytes)
    : isolated_actor(cfg, nullptr, "feed"), chunk_bytes_(chunk_bytes) {}

caf::behavior feed_actor::make_behavior() {
  end_only_with_node();
  set_down_handler([this](const caf::down_msg& down) {
    known_.erase(down.source);
    // The first one's read of the log may be under way: its answer goes nowhere.
    auto from = waiting_.begin() + (reading_ ? 1 : 0);
    waiting_.erase(std::remove_if(from, waiting_.end(), [&](const request& r) { return r.who == down.source; }),
                   waiting_.end());
  });
  return {
      [this](const feed::next& next) { return add_request(next, false); },
      [this](const msg::feed_records_wanted& wanted) { return add_request({wanted.after}, true); },
      unbox(
          [this](boxed<msg::committed>& m) {
            asked_commit_.reset();
            committed_ = std::max(committed_, m->zxid);
            serve();
          },
          [this](boxed<msg::past_records>& m) { on_past_records(*m); }),
  };
}

caf::response_promise feed_actor::add_request(const feed::next& next, bool wants_records) {
  auto who = caf::actor_cast<caf::actor_addr>(current_sender());  // the promise takes it away
  auto promise = make_response_promise();
  if (waiting_.size() >= max_feed_requests) {
    promise.deliver(caf::make_error(caf::sec::runtime_error, "too many requests wait for the feed"));
    return promise;
  }
  if (who && known_.insert(who).second) monitor(who);
  waiting_.push_back({{next.after, std::max<std::size_t>(next.max, 1)}, promise, who, wants_records});
  serve();
  return promise;
}

/// Who asked holds us, and we hold who asked: neither would ever go.
void feed_actor::on_exit() {
  for (auto& r : waiting_) r.promise.deliver(caf::make_error(caf::exit_reason::user_shutdown));
  waiting_.clear(), known_.clear();
}

/// Starts what can be started: one read of the log for the first that has something to read, one question to commit for
/// the others.
void feed_actor::serve() {
  if (waiting_.empty()) return;
  auto ready = [this](const request& r) { return r.what.after < committed_; };
  if (!reading_) {
    if (auto it = std::find_if(waiting_.begin(), waiting_.end(), ready); it != waiting_.end()) {
      std::rotate(waiting_.begin(), it, it + 1);
      reading_ = ++last_serial_;
      watch::past_records_wanted wanted{reading_, 0, waiting_.front().what.after, committed_};
      to_.log_writer.send(msg::read_past_records{wanted, chunk_bytes_, own_inbox()});
    }
  }
  zxid_t lowest = 0;
  bool any = false;
  for (auto& r : waiting_)
    if (!ready(r)) lowest = any ? std::min(lowest, r.what.after) : r.what.after, any = true;
  if (!any) return;
  auto after = std::max(lowest, committed_);
  if (asked_commit_ && *asked_commit_ <= after) return;
  asked_commit_ = after;  // in place of a higher one: who is further behind does not wait for who is ahead
  to_.commit.send(msg::committed_wanted{after});
}

void feed_actor::on_past_records(msg::past_records& h) {
  if (h.what.serial != reading_) return;
  reading_ = 0;
  auto r = std::move(waiting_.front());
  waiting_.pop_front();
  feed::batch out;
  out.too_old = h.too_old, out.first = h.base;
  if (!h.too_old && h.records.empty()) {
    // A checkpoint of the leader's has taken the place of the log, up to what was committed at least.
    out.too_old = true, out.first = h.what.upto;
  }
  if (h.records.size() > r.what.max) h.records.resize(r.what.max);
  if (r.wants_records) {
    r.promise.deliver(msg::feed_records{std::move(h.records), out.too_old});
  } else {
    for (auto& record : h.records) out.list.push_back(told(record.zxid, record.payload));
    r.promise.deliver(std::move(out));
  }
  serve();
}

}  // namespace troupe::actors
