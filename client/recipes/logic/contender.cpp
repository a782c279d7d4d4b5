#include "client/recipes/logic/contender.hpp"

#include <algorithm>

#include "schema/parent_acl.hpp"

namespace troupe::recipes {

namespace {

constexpr std::chrono::milliseconds short_probe_interval{250};
constexpr std::chrono::milliseconds long_probe_interval{10'000};
constexpr zxid_t from_now = -1;

}  // namespace

contender::contender(surroundings& out, port& p, settings s, int container_levels)
    : out_(out), port_(p), settings_(std::move(s)), znode_owner_(out, settings_.container ? container_levels : 0) {}

void contender::enter() {
  wanted_ = true;
  only_if_free_ = false;
  refusal_ = 0;
  if (state_ == state::out) begin();
}

void contender::try_enter() {
  enter();
  only_if_free_ = true;
}

void contender::leave() {
  wanted_ = false, refusal_ = 0;
  switch (state_) {
    case state::out:
      return port_.left();
    case state::looking:
    case state::waiting:
    case state::holding:
      return remove_entry();
    default:
      return;  // once it is known whether there is an entry
  }
}

void contender::begin() {
  if (too_patient_) return refuse(static_cast<std::int32_t>(zk::err::bad_arguments));
  prefixes_ = entry_prefixes(settings_.kind, out_.token());
  create_entry();
}

void contender::create_entry() {
  if (!wanted_) return gone();
  state_ = state::entering;
  znodes_.clear();
  std::vector<client::create> all;
  all.reserve(prefixes_.size());
  const auto acl = settings_.inherit_acl ? parent_acl_request() : zk::acl_list{};
  for (const auto& prefix : prefixes_)
    all.push_back({child(settings_.path, prefix), settings_.data, client::create_mode::ephemeral_sequential, acl});
  znode_owner_.create(all, current(std::bind_front(&contender::on_created, this)));
}

void contender::on_created(std::int32_t error, const std::vector<client::created>& results) {
  if (error == 0) {
    if (results.size() != prefixes_.size()) return find_entry();
    for (const auto& one : results) znodes_.push_back(name_of(one.path));
    fencing_ = results.front().stat.czxid;
    owner_ = results.front().stat.ephemeral_owner;
    // Through a mirror, ZooKeeper's reply to a multi may lack the stat.
    return fencing_ != 0 ? entered() : read_entry();
  }
  switch (fate_of(error)) {
    case fate::unknown:
      return find_entry();
    case fate::nothing_done:
      return pause(&contender::create_entry);
    default:
      return refuse(error);
  }
}

/// Nobody told us whether there is an entry: it has our token. What was on its way on the old connection is ordered
/// before the sync, or refused: the session has moved.
void contender::find_entry() {
  state_ = state::finding;
  out_.ask(client::sync{settings_.path}, current([this](const answer& s) {
             if (!s.ok()) return retry_or_give_up(s.code, &contender::find_entry);
             out_.ask(client::get_children{settings_.path}, current([this](const answer& a) {
                        if (a.ok()) return on_found(a.as<client::children>());
                        if (a.is(zk::err::no_node)) return create_entry();
                        retry_or_give_up(a.code, &contender::find_entry);
                      }));
           }));
}

void contender::on_found(const client::children& c) {
  znodes_.clear();
  for (const auto& prefix : prefixes_)
    for (const auto& name : c.names)
      if (name.starts_with(prefix)) znodes_.push_back(name);
  if (znodes_.empty()) return create_entry();
  if (znodes_.size() != prefixes_.size()) return remove_entry();
  read_entry();
}

/// The fencing token and the owner of an entry that we know by its name only.
void contender::read_entry() {
  state_ = state::finding;
  out_.ask(client::exists{child(settings_.path, znodes_.front())}, current([this](const answer& a) {
             if (!a.ok()) return retry_or_give_up(a.code, &contender::find_entry);
             auto& stat = a.as<client::existing>().stat;
             if (!stat) return remove_entry();
             fencing_ = stat->czxid, owner_ = stat->ephemeral_owner;
             entered();
           }));
}

void contender::entered() {
  if (session_ && owner_ != session_) return start_over();  // it goes with the session that made it
  if (!wanted_) return remove_entry();
  // Nothing blocks a lease of a semaphore without a limit, and its list of entries may be long.
  if (settings_.leases == SIZE_MAX) return hold(fencing_);
  look();
}

void contender::look() {
  end_watch();
  state_ = state::looking;
  out_.ask(client::get_children{settings_.path}, current([this](const answer& a) {
             if (a.ok()) return on_line(a.as<client::children>());
             if (a.is(zk::err::no_node)) return remove_entry();
             retry_or_give_up(a.code, &contender::look);
           }));
}

void contender::on_line(const client::children& c) {
  for (const auto& name : znodes_)
    if (std::count(c.names.begin(), c.names.end(), name) == 0)
      return remove_entry();  // It was deleted: queue up again.
  const auto ahead = blockers_of(znodes_.front(), settings_.kind, c.names);
  if (ahead.size() < settings_.leases) return hold(c.zxid);
  if (only_if_free_) return give_up(lock_busy);
  const auto blocker = child(settings_.path, ahead.back());
  if (settings_.kind == lock_kind::semaphore)
    wait_for(settings_.path, client::scope::children, c.zxid);
  else
    wait_for(blocker, client::scope::node, settings_.lightweight ? from_now : c.zxid);
  probe_later(blocker, settings_.lightweight ? std::chrono::milliseconds(0) : short_probe_interval);
}

/// A subscription omits the deletion of an entry that the waiter may not read, and an ACL can change at any time.
void contender::probe_later(const std::string& blocker, std::chrono::milliseconds delay) {
  probe_ = out_.after(delay, [this, blocker] {
    probe_ = 0;
    // Any lease may be the next to go. Only one waiter of a semaphore gets this far.
    if (settings_.kind == lock_kind::semaphore) return look();
    out_.ask(client::exists{blocker}, [this, blocker, round = round_](const answer& a) {
      if (round != round_) return;
      if (a.ok() && !a.as<client::existing>().stat) return look();
      if (a.ok() && settings_.lightweight) return;
      probe_later(blocker, a.ok() ? long_probe_interval : short_probe_interval);
    });
  });
}

void contender::wait_for(const std::string& path, client::scope where, zxid_t since) {
  state_ = state::waiting;
  watch_ = out_.watch(path, where, since, false, current([this](const happening& h) {
                        if (std::holds_alternative<std::int32_t>(h)) return end_watch(), pause(&contender::look);
                        look();
                      }));
}

void contender::hold(zxid_t as_of) {
  state_ = state::holding;
  watch_own_entry(settings_.lightweight ? from_now : as_of);
  if (settings_.lightweight) check_own_entry();
  if (!connected_) start_patience();
  announce_hold();
}

void contender::announce_hold() {
  set_held_flag(true);
  port_.held(fencing_, znodes_.front());
}

void contender::start_patience() {
  timer_ = out_.after(settings_.patience, [this] {
    timer_ = 0;
    set_held_flag(false);
    if (!port_.keep_in_doubt()) lose();
  });
}

void contender::set_held_flag(bool held) {
  if (settings_.held_flag) *settings_.held_flag = held;
}

void contender::watch_own_entry(zxid_t since) {
  watch_ = out_.watch(child(settings_.path, znodes_.front()), client::scope::node, since, false,
                      current([this](const happening& h) { on_own_entry(h); }));
}

/// A subscription from now on misses a deletion just before its start.
void contender::check_own_entry() {
  out_.ask(client::exists{child(settings_.path, znodes_.front())}, [this, round = round_](const answer& a) {
    if (round != round_ || fate_of(a.code) >= fate::refused) return;
    if (a.ok() && a.as<client::existing>().stat) return;
    if (a.ok()) return lose();
    out_.after(retry_pause, [this, round] {
      if (round == round_) check_own_entry();
    });
  });
}

/// The node went on no longer with the watch: we hold it all the same, unless the entry went meanwhile.
void contender::look_at_own_entry() {
  out_.ask(client::exists{child(settings_.path, znodes_.front())}, current([this](const answer& a) {
             if (fate_of(a.code) == fate::closed) return refuse(a.code);
             if (!a.ok()) return pause(&contender::look_at_own_entry);
             auto& e = a.as<client::existing>();
             if (!e.stat) return lose();
             watch_own_entry(e.zxid);
           }));
}

void contender::on_own_entry(const happening& h) {
  if (auto* s = std::get_if<client::state>(&h); s && !s->list.empty()) return;
  if (auto* c = std::get_if<client::changes>(&h); c && c->list.back().type != zk::event::node_deleted) return;
  if (std::holds_alternative<std::int32_t>(h)) return end_watch(), pause(&contender::look_at_own_entry);
  lose();
}

void contender::on_session(const client::session_event& e) {
  using enum client::session_state;
  connected_ = e.state == connected;
  switch (e.state) {
    case connected:
      session_ = e.session;
      end_timer();
      return check_patience(e);
    case disconnected:
      if (holding() && !timer_) start_patience();
      return;
    case expired:
      session_ = 0;
      end_timer();
      // A create whose answer is still to come was not on its way in the old session: its answer says what to do.
      if (state_ == state::out || state_ == state::entering) return;
      if (state_ == state::leaving) return znode_owner_.on_session_expired();
      if (holding()) {
        set_held_flag(false);
        wanted_ = false;
        end_watch();
        state_ = state::leaving;
        port_.lost();
        return gone();
      }
      return start_over();
    case closed:
      return refuse(client::code::closed);
  }
}

void contender::check_patience(const client::session_event& e) {
  too_patient_ = e.timeout.count() > 0 && settings_.patience > e.timeout;
  if (!too_patient_ || !wanted_ || holding()) return;
  leave();
  refusal_ = static_cast<std::int32_t>(zk::err::bad_arguments);
}

/// Our entry is gone, and we are still to stand in line.
void contender::start_over() {
  end_watch();
  ++round_;
  if (!wanted_) return gone();
  begin();
}

void contender::lose() {
  if (!holding()) return;
  wanted_ = false;
  remove_entry();
  port_.lost();
}

void contender::retry_or_give_up(std::int32_t code, void (contender::*next)()) {
  if (fate_of(code) == fate::closed) return refuse(code);
  if (fate_of(code) == fate::refused) return give_up(code);
  pause(next);
}

void contender::give_up(std::int32_t code) {
  if (std::exchange(wanted_, false)) refusal_ = code;
  remove_entry();
}

void contender::remove_entry() {
  set_held_flag(false);
  end_watch();
  end_timer();
  state_ = state::leaving;
  znode_owner::removal all{znodes_.empty() ? prefixes_ : znodes_, znodes_.empty()};
  for (auto& name : all.paths) name = child(settings_.path, name);
  znode_owner_.remove(std::move(all), current(std::bind_front(&contender::on_removed, this)));
}

void contender::on_removed(std::int32_t code) {
  if (code == 0) return gone();
  if (fate_of(code) == fate::closed) return refuse(code);
  wanted_ = false;
  refusal_ = 0;
  port_.refused(code);
}

void contender::gone() {
  ++round_;
  state_ = state::out;
  if (wanted_) return begin();
  if (refusal_) return refuse(refusal_);
  port_.left();
}

void contender::refuse(std::int32_t code) {
  bool was = holding();
  set_held_flag(false);
  end_watch(), end_timer();
  state_ = state::leaving;  // who enters again when told `lost` does not begin a new entry
  if (was) port_.lost();
  ++round_, wanted_ = false, refusal_ = 0, state_ = state::out;
  port_.refused(code);
}

void contender::pause(void (contender::*next)()) {
  out_.after(retry_pause, current([this, next] { (this->*next)(); }));
}

void contender::end_watch() {
  if (probe_) out_.forget(std::exchange(probe_, 0));
  if (watch_) out_.end_watch(std::exchange(watch_, 0));
}

void contender::end_timer() {
  if (timer_) out_.forget(std::exchange(timer_, 0));
}

}  // namespace troupe::recipes
