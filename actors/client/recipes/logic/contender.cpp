#include "actors/client/recipes/logic/contender.hpp"

#include <algorithm>

namespace troupe::recipes {

namespace {

struct multi_error {
  std::int32_t code = 0;
  std::size_t operation = 0;
};

multi_error first_error_of(const answer& of_multi) {
  if (!of_multi.ok()) return {of_multi.code};
  const auto& results = of_multi.as<client::multi_result>().results;
  for (std::size_t i = 0; i < results.size(); ++i)
    if (results[i].error != zk::err::ok) return {static_cast<std::int32_t>(results[i].error), i};
  return {};
}

}  // namespace

contender::contender(surroundings& out, port& p, settings s) : out_(out), port_(p), settings_(std::move(s)) {}

void contender::enter() {
  if (too_patient_) return refuse(static_cast<std::int32_t>(zk::err::bad_arguments));
  wanted_ = true, refusal_ = 0;
  if (state_ == state::out) begin();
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
  prefixes_ = entry_prefixes(settings_.kind, out_.token());
  create_entry();
}

void contender::create_entry() {
  if (!wanted_) return gone();
  state_ = state::entering;
  client::multi all;
  for (const auto& prefix : prefixes_)
    all.operations.emplace_back(
        client::create{child(settings_.path, prefix), settings_.data, client::create_mode::ephemeral_sequential});
  out_.ask(std::move(all), current([this](const answer& a) { on_created(a); }));
}

void contender::on_created(const answer& a) {
  const auto error = first_error_of(a).code;
  if (error == 0) {
    const auto& results = a.as<client::multi_result>().results;
    znodes_.clear();
    for (const auto& one : results) znodes_.push_back(name_of(one.path));
    if (znodes_.size() != prefixes_.size()) return find_entry();
    fencing_ = results.front().stat.czxid;
    owner_ = results.front().stat.ephemeral_owner;
    // Through a mirror, ZooKeeper's reply to a multi may lack the stat.
    return fencing_ != 0 ? entered() : read_entry(&contender::entered);
  }
  if (error == static_cast<std::int32_t>(zk::err::no_node))
    return ensure_path(out_, settings_.path,
                       current([this](std::int32_t code) { code ? refuse(code) : create_entry(); }));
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
             if (!s.ok()) return fate_of(s.code) == fate::closed ? refuse(s.code) : pause(&contender::find_entry);
             out_.ask(client::get_children{settings_.path}, current([this](const answer& a) {
                        if (a.ok()) return on_found(a.as<client::children>());
                        if (a.is(zk::err::no_node)) return create_entry();
                        if (fate_of(a.code) >= fate::refused) return refuse(a.code);
                        pause(&contender::find_entry);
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
  read_entry(&contender::entered);
}

/// The fencing token and the owner of an entry that we know by its name only.
void contender::read_entry(void (contender::*next)()) {
  out_.ask(client::exists{child(settings_.path, znodes_.front())}, current([this, next](const answer& a) {
             if (fate_of(a.code) >= fate::refused) return refuse(a.code);
             if (!a.ok()) return pause(&contender::find_entry);
             auto& stat = a.as<client::existing>().stat;
             if (!stat) return remove_entry();
             fencing_ = stat->czxid, owner_ = stat->ephemeral_owner;
             (this->*next)();
           }));
}

void contender::entered() {
  if (session_ && owner_ != session_) return start_over();  // it goes with the session that made it
  if (!wanted_) return remove_entry();
  look();
}

void contender::look() {
  end_watch();
  state_ = state::looking;
  out_.ask(client::get_children{settings_.path}, current([this](const answer& a) {
             if (a.ok()) return on_line(a.as<client::children>());
             if (a.is(zk::err::no_node)) return start_over();
             if (fate_of(a.code) == fate::closed) return refuse(a.code);
             if (a.is(zk::err::no_auth)) {  // we would never know that we hold, and everybody behind us would wait
               wanted_ = false, refusal_ = a.code;
               return remove_entry();
             }
             pause(&contender::look);
           }));
}

void contender::on_line(const client::children& c) {
  for (const auto& name : znodes_)
    if (std::count(c.names.begin(), c.names.end(), name) == 0)
      return remove_entry();  // It was deleted: queue up again.
  const auto ahead = blockers_of(znodes_.front(), settings_.kind, c.names);
  if (ahead.size() < settings_.leases) return hold(c.zxid);
  if (settings_.kind == lock_kind::semaphore) return wait_for(settings_.path, client::scope::children, c.zxid);
  wait_for(child(settings_.path, ahead.back()), client::scope::node, c.zxid);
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
  watch_own_entry(as_of);
  if (!connected_) timer_ = out_.after(settings_.patience, [this] { timer_ = 0, lose(); });
  port_.held(fencing_, znodes_.front());
}

void contender::watch_own_entry(zxid_t since) {
  watch_ = out_.watch(child(settings_.path, znodes_.front()), client::scope::node, since, false,
                      current([this](const happening& h) { on_own_entry(h); }));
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
      if (holding() && !timer_) timer_ = out_.after(settings_.patience, [this] { timer_ = 0, lose(); });
      return;
    case expired:
      session_ = 0;
      end_timer();
      // A create whose answer is still to come was not on its way in the old session: its answer says what to do.
      if (state_ == state::out || state_ == state::entering) return;
      if (state_ == state::leaving) return gone();
      if (holding()) {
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
  if (!too_patient_ || !wanted_) return;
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

void contender::remove_entry() {
  end_watch(), end_timer();
  state_ = state::leaving;
  client::multi all;
  for (const auto& name : znodes_) all.operations.emplace_back(client::remove{child(settings_.path, name), -1});
  out_.ask(std::move(all), current([this](const answer& a) { on_removed(a); }));
}

void contender::on_removed(const answer& a) {
  const auto error = first_error_of(a);
  if (error.code == 0) return gone();
  if (error.code == static_cast<std::int32_t>(zk::err::no_node) && error.operation < znodes_.size()) {
    znodes_.erase(znodes_.begin() + static_cast<std::ptrdiff_t>(error.operation));
    return znodes_.empty() ? gone() : remove_entry();
  }
  if (fate_of(error.code) >= fate::refused) return refuse(error.code);
  pause(&contender::remove_entry);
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
  if (watch_) out_.end_watch(std::exchange(watch_, 0));
}

void contender::end_timer() {
  if (timer_) out_.forget(std::exchange(timer_, 0));
}

}  // namespace troupe::recipes
