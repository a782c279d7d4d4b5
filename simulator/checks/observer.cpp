#include "simulator/checks/observer.hpp"

#include <algorithm>
#include <utility>

#include "cluster/tree/memory_cost.hpp"
#include "cluster/zab/discovery_quorum.hpp"
#include "simulator/checks/tree_hash.hpp"

namespace troupe::sim {

namespace {

std::string z(zxid_t v) { return std::to_string(epoch_of(v)) + "." + std::to_string(counter_of(v)); }

/// In any queue of a node. Without a bug it was 249 at most in 3,000 seeds: what came while a broadcast stood still.
constexpr std::size_t most_waiting = 2'000;

/// Every node compares its tree at the same zxids, if its commit processor stops there: it takes some at once.
constexpr std::uint32_t compared_every = 8;

std::uint64_t lost_commits(const node& n) {
  auto it = n.on_disk.fired().find("commit lost");
  return it == n.on_disk.fired().end() ? 0 : it->second;
}

std::uint64_t hash_of(const shared_bytes& b) {
  std::uint64_t h = 1469598103934665603ull;
  for (unsigned char c : b.view()) h = (h ^ c) * 1099511628211ull;
  return h;
}

}  // namespace

observer::observer(world& w, zab::membership m, const std::vector<node_id>& machines, log_records inherited)
    : world_(w), ensemble_(std::move(m)), committed_(std::move(inherited)) {
  for (auto id : machines) nodes_[id];
}

void observer::breach(const char* check, const node& n, const std::string& what) {
  world_.breach(check, "node " + std::to_string(n.id) + ": " + what);
}

std::size_t observer::position_after(zxid_t v) const {
  return static_cast<std::size_t>(std::upper_bound(committed_.begin(), committed_.end(), v,
                                                   [](zxid_t a, const log_record& r) { return a < r.zxid; }) -
                                  committed_.begin());
}

// ---- disk

bool observer::image::same_as(const image& o, std::string* why) const {
  auto after = std::max(base, o.base);
  auto a = records.upper_bound(after), b = o.records.upper_bound(after);
  for (; a != records.end() && b != o.records.end() && *a == *b; ++a, ++b) {
  }
  if (a != records.end() || b != o.records.end()) {
    *why = "expected the log up to " + z(last()) + ", found it up to " + z(o.last());
    return false;
  }
  if (last() > after || o.last() > after) {
    if (last() != o.last()) return *why = "the log ends at " + z(o.last()) + " instead of " + z(last()), false;
  }
  if (accepted != o.accepted || current != o.current) {
    *why = "epochs are " + std::to_string(o.accepted) + "/" + std::to_string(o.current) + " instead of " +
           std::to_string(accepted) + "/" + std::to_string(current);
    return false;
  }
  return true;
}

bool observer::image::begins_with(const image& o, zxid_t* differs) const {
  auto after = std::max(base, o.base);
  if (*differs = o.last(); last() < o.last()) return false;
  auto a = records.upper_bound(after);
  for (auto b = o.records.upper_bound(after); b != o.records.end(); ++a, ++b)
    if (*differs = b->first; a == records.end() || *a != *b) return false;
  return true;
}

observer::image observer::before_newest(const node_view& v, zxid_t found_last) {
  auto out = v.newest.all.value_or(v.disk);
  // The writes that were not synced when the newest one began may be lost with it.
  const auto last = std::min(std::max(found_last, v.newest.synced_last), v.newest.last);
  out.records.erase(out.records.upper_bound(last), out.records.end());
  out.accepted = v.newest.accepted, out.current = v.newest.current;
  return out;
}

/// A crash may leave any number of the first writes in flight. Those that the start has found count as one interrupted write.
void observer::merge_unsynced(const node& n, node_view& v, const zab::log_state& found) {
  if (v.unsynced.empty()) return;
  std::vector<zab::persist_op> all;
  std::vector<zab::persist_op> survivors;
  for (const auto& write : std::exchange(v.unsynced, {})) {
    all.insert(all.end(), write.ops.begin(), write.ops.end());
    if (write.last == found.last) survivors = all;
  }
  all.insert(all.end(), v.writing.begin(), v.writing.end());
  auto with = v.disk;
  for (const auto& op : all) apply(n, with, op);
  const bool has_all =
      with.last() == found.last && with.accepted == found.accepted_epoch && with.current == found.current_epoch;
  world_.count(has_all ? "start with all unsynced writes" : "start without an unsynced write");
  v.writing = std::move(has_all || survivors.empty() ? all : survivors);
}

void observer::on_boot(const node& n, persistence::log_store& log, zxid_t checkpoint) {
  auto& v = nodes_.at(n.id);
  image found;
  auto s = log.state();
  const bool had_unsynced = !v.unsynced.empty();
  merge_unsynced(n, v, s);
  found.base = s.base, found.accepted = s.accepted_epoch, found.current = s.current_epoch;
  auto damaged = [&] {
    try {
      return !log.damaged(s.base).empty();
    } catch (const persistence::data_damage&) {
      return true;
    }
  };
  if (!damaged()) {
    v.latent_rot = false;
    for (auto& r : log.read(s.base, SIZE_MAX).records) found.records[r.zxid] = hash_of(r.payload);
  } else {
    // Nobody has read the record yet, and when somebody does, the node starts again; or it asks others for it.
    if (!v.damaged && !v.latent_rot) return breach("rot_is_noticed", n, "its log is damaged, and nothing has hit it");
    v.latent_rot = true;
    world_.count("rot that nobody has read yet");
    auto with = v.disk;
    for (auto& op : v.writing) apply(n, with, op);
    if (with.last() != s.last) with = v.disk;  // the write that a crash cut off is not there
    found.records = std::move(with.records);
    found.base = s.base, found.records.erase(found.records.upper_bound(s.last), found.records.end());
    v.disk = found, v.writing.clear();
  }

  // A write that a crash cut off is there wholly or not at all; an install is finished by the start itself.
  image with = v.disk;
  for (auto& op : v.writing) apply(n, with, op);
  auto lost = lost_commits(n);
  bool lost_commit = lost != std::exchange(v.lost_commits, lost);
  std::string why, why_with, why_before;
  bool as_before = v.disk.same_as(found, &why);
  if (!as_before && !v.writing.empty() && with.same_as(found, &why_with)) {
    remember(v, v.writing);
    // If the commit of this start is lost, the journal may have any number of those writes.
    if (had_unsynced && !v.newest.all) v.newest.last = s.last;
  } else if (!as_before) {
    bool finished_install = v.installed && found.base == v.installed && found.records.empty() &&
                            found.accepted >= v.disk.accepted && found.current >= v.disk.current;
    // Damage may take the newest write and nothing else, and this in two cases only.
    bool without_newest = v.damaged && v.newest.any && before_newest(v, found.last()).same_as(found, &why_before);
    bool came_back = lost_commit && v.newest.all && found.accepted == v.disk.accepted &&
                     found.current == v.disk.current && found.last() > v.disk.last();
    if (finished_install) {
      world_.count("install finished at start");
    } else if (without_newest && came_back) {
      // The commit that was lost was a truncation, and nothing was acknowledged on it since (high_water.hpp).
      world_.count("truncation lost, its records are back");
    } else if (without_newest && v.power_lost && (lost_commit || v.newest.in_journal)) {
      // Known limit (high_water.hpp): a power failure lost the mark that tells of the last block or commit.
      world_.count(lost_commit ? "lost commit that nothing told of after a power failure"
                               : "rot that passed for torn after a power failure");
    } else if (v.damaged) {
      breach("rot_is_noticed", n, why + (why_before.empty() ? "" : "; or, without the newest write: " + why_before));
    } else {
      breach("recovery", n, why + (why_with.empty() ? "" : "; or, with the write under way: " + why_with));
    }
    v.newest = {};
  }
  v.disk = std::move(found);
  v.writing.clear();
  v.accusations = 0, v.failed_writes = n.on_disk.errors();
  v.failed_at_boot = v.failed_writes, v.storage_error.clear();
  v.damaged = v.power_lost = v.newest.in_journal = false;
  v.spoiled = v.latent_rot;  // every record was read, and the checkpoint was loaded
  v.checkpoint = checkpoint;
  if (checkpoint > last_committed()) breach("checkpoint_committed", n, "its checkpoint is of " + z(checkpoint));
  v.delivered = checkpoint, v.position = position_after(checkpoint), v.decided = 0;
}

void observer::on_writing(const node& n, std::span<const zab::persist_op> ops) {
  nodes_.at(n.id).writing.assign(ops.begin(), ops.end());
  const auto& v = nodes_.at(n.id);
  auto last = v.unsynced.empty() ? v.disk.last() : v.unsynced.back().last;
  for (const auto& op : ops) {
    if (const auto* truncation = std::get_if<zab::truncate_after>(&op)) last = truncation->last;
    if (const auto* reset = std::get_if<zab::reset_log>(&op)) last = reset->base;
    if (const auto* append = std::get_if<zab::append_records>(&op))
      for (const auto& record : append->records)
        proposals_.try_emplace(record.zxid, proposal{std::exchange(last, record.zxid), record.payload});
  }
}

bool observer::is_committed(zxid_t zxid) const {
  return std::ranges::binary_search(committed_, zxid, {}, &log_record::zxid);
}

log_records observer::history_up_to(zxid_t zxid) const {
  log_records uncommitted;
  while (zxid != 0 && !is_committed(zxid)) {
    const auto found = proposals_.find(zxid);
    if (found == proposals_.end()) return {};
    uncommitted.push_back({zxid, found->second.payload});
    zxid = found->second.previous;
  }
  log_records history(committed_.begin(), committed_.begin() + static_cast<std::ptrdiff_t>(position_after(zxid)));
  history.insert(history.end(), uncommitted.rbegin(), uncommitted.rend());
  return history;
}

void observer::on_written(const node& n) {
  auto& v = nodes_.at(n.id);
  const auto ops = std::exchange(v.writing, {});
  const auto covered = std::exchange(v.unsynced, {});
  const auto synced_last = v.disk.last();
  if (!covered.empty()) world_.count("write that covers unsynced ones");
  for (const auto& write : covered) add_durable(n, v, write.ops, write.synced_last);
  add_durable(n, v, ops, synced_last);
  check_device(n, v);
  check_records(n, v, ops);
}

void observer::on_unsynced(const node& n, std::size_t lane) {
  auto& v = nodes_.at(n.id);
  if (!v.unsynced.empty()) world_.count("overlapping syncs");
  zxid_t last = 0;
  for (const auto& op : v.writing)
    for (const auto& record : std::get<zab::append_records>(op).records) last = record.zxid;
  v.unsynced.push_back({lane, std::exchange(v.writing, {}), v.disk.last(), last});
}

void observer::on_synced(const node& n, std::size_t lane) {
  auto& v = nodes_.at(n.id);
  if (v.unsynced.empty() || v.unsynced.front().lane != lane) return;  // A later write has covered it.
  const auto write = std::move(v.unsynced.front());
  v.unsynced.erase(v.unsynced.begin());
  add_durable(n, v, write.ops, write.synced_last);
  check_device(n, v);
  check_records(n, v, write.ops);
}

void observer::add_durable(const node& n, node_view& v, const std::vector<zab::persist_op>& ops, zxid_t synced_last) {
  if (ops.empty()) return;
  remember(v, ops);
  v.newest.synced_last = synced_last;
  for (auto& op : ops) {
    apply(n, v.disk, op);
    if (auto* e = std::get_if<zab::set_current_epoch>(&op)) enter_epoch(n, v.disk, e->epoch);
  }
}

void observer::check_records(const node& n, const node_view& v, const std::vector<zab::persist_op>& ops) {
  auto& device = n.on_disk.durable();
  for (auto& op : ops) {
    auto* a = std::get_if<zab::append_records>(&op);
    if (!a) continue;
    for (auto& r : a->records) {
      if (!v.disk.records.contains(r.zxid)) break;  // dropped by what was written behind it
      auto there = device.find(r.zxid);
      if (!there || *there != r.payload.view())
        breach("durable_image", n,
               z(r.zxid) + " was written, but a power cut would " + (there ? "change" : "lose") + " it");
    }
  }
}

/// What would be left if the power were cut now; everything that leaves a node as acknowledged is in `v.disk`.
void observer::check_device(const node& n, const node_view& v) {
  auto& device = n.on_disk.durable();
  auto& s = device.state();
  if (s.last != v.disk.last() && std::ranges::count(v.unsynced, s.last, &unsynced_write::last) == 0)
    breach("durable_image", n, "its log ends at " + z(v.disk.last()) + ", on the device at " + z(s.last));
  if (s.accepted_epoch != v.disk.accepted || s.current_epoch != v.disk.current)
    breach("durable_image", n,
           "its epochs are " + std::to_string(v.disk.accepted) + "/" + std::to_string(v.disk.current) +
               ", on the device " + std::to_string(s.accepted_epoch) + "/" + std::to_string(s.current_epoch));
  if (device.checkpoint() < s.base)
    breach("durable_image", n,
           "its log begins after " + z(s.base) + ", its checkpoint is of " + z(device.checkpoint()));
}

void observer::remember(node_view& v, const std::vector<zab::persist_op>& ops) {
  auto drops = [](auto& op) {
    return std::holds_alternative<zab::truncate_after>(op) || std::holds_alternative<zab::reset_log>(op);
  };
  auto appends = [](auto& op) { return std::holds_alternative<zab::append_records>(op); };
  v.newest = {
      true, std::all_of(ops.begin(), ops.end(), appends), v.disk.last(), v.disk.last(), v.disk.accepted, v.disk.current,
      {}};
  if (std::any_of(ops.begin(), ops.end(), drops)) v.newest.all = v.disk;
}

void observer::apply(const node& n, image& d, const zab::persist_op& op) {
  if (auto* a = std::get_if<zab::append_records>(&op)) {
    for (auto& r : a->records) {
      if (!persistence::follows(d.last(), r.zxid)) breach("log_rules", n, z(r.zxid) + " behind " + z(d.last()));
      auto [it, fresh] = contents_.emplace(r.zxid, r.payload);
      if (!fresh && it->second.view() != r.payload.view())
        breach("one_content_per_zxid", n, z(r.zxid) + " has another content than elsewhere");
      d.records[r.zxid] = hash_of(r.payload);
    }
  } else if (auto* t = std::get_if<zab::truncate_after>(&op)) {
    if (t->last < nodes_.at(n.id).delivered)
      breach("log_rules", n, "truncates after " + z(t->last) + " but delivered " + z(nodes_.at(n.id).delivered));
    d.records.erase(d.records.upper_bound(t->last), d.records.end());
  } else if (auto* e = std::get_if<zab::set_accepted_epoch>(&op)) {
    if (e->epoch <= d.accepted) breach("epochs_grow", n, "accepted epoch " + std::to_string(e->epoch));
    d.accepted = e->epoch;
  } else if (auto* c = std::get_if<zab::set_current_epoch>(&op)) {
    if (c->epoch < d.current || c->epoch > d.accepted)
      breach("epochs_grow", n,
             "current epoch " + std::to_string(c->epoch) + " after " + std::to_string(d.current) + ", accepted " +
                 std::to_string(d.accepted));
    d.current = c->epoch;
  } else if (auto* r = std::get_if<zab::reset_log>(&op)) {
    d.records.clear(), d.base = r->base;
  } else if (auto* m = std::get_if<zab::mend_records>(&op)) {
    world_.count("records mended", m->records.size());
    for (auto& one : m->records)
      if (contents_.at(one.zxid).view() != one.payload.view())
        breach("one_content_per_zxid", n, "mends " + z(one.zxid) + " with another content");
  }
}

/// `d` is the log as it was when the epoch was written, not what came in the same write behind it.
void observer::enter_epoch(const node& n, const image& d, epoch_t e) {
  auto& v = nodes_.at(n.id);
  auto text = "enters epoch " + std::to_string(e);
  if (v.promised.contains(e) && !v.closed[e].contains(d.last()))  // a learner: its leader says where its history ends
    breach("initial_history", n,
           text + " with a history up to " + z(d.last()) + ", which " +
               (v.closed[e].empty() ? "nobody has closed" : "NewLeader closed at " + z(*v.closed[e].rbegin())));
  // The first has just the initial history: no leader proposes before its own disk is in the epoch.
  auto [it, first] = histories_.try_emplace(e);
  auto& h = it->second;
  if (first) {
    h.who = n.id, h.disk = d;
    // The newest one is enough: it begins with those before it.
    for (auto earlier = it; earlier != histories_.begin();)
      if ((--earlier)->second.chosen) {
        extends(n, e, earlier->first);
        break;
      }
  } else {
    zxid_t differs = 0;
    if (!d.begins_with(h.disk, &differs))
      breach("initial_history", n,
             text + " without the history of node " + std::to_string(h.who) + ", at " + z(differs));
    auto next = d.records.upper_bound(std::max(h.disk.last(), d.base));
    if (next != d.records.end() && epoch_of(next->first) != e)
      breach("initial_history", n,
             text + " with " + z(next->first) + " behind the history of node " + std::to_string(h.who) + ", " +
                 z(h.disk.last()));
  }
  choose(n, e, h);
}

/// What a quorum is, the log of whoever enters says.
void observer::choose(const node& n, epoch_t e, epoch_history& h) {
  if (std::find(h.entered.begin(), h.entered.end(), n.id) == h.entered.end()) h.entered.push_back(n.id);
  if (h.chosen || !n.zab->members().quorum(h.entered)) return;
  h.chosen = true;
  for (auto later = histories_.upper_bound(e); later != histories_.end(); ++later) extends(n, later->first, e);
}

void observer::extends(const node& n, epoch_t later, epoch_t earlier) {
  zxid_t differs = 0;
  if (histories_.at(later).disk.begins_with(histories_.at(earlier).disk, &differs)) return;
  breach("initial_history", n,
         "epoch " + std::to_string(later) + " begins without " + z(differs) + ", of the initial history of epoch " +
             std::to_string(earlier));
}

void observer::on_checkpoint(const node& n, zxid_t zxid, bool installed) {
  auto& v = nodes_.at(n.id);
  if (zxid > last_committed()) breach("checkpoint_committed", n, "writes a checkpoint of " + z(zxid));
  if (!installed && zxid > v.delivered)
    breach("checkpoint_committed", n, "writes a checkpoint of " + z(zxid) + " but delivered " + z(v.delivered));
  if (!installed && zxid > v.disk.last())
    breach("checkpoint_logged", n, "writes a checkpoint of " + z(zxid) + ", but its log ends at " + z(v.disk.last()));
  v.checkpoint = zxid;
  if (installed) v.installed = zxid;
}

void observer::on_crash(const node& n, bool power) {
  if (!power) return;
  auto& v = nodes_.at(n.id);
  v.power_lost = true;
  v.served = 0;  // the commit point is not synced
}

void observer::on_damage(node_id id) {
  auto& v = nodes_.at(id);
  v.damaged = v.spoiled = true;
  v.served = 0;
}

void observer::on_wipe(node_id id) {
  auto& v = nodes_.at(id);
  // What a node loses while it is being healed is only what others gave it.
  auto before = std::move(v.disk.current == 0 ? v.before_wipe : v.disk);
  v = {};
  v.before_wipe = std::move(before);
}

void observer::on_recovered(const node& n) {
  const auto& log = n.on_disk.durable().state();
  nodes_.at(n.id).disk = {{}, last_committed(), log.accepted_epoch, log.current_epoch};
}

void observer::on_copy(node_id id) { copies_[id] = nodes_.at(id); }

void observer::on_copy_put_back(node_id id) {
  on_wipe(id);
  auto& v = nodes_.at(id);
  v.disk = copies_.at(id).disk;
  v.unsynced = copies_.at(id).unsynced;
  v.installed = copies_.at(id).installed;
}

observer::saved_view observer::view_of(node_id id) const { return std::make_shared<node_view>(nodes_.at(id)); }

void observer::on_other_machine(node_id id, const saved_view& view) {
  auto& v = nodes_.at(id);
  auto acknowledged = std::move(v.disk.current == 0 ? v.before_wipe : v.disk);
  v = *view;
  if (acknowledged.last() > v.before_wipe.last()) v.before_wipe = std::move(acknowledged);
}

// ---- what it says

void observer::on_send(const node& n, node_id to, const zab::message& m) {
  auto& v = nodes_.at(n.id);
  auto& d = v.disk;
  if (auto* a = std::get_if<zab::ack>(&m.body); a && a->last > d.last())
    breach("ack_durable", n, "acknowledges " + z(a->last) + " but has " + z(d.last()) + " on disk");
  if (const auto* report = std::get_if<zab::progress>(&m.body)) {
    if (report->durable > d.last())
      breach("ack_durable", n, "reports " + z(report->durable) + " but has " + z(d.last()) + " on disk");
    if (d.current < m.epoch) breach("epoch_durable", n, "Progress before the current epoch is on disk");
  }
  if (auto* a = std::get_if<zab::ack_epoch>(&m.body)) {
    if (d.accepted < m.epoch) breach("epoch_durable", n, "AckEpoch before the accepted epoch is on disk");
    if (a->current_epoch > d.current) breach("epoch_durable", n, "AckEpoch tells a current epoch that is not on disk");
    v.promised.insert(m.epoch);
  }
  if (std::holds_alternative<zab::leader_info>(m.body) && d.accepted < m.epoch)
    breach("epoch_durable", n, "LeaderInfo before the accepted epoch is on disk");
  if (auto* l = std::get_if<zab::new_leader>(&m.body)) {
    auto [it, fresh] = announced_.emplace(m.epoch, n.id);
    if (!fresh && it->second != n.id)
      breach("one_leader_per_epoch", n,
             "takes epoch " + std::to_string(m.epoch) + ", which node " + std::to_string(it->second) + " has taken");
    nodes_.at(to).closed[m.epoch].insert(l->last);
  }
  if (std::holds_alternative<zab::up_to_date>(m.body)) v.followers.insert(to);
  if (std::holds_alternative<zab::ack_new_leader>(m.body)) {
    if (d.current < m.epoch) breach("epoch_durable", n, "AckNewLeader before the current epoch is on disk");
    auto& closed = v.closed[m.epoch];
    if (closed.empty())
      breach("initial_history", n, "AckNewLeader without a NewLeader");
    else if (!d.reaches(*closed.rbegin()))
      breach("initial_history", n,
             "AckNewLeader of a history up to " + z(*closed.rbegin()) + " that ends on disk at " + z(d.last()));
  }
}

/// Followers tell of their clients with each pong, and by what they forward. Whoever has been dropped, and does not know it
/// yet, is not heard.
void observer::on_receive(const node& n, node_id from, const zab::message& m) {
  if (m.epoch != n.epoch || !nodes_.at(n.id).followers.contains(from)) return;
  if (auto* p = std::get_if<zab::pong>(&m.body))
    for (auto s : p->touched) on_heard(n, s);
  if (auto* r = std::get_if<zab::requests>(&m.body))
    for (auto& one : r->list) on_heard(n, one.session);
}

void observer::on_parted(const node& n, node_id peer) { nodes_.at(n.id).followers.erase(peer); }

void observer::on_heard(const node& n, session_id s) {
  if (n.role == commit::role::leading) nodes_.at(n.id).signs.hear(s, world_.now_us(), n.env->monotonic_ms());
}

void observer::on_expiry(const node& n, const std::vector<session_id>& list) {
  if (n.role != commit::role::leading) return;
  for (auto id : list) {
    auto* s = n.processor->database().find_session(id);
    if (!s) continue;  // it was closed
    world_.count("session overdue");
    auto silent_ms = n.env->monotonic_ms() - nodes_.at(n.id).signs.last_ms(id, world_.now_us());
    if (silent_ms < s->timeout_ms)
      breach("full_timeout", n,
             "ends session " + std::to_string(id) + ", of which it heard " + std::to_string(silent_ms) +
                 " ms ago, with a timeout of " + std::to_string(s->timeout_ms));
  }
}

void observer::on_answer(const node& n) {
  if (n.turned_us == world_.now_us()) return;
  if (n.role == commit::role::looking) return world_.count("answered between two leaders");  // what was committed
  if (auto current = nodes_.at(n.id).disk.current; current != n.epoch)
    breach("answers_in_epoch", n,
           "answers a client in epoch " + std::to_string(n.epoch) + ", its disk is in " + std::to_string(current));
}

void observer::on_role(const node& n, const zab::role_change& r) {
  if (r.role != commit::role::leading) return;
  nodes_.at(n.id).signs.begin(n.env->monotonic_ms());
  auto [it, fresh] = established_.emplace(r.epoch, n.id);
  if (!fresh)
    breach(
        "one_leader_per_epoch", n,
        "is established in epoch " + std::to_string(r.epoch) + ", which node " + std::to_string(it->second) + " led");
  // Its initial history is committed with that.
  if (auto h = histories_.find(r.epoch); h != histories_.end()) choose(n, r.epoch, h->second);
  if (auto h = histories_.find(r.epoch); h == histories_.end() || !h->second.chosen)
    breach("commit_quorum", n,
           "is established in epoch " + std::to_string(r.epoch) + ", whose initial history no quorum has on disk");
  auto& v = nodes_.at(n.id);
  // All that was committed must be in what it delivered, or on its disk.
  for (auto i = position_after(std::max(v.disk.base, v.delivered)); i < committed_.size(); ++i) {
    if (epoch_of(committed_[i].zxid) >= r.epoch) break;  // a later epoch's: this leader comes too late to do anything
    if (!v.disk.records.contains(committed_[i].zxid)) {
      breach("leader_completeness", n, "leads epoch " + std::to_string(r.epoch) + " without " + z(committed_[i].zxid));
      break;
    }
  }
}

/// Excused is an error of a store that comes of a fault which has fired or of damage, and nothing else in that time.
void observer::on_fatal(const node& n, const std::string& why, persistence::damage damage) {
  auto& v = nodes_.at(n.id);
  if (damage == persistence::damage::beyond_mending && v.spoiled) return;  // the others have no copy of it any more
  bool of_storage = !v.storage_error.empty() && why.find(v.storage_error) != std::string::npos;
  if (!of_storage || (!v.spoiled && n.on_disk.errors() == v.failed_at_boot))
    breach("no_error_of_ours", n, "stops: " + why);
}

void observer::on_refusal(const node& n, const std::string& why) {
  if (!nodes_.at(n.id).spoiled) breach("starts_again", n, why);
}

// ---- before and after each step

void observer::before_step(const node& n, std::size_t part, std::size_t messages) {
  check_queue(n, name_of(part), messages);
}

void observer::check_queue(const node& n, const char* what, std::size_t waiting) {
  if (waiting > most_waiting) breach("queues_bounded", n, std::to_string(waiting) + " wait for its " + what);
}

void observer::after_step(const node& n, std::size_t part) {
  auto& v = nodes_.at(n.id);
  if (part == part_commit && n.tree_released) {
    world_.count("step without a tree");
    if (n.processor->read_only()) breach("read_only_restart", n, "serves read-only clients without a tree");
  } else if (part == part_commit) {
    auto now = n.processor->database().zxid();
    bool due = now != v.delivered && counter_of(now) % compared_every == 0;
    if (now != v.delivered) check_delivery(n, v, now);
    if (n.processor->read_only()) check_read_only(n, v);
    if (world_.set.small_memory != 0 && world_.times("remedy: raise memory") == 0) check_memory(n);
    v.served = std::max(v.served, now);
    // A checkpoint was taken of it: what a restart makes of that must be the same.
    bool saved = std::exchange(v.unsaved, n.processor->database().delta_size()) > 0 && v.unsaved == 0;
    if (due || saved) compare_tree(n);
    if (due) world_.count("tree compared under way");
    check_queue(n, "leader", n.processor->outstanding());
  } else if (part == part_broadcast) {
    check_decision(n, v);
    check_accusations(n, v);
    check_queue(n, "followers", n.zab->pending());
  } else if (is_of_disk(part) && part != part_reader) {
    check_failed_writes(n, v);
    if (v.writing.empty() && n.dying.empty()) check_device(n, v);
  }
}

void observer::check_accusations(const node& n, node_view& v) {
  if (n.stats->tree_differences != 0) breach("same_tree", n, "finds another tree than its own");
  if (n.stats->accusations == v.accusations) return;
  v.accusations = n.stats->accusations;
  breach("no_accusation", n, "accuses a peer: the trace says of what");
}

void observer::check_failed_writes(const node& n, node_view& v) {
  auto failed = n.on_disk.errors();
  if (failed == std::exchange(v.failed_writes, failed) || !n.dying.empty()) return;
  breach("failed_write_stops", n, "goes on after its disk failed");
}

void observer::check_memory(const node& n) {
  const auto& db = n.processor->database();
  const auto bytes = db.memory_bytes() - db.session_count() * tree::session_cost_bytes;
  if (bytes > 2 * (static_cast<std::size_t>(world_.set.small_memory) << 10))
    breach("memory_limit", n, "its tree takes " + std::to_string(bytes) + " bytes");
}

void observer::check_next_delivered(const node& n, node_view& v, zxid_t zxid) {
  if (v.position < committed_.size()) {
    auto expected = committed_[v.position].zxid;
    if (expected != zxid) {
      breach("total_order", n, "delivers " + z(zxid) + " where " + z(expected) + " was committed");
      v.position = position_after(zxid);
      return;
    }
  } else {
    if (!persistence::follows(last_committed(), zxid))
      breach("no_gap", n, z(zxid) + " is committed behind " + z(last_committed()));
    committed_.push_back({zxid, contents_.at(zxid)});
  }
  ++v.position;
}

void observer::check_delivery(const node& n, node_view& v, zxid_t now) {
  if (now == v.installed && !v.disk.records.contains(now)) {  // a checkpoint took the place of its tree
    if (now > last_committed()) breach("checkpoint_committed", n, "installed " + z(now));
    v.delivered = now, v.position = position_after(now);
    return compare_tree(n);
  }
  if (now < v.delivered) breach("total_order", n, "its tree falls from " + z(v.delivered) + " to " + z(now));
  for (auto it = v.disk.records.upper_bound(v.delivered); it != v.disk.records.end() && it->first <= now; ++it)
    check_next_delivered(n, v, it->first);
  if (now > v.disk.last() && epoch_of(now) == v.disk.current && !world_.set.read_only_mode) {
    world_.count("delivered ahead of the disk");
    const auto after = std::max({v.delivered, v.disk.last(), make_zxid(epoch_of(now), 0)});
    for (auto zxid = after + 1; zxid <= now && contents_.contains(zxid); ++zxid) check_next_delivered(n, v, zxid);
  }
  if (v.position != position_after(now) || (v.position && committed_[v.position - 1].zxid != now))
    breach("delivery_durable", n, "delivers " + z(now) + ", which is not on its disk");
  v.delivered = now, v.position = position_after(now);
}

void observer::check_read_only(const node& n, const node_view& v) {
  if (v.delivered < v.served)
    breach("read_only_restart", n, "serves read-only clients at " + z(v.delivered) + ", but had served " + z(v.served));
}

void observer::check_decision(const node& n, node_view& v) {
  auto now = n.zab->committed();
  const auto before = std::exchange(v.went_by, n.zab->members());
  if (n.zab->delivered() > now) breach("total_order", n, "has delivered more than is committed");
  // A learner hears of commits before it has the records, but has them all when it serves.
  if (n.zab->role() != commit::role::looking && now > n.zab->last_logged())
    breach("commit_logged", n, "takes " + z(now) + " for committed, its log ends at " + z(n.zab->last_logged()));
  if (now == v.decided) return;
  v.decided = now;
  // A learner is judged only if it is the first to decide: otherwise the members may have changed since the decision.
  const bool is_first = now > std::exchange(last_decided_, std::max(last_decided_, now));
  if (n.role == commit::role::looking || epoch_of(now) != n.epoch) return;
  if (n.role == commit::role::following && !is_first) return;
  if (n.role == commit::role::following) world_.count("committed before the leader");
  std::vector<node_id> have;
  auto position = position_after(now);  // a log that begins later is that of a checkpoint, of committed transactions
  bool committed_before = position && committed_[position - 1].zxid == now;
  for (auto& [id, other] : nodes_)
    for (auto* d : {&other.disk, &other.before_wipe})
      if (d->records.contains(now) || (committed_before && d->base >= now)) {
        have.push_back(id);
        break;
      }
  if (!v.went_by.quorum(have) && !before.quorum(have))
    breach("commit_quorum", n, "decides " + z(now) + ", which no quorum has on disk");
}

void observer::compare_tree(const node& n) {
  auto& db = n.processor->database();
  auto hash = tree_hash(db);
  auto [it, fresh] = trees_.try_emplace(db.zxid(), n.id, hash);
  if (!fresh && it->second.second != hash)
    breach("same_tree", n, "its tree at " + z(db.zxid()) + " is not that of node " + std::to_string(it->second.first));
  world_.count("tree compared", !fresh);
}

/// By any node's log: the newest members record may yet be lost.
bool observer::may_decide_alone(node_id id) const {
  return std::ranges::any_of(
      nodes_, [&](const auto& one) { return zab::could_have_committed_alone(one.second.went_by, {id}); });
}

bool observer::has_everything(node_id id) const { return nodes_.at(id).disk.reaches(last_committed()); }

bool observer::others_have_everything(node_id id) const {
  if (may_decide_alone(id)) return false;
  if (!ensemble_.votes(id)) return true;
  zxid_t most = 0;
  for (auto& [other, v] : nodes_)
    if (other != id) most = std::max(most, v.disk.last());
  std::vector<node_id> others;
  for (auto& m : ensemble_.members) {
    if (m.id == id || !ensemble_.votes(m.id)) continue;
    auto& v = nodes_.at(m.id);
    if (v.latent_rot || v.damaged || v.disk.current == 0 || v.disk.last() != most) return false;
    others.push_back(m.id);
  }
  return ensemble_.quorum(others) && most >= last_committed();
}

bool observer::survives_wipe(node_id id, std::vector<node_id>& behind) const {
  if (!ensemble_.votes(id) || may_decide_alone(id)) return false;
  bool copy = false;
  for (auto& m : ensemble_.members) {
    if (m.id == id || !ensemble_.votes(m.id)) continue;
    auto& v = nodes_.at(m.id);
    if (v.latent_rot || v.damaged || v.disk.current == 0) return false;
    bool has = v.disk.base >= last_committed() || v.disk.records.contains(last_committed());
    if (has)
      copy = true;
    else
      behind.push_back(m.id);
  }
  return copy;
}

}  // namespace troupe::sim
