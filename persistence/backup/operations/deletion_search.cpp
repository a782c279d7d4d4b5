#include "persistence/backup/operations/deletion_search.hpp"

#include <algorithm>
#include <format>
#include <functional>
#include <ranges>

#include "base/hex.hpp"
#include "cluster/tree/path.hpp"
#include "cluster/tree/subtree_copy.hpp"
#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/log/record_order.hpp"
#include "schema/expiring.hpp"
#include "schema/flat_message.hpp"
#include "schema/sequence_counter.hpp"

namespace troupe::backup {

namespace {

std::vector<dated_zxid> possible_beginnings(const delete_series& own, std::vector<delete_series> earlier) {
  std::erase_if(earlier, std::not_fn(&delete_series::may_be_stopped_deletion));
  if (earlier.empty() && !own.is_mixed_with_creates()) return {};
  std::set<dated_zxid> beginnings{own.first};
  if (own.is_mixed_with_creates()) beginnings.insert({own.after_create, own.after_break});
  std::ranges::stable_sort(earlier, std::greater{}, &delete_series::znodes);
  for (const auto& one : earlier | std::views::take(deletion_search::max_earlier_choices)) beginnings.insert(one.first);
  return {beginnings.begin(), beginnings.end()};
}

}  // namespace

std::string log_author::text() const {
  if (session != 0) return "session " + to_hex(session);
  return is_server() ? "the server" : std::format("a local session of node {}", int{local_node});
}

log_author author_of(wire::Transaction::Reader transaction, wire::Change::Reader change) {
  if (transaction.getSession() != 0) return {transaction.getSession()};
  // All transactions that a mirror has copied from ZooKeeper have an origin.
  if (change.getOp() == static_cast<std::int32_t>(zk::op::delete_container)) return {};
  return {0, transaction.getOriginNode()};
}

void deletion_search::add(const log_record& record) {
  wire::flat_message message(record.payload);
  const auto transaction = message.get<wire::Transaction>();
  const dated_zxid now{record.zxid, transaction.getTimeMs()};
  if (!first_record_) first_record_ = now;
  // A deletion is undone by replaying it. No replay gets across a gap, or across the transaction that begins a restored ensemble.
  const bool is_new_ensemble = epoch_of(record.zxid) >= epoch_of(last_record_) + epochs_ahead;
  if (is_new_ensemble || !persistence::continues(last_record_, record.zxid, record.payload.view())) {
    forget_series();
    since_seen_.reset();
  }
  last_record_ = record.zxid;
  bool ends_session = false;
  for (const auto change : transaction.getChanges()) ends_session = ends_session || change.isCloseSession();
  for (const auto change : transaction.getChanges()) {
    const auto path = wire::view(change.getPath());
    if (!tree::is_in_subtree(path, path_)) continue;
    // An earlier undelete has raised a sequence counter with this znode.
    if (path != path_ && path.substr(path.rfind('/') + 1).starts_with(sequence_child_prefix)) continue;
    if (change.isCreate()) add_create(path, change.getCreate(), author_of(transaction, change), record.zxid);
    if (change.isDelete()) add_delete(std::string(path), author_of(transaction, change), now, ends_session);
  }
}

void deletion_search::add_create(std::string_view path, wire::Create::Reader create, log_author author, zxid_t zxid) {
  if (path == path_) has_seen_creation_ = true;
  if (const auto owner = create.getEphemeralOwner(); owner != 0 && !expires(owner)) {
    ephemerals_.emplace(path);
    return;
  }
  last_create_ = zxid;
  const auto own = series_.find(author);
  // A create by a local session may be that of another client.
  if (own == series_.end() || author.session == 0) return;
  for (auto& one : own->second | std::views::reverse)
    if (std::exchange(one.ended_by_create, true)) break;
}

void deletion_search::add_delete(const std::string& path, log_author author, dated_zxid now, bool ends_session) {
  if (now.zxid == since_) since_seen_ = now;
  const bool is_ephemeral = ephemerals_.erase(path) != 0 || ends_session;
  const auto emptier = emptied_by_.extract(path);
  std::optional<delete_series> own;
  if (author.is_server() && !emptier.empty()) own = emptier.mapped();
  if (!author.is_server() && !is_ephemeral) own = last_below_ = extend_series(path, author, now);
  if (last_below_.znodes >= largest_below_.znodes) largest_below_ = last_below_;
  if (path == path_)
    finish(own.value_or(delete_series{.author = author, .first = now, .after_create = now}), now);
  else if (own)
    emptied_by_[std::string(tree::parent_of(path))] = std::move(*own);
}

const delete_series& deletion_search::extend_series(const std::string& path, log_author author, dated_zxid now) {
  if (now.time_ms - pruned_ms_ > longest_retry_ms) forget_old_series(now.time_ms);
  auto& all = series_[author];
  if (all.empty() || all.back().ended_by_create || now.time_ms - all.back().last.time_ms > longest_pause_ms)
    all.push_back(
        {.author = author, .first = now, .after_create = now, .after_break = now, .last = now, .first_path = path});
  auto& own = all.back();
  if (last_create_ > own.last.zxid) own.after_create = now;
  if (now.time_ms - own.last.time_ms > short_break_ms) own.after_break = now;
  own.last = now;
  ++own.znodes;
  return own;
}

void deletion_search::forget_old_series(std::int64_t now_ms) {
  const auto is_old = [&](const delete_series& one) { return now_ms - one.last.time_ms > longest_retry_ms; };
  for (auto& all : series_ | std::views::values) std::erase_if(all, is_old);
  std::erase_if(series_, [](const auto& of_author) { return of_author.second.empty(); });
  pruned_ms_ = now_ms;
}

void deletion_search::finish(const delete_series& own, dated_zxid last) {
  deletion made{.author = own.author, .first = since_seen_.value_or(own.first), .last = last};
  forget_old_series(last.time_ms);
  for (const auto& one : series_ | std::views::values | std::views::join)
    if (one.first.zxid < made.first.zxid) made.earlier.push_back(one);
  std::ranges::sort(made.earlier, {}, &delete_series::first);
  if (since_ == 0) made.choices = possible_beginnings(own, made.earlier);
  found_ = std::move(made);
  is_found_complete_ = has_seen_creation_;
  largest_below_ = {};
  last_below_ = {};
  forget_series();
}

void deletion_search::forget_series() {
  series_.clear();
  emptied_by_.clear();
}

std::vector<delete_series> deletion_search::found_below() const {
  if (last_below_.znodes == 0) return {};
  if (last_below_.first == largest_below_.first) return {last_below_};
  return {largest_below_, last_below_};
}

bool deletion_search::is_conclusive() const {
  if (!found_ || !first_record_) return false;
  if (since_ != 0) return first_record_->zxid <= since_;
  const auto& first = found_->choices.empty() ? found_->first : found_->choices.front();
  const auto needed_ms = std::min(first.time_ms, found_->last.time_ms - longest_retry_ms);
  return is_found_complete_ || needed_ms - first_record_->time_ms > longest_pause_ms;
}

}  // namespace troupe::backup
