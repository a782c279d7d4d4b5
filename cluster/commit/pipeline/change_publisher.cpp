#include "cluster/commit/pipeline/change_publisher.hpp"

#include <utility>

namespace troupe::commit {

namespace {

/// Nothing for a change that fires no watch.
std::optional<zk::event> event_of(const tree::applied_change& change) {
  using kind = tree::applied_change::kind;
  if (change.what == kind::created) return zk::event::node_created;
  if (change.what == kind::deleted) return zk::event::node_deleted;
  if (change.what == kind::data_changed) return zk::event::node_data_changed;
  return {};
}

}  // namespace

void change_publisher::publish(const log_record& record, zxid_t previous, stream_batch& stream) {
  for (const auto& change : replica_.applied()) acls_.on_applied(record.zxid, change);
  if (!subscriptions_.empty()) publish_transaction(record, previous, stream);
  for (const auto& change : replica_.applied())
    if (const auto event = event_of(change)) publish_change(record.zxid, change, *event, stream);
}

void change_publisher::publish_transaction(const log_record& record, zxid_t previous, stream_batch& stream) const {
  applied_transaction transaction{previous, record.payload};
  std::uint32_t number = 0;
  for (const auto& change : replica_.applied()) {
    if (change.what == tree::applied_change::kind::acl_changed && restricts_reading(change.acl))
      transaction.restricts_reading = true;
    if (const auto event = event_of(change))
      acls_.collect(replica_.db(), {record.zxid, number, change.path, event == zk::event::node_deleted},
                    transaction.acls);
    ++number;
  }
  auto& item = stream.items.emplace_back();
  item.what = stream_item::kind::transaction;
  item.zxid = record.zxid;
  item.index = static_cast<std::uint32_t>(stream.transactions.size());
  stream.transactions.push_back(std::move(transaction));
}

void change_publisher::publish_change(zxid_t zxid, const tree::applied_change& change, zk::event event,
                                      stream_batch& stream) const {
  auto& item = push_path(stream, stream_item::kind::change, 0, change.path);
  item.event = event;
  item.zxid = zxid;
  item.index = static_cast<std::uint32_t>(stream.acls.size());
  stream.acls.push_back(change.acl);
  stream.acls.push_back(change.parent_acl);
  if (connections_.has_persistent_watchers())
    acls_.collect(replica_.db(), {zxid, item.index, change.path, event == zk::event::node_deleted}, stream.change_acls);
}

}  // namespace troupe::commit
