#include "server/http/recent_changes.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <string_view>
#include <utility>

#include "actors/messages.hpp"
#include "base/net/io/scoped_actor.hpp"
#include "cluster/tree/path.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"
#include "server/http/own_client.hpp"

namespace troupe::http {

namespace {

constexpr std::uint32_t most_looked_at = 50'000;  ///< transactions
constexpr std::size_t most_told = 50;             ///< changes: one transaction may have thousands
constexpr std::size_t piece_bytes = 256 << 10;    ///< other reads of the log wait no longer than for one
constexpr auto log_patience = std::chrono::seconds(5);

bool concerns(wire::Change::Reader change, const std::string& path, change_scope scope) {
  const auto changed = wire::view(change.getPath());
  const bool is_wide = scope == change_scope::znode_and_children;
  if (change.isCreate() || change.isDelete()) return changed == path || (is_wide && tree::parent_of(changed) == path);
  return is_wide && (change.isSetData() || change.isSetAcl()) && changed == path;
}

/// `change` concerns `path`.
past_change past_change_of(zxid_t zxid, wire::Transaction::Reader transaction, wire::Change::Reader change,
                           const std::string& path) {
  past_change out;
  out.zxid = zxid;
  out.time_ms = transaction.getTimeMs();
  out.session = transaction.getSession();
  out.origin = transaction.getOriginNode();
  out.path = wire::view(change.getPath());
  const auto take_data = [&](auto write) {
    if (out.path != path || write.getData().size() > max_past_data_bytes) return;
    out.data = wire::view(write.getData());
    out.is_null = !write.hasData();
  };
  if (change.isCreate()) {
    out.what = past_change::kind::created;
    take_data(change.getCreate());
  } else if (change.isSetData()) {
    out.what = past_change::kind::data_changed;
    out.version = change.getSetData().getVersion();
    take_data(change.getSetData());
  } else if (change.isSetAcl()) {
    out.what = past_change::kind::acl_changed;
    out.version = change.getSetAcl().getVersion();
  } else {
    out.what = past_change::kind::deleted;
  }
  return out;
}

}  // namespace

recent_changes changes_of(const std::string& path, change_scope scope, zxid_t seen, const log_writer_inbox& log_writer,
                          const node_stats& stats) {
  recent_changes out;
  std::deque<past_change> found;
  const zxid_t upto = std::max<zxid_t>(stats.zxid, seen);
  out.since = stats.log_base;
  io::scoped_actor self(log_writer.actor().home_system());
  const io::inbox<msg::past_records> own(caf::actor_cast<caf::actor>(self.ptr()));
  for (auto after = out.since; after < upto;) {
    watch::past_records answer;
    const bool is_first = after == out.since;
    log_writer.send(msg::read_past_records{{0, 0, after, upto}, piece_bytes, own, is_first ? most_looked_at : 0});
    bool came = false;
    self->receive(
        unbox([&](boxed<msg::past_records>& m) {
          answer = std::move(*m);
          came = true;
        }),
        caf::after(log_patience) >> [] {});
    if (!came) throw no_answer("reading the transaction log timed out: the node's disk may be slow");
    if (answer.too_old) {  // it was trimmed meanwhile
      after = out.since = answer.base;
      found.clear();  // a change of the ACL may lie in the part that was skipped
      continue;
    }
    if (is_first) out.since = answer.what.after;
    if (answer.records.empty()) break;
    for (auto& record : answer.records) {
      wire::flat_message message(record.payload);
      const auto transaction = message.get<wire::Transaction>();
      for (const auto change : transaction.getChanges()) {
        if (!concerns(change, path, scope)) continue;
        found.push_back(past_change_of(record.zxid, transaction, change, path));
        if (found.size() > most_told) found.pop_front();
      }
    }
    after = answer.records.back().zxid;
    out.until = after;
  }
  out.list.assign(std::make_move_iterator(found.rbegin()), std::make_move_iterator(found.rend()));
  return out;
}

}  // namespace troupe::http
