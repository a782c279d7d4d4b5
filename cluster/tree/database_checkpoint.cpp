#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>
#include <cstring>
#include <stdexcept>

#include "cluster/tree/database_impl.hpp"
#include "cluster/tree/state_changes.hpp"
#include "schema/expiring.hpp"
#include "schema/flat_message.hpp"

namespace troupe::tree {

using wire::as_data;

namespace {

std::string flat(capnp::MessageBuilder& message) {
  const auto words = capnp::messageToFlatArray(message);
  const auto all = words.asBytes();
  return {reinterpret_cast<const char*>(all.begin()), all.size()};
}

std::string flat_session(const session_record& s) {
  capnp::MallocMessageBuilder message(16);
  auto row = message.initRoot<wire::StateSession>();
  row.setTimeoutMs(s.info.timeout_ms);
  row.setEnded(!s.open);
  if (const auto& secret = s.info.secret) row.setSecret(as_data(std::string_view(secret->data(), secret->size())));
  row.setSecretIsWaived(s.info.secret_is_waived);
  return flat(message);
}

std::string flat_acl(const std::string& jute) {
  capnp::MallocMessageBuilder message(static_cast<unsigned>(jute.size() / 8 + 16));
  message.initRoot<wire::StateAcl>().setAcl(as_data(jute));
  return flat(message);
}

std::string flat_meta(std::uint64_t next_serial) {
  capnp::MallocMessageBuilder message(16);
  message.initRoot<wire::StateMeta>().setNextSerial(next_serial);
  return flat(message);
}

std::string flat_level(level_t level) {
  capnp::MallocMessageBuilder message(16);
  message.initRoot<wire::StateLevel>().setLevel(level);
  return flat(message);
}

std::string flat_epochs(const epoch_chain& chain) {
  capnp::MallocMessageBuilder message;
  auto spans = message.initRoot<wire::StateEpochs>().initSpans(static_cast<unsigned>(chain.spans().size()));
  for (unsigned i = 0; i < spans.size(); ++i) {
    const auto& span = chain.spans()[i];
    spans[i].setId(span.id);
    spans[i].setFirst(span.first);
    spans[i].setLast(i + 1 == spans.size() ? span.first : span.last);
  }
  return flat(message);
}

}  // namespace

znode_fields database::impl::fields_of(const znode& z) {
  znode_fields f;
  f.serial = z.serial;
  if (z.parent) f.parent = z.parent->self->serial;
  f.acl = z.acl();
  f.czxid = z.czxid;
  const auto change = z.change();
  f.mzxid = change.mzxid;
  f.pzxid = z.pzxid();
  f.ctime_ms = z.ctime_ms;
  f.mtime_ms = change.mtime_ms;
  f.version = change.version;
  f.creates = z.creates();
  f.aversion = z.aversion();
  if (z.is_ephemeral()) f.owner = z.owner().session->id;
  if (z.has(znode::expires)) f.owner = z.expiry().owner;
  f.null_data = z.has(znode::null_data);
  return f;
}

std::size_t database::delta_size() const {
  const auto& d = *impl_;
  return d.dirty.size() + d.removed.size() + d.changed_sessions.size() + d.acls.changes().size() +
         (d.next_serial != d.saved_serial ? 1 : 0) + (d.level != d.saved_level ? 1 : 0) + (d.epoch_began ? 1 : 0);
}

void database::sort_changes() {
  auto& d = *impl_;
  std::ranges::sort(d.removed);
  // With copies of the keys, a comparison does not miss the CPU's cache.
  std::vector<std::pair<std::uint64_t, znode*>> sorted;
  sorted.reserve(d.dirty.size());
  for (auto* z : d.dirty) sorted.emplace_back(std::uint64_t{z->serial}, z);
  const auto by_key = [](const auto& a, const auto& b) { return a.first < b.first; };
  std::sort(sorted.begin(), sorted.end(), by_key);
  d.dirty.clear();
  d.dirty_taken = 0;
  for (const auto& [serial, z] : sorted) {
    z->dirty = 0;
    d.mark(z);
  }
}

state_delta database::take_delta() { return take_changes().take_rows(); }

state_changes database::take_changes() { return take_changes(SIZE_MAX); }

state_changes database::take_changes(std::size_t max_bytes, std::size_t page_bytes) {
  auto& d = *impl_;
  state_changes out(zxid_);
  if (d.next_serial != d.saved_serial) out.add({table::meta, next_serial_key, flat_meta(d.next_serial)});
  if (d.level != d.saved_level) out.add({table::meta, level_key, flat_level(d.level)});
  d.saved_level = d.level;
  if (d.epoch_began) out.add({table::meta, epochs_key, flat_epochs(d.epochs)});
  d.epoch_began = false;

  for (auto& [id, jute] : d.acls.changes()) out.add({table::acls, id, jute ? flat_acl(*jute) : std::string{}});
  d.acls.clear_changes();

  std::size_t bytes = 0;
  for (; !d.removed.empty() && bytes < max_bytes; d.removed.pop_back()) {
    out.add_removed(d.removed.back());
    bytes += checkpoint_cost(0, 1, page_bytes);
  }
  for (; !d.dirty.empty() && bytes < max_bytes; d.dirty.pop_front()) {
    auto* const z = d.dirty.front();
    out.add(impl::fields_of(*z), z->name(), z->data());
    bytes += checkpoint_cost(sizeof(znode_fields) + z->name().size() + z->data().size(),
                             z->serial < d.saved_serial ? 1 : 0, page_bytes);
    z->dirty = 0;
    ++d.dirty_taken;
  }
  if (d.dirty.empty()) d.dirty_taken = 0;
  if (!d.dirty.empty() || !d.removed.empty()) out.set_partial();
  d.saved_serial = d.next_serial;

  for (auto id : d.changed_sessions) {
    const auto at = d.sessions.find(id);
    const bool exists = at != d.sessions.end();
    if (exists) at->second.saved = true;
    out.add({table::sessions, static_cast<std::uint64_t>(id), exists ? flat_session(at->second) : std::string{}});
  }
  d.changed_sessions.clear();
  return out;
}

}  // namespace troupe::tree
