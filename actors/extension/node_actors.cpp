#include "actors/extension/node_actors.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <stdexcept>

#include "actors/extension/feed_relay.hpp"
#include "actors/extension/refusal.hpp"
#include "actors/extension/view_actor.hpp"
#include "cluster/commit/ask_by_create.hpp"
#include "cluster/extension/executor.hpp"
#include "schema/actor_error.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t failures_of_a_loop = 3;
constexpr int ticks_per_answer_time = 10;

std::string not_there(const std::string& name) {
  return "actor '" + name + "' has ended and has not been restarted yet";
}

/// Nothing unless the actor has refused the question, or has failed it with an application's own code.
std::optional<extension::outcome> refused_outcome(const caf::error& error) {
  if (const auto refused = refusal_in(error)) return extension::outcome_of(*refused);
  if (const auto code = client::code_of(error); code > 0) return extension::outcome_of({code, client::why_of(error)});
  return std::nullopt;
}
}  // namespace

node_actors::node_actors(caf::actor_config& cfg, const feed_inbox& feed, const node_actor_types& types,
                         std::shared_ptr<std::atomic<int>> alive, node_actors_settings settings)
    : isolated_actor(cfg, nullptr, "node actors"),
      feed_(feed.actor()),
      alive_(std::move(alive)),
      settings_(std::move(settings)) {
  for (auto& c : settings_.actors) {
    auto& a = actors_[c.name];
    a.make = types.find(c.type);
    if (!a.make) throw std::logic_error("unknown actor type '" + c.type + "'");
    a.setup.name = c.name, a.setup.node = settings_.self, a.setup.directory = settings_.directory;
    a.setup.options = option_texts(c);
    a.make_view = types.find_view(c.type);
    a.options = read_node_actor_options(settings_.directory, c);
    publish(a);
  }
}

caf::behavior node_actors::make_behavior() {
  end_only_with_node();
  set_down_handler([this](caf::down_msg& down) {
    for (auto& [name, a] : actors_)
      if (a.handle && a.handle.address() == down.source) return on_down(a, down.reason);
  });
  for (auto& [name, a] : actors_) spawn_one(name);
  return inbox::receive(
      [this](boxed<msg::questions>& m) {
        for (auto& q : m->list) ask(q);
      },
      [this](boxed<msg::committed>& m) { node_zxid_ = m->zxid; },
      [this](boxed<msg::actor_progress>& m) {
        for (auto& [name, a] : actors_) {
          if (a.life != m->life) continue;
          a.position = m->zxid;
          release_questions(a);
        }
      },
      [this](boxed<msg::tick>&) { on_tick(); }, [this](boxed<msg::restart_actor>& m) { spawn_one(m->name); },
      [this](boxed<msg::shut_down>&) { on_shut_down(); },
      [this](boxed<msg::role>& m) { on_role(m->what.role == commit::role::leading); });
}

void node_actors::on_exit() {
  for (auto& [name, a] : actors_) {
    if (a.handle) caf::anon_send_exit(a.handle, caf::exit_reason::user_shutdown);
    // After a fatal error the node's ports are closing too, so the session is left to its timeout.
    if (a.client) caf::anon_send_exit(a.client, caf::exit_reason::user_shutdown);
    a.handle = nullptr;
    a.client = nullptr;
    end_life(a);
  }
  feed_ = nullptr;
  clients_.reset();
  settings_.connect = nullptr;  // It holds a handle of the gateway.
}

void node_actors::on_role(bool leads) {
  if (std::exchange(leads_, leads) == leads) return;
  for (auto& [name, a] : actors_) {
    if (!a.options.leader_only) continue;
    if (leads) {
      spawn_one(name);
    } else if (a.handle) {
      spdlog::info(fmt::format("stopping actor '{}', because this node is no longer the leader", name));
      stop_one(a);
    }
  }
}

/// An actor without a session runs on until the node ends, so that it misses no transaction.
void node_actors::on_shut_down() {
  shuts_down_ = true;
  for (auto& [name, a] : actors_)
    if (a.client) stop_one(a);
  report_if_stopped();
}

void node_actors::report_if_stopped() {
  if (shuts_down_ && closing_sessions_ == 0) to_.supervisor.send(msg::actors_stopped{});
}

void node_actors::stop_one(one& a) {
  a.stopping = true;
  caf::anon_send_exit(a.handle, caf::exit_reason::user_shutdown);
  close_client(a);
}

/// An actor stops counting as failing when its next life has lasted long enough to be healthy.
void node_actors::publish(const one& a) const {
  if (settings_.board == nullptr) return;
  const auto kind = a.options.leader_only ? status::extension_kind::leader_only_actor : status::extension_kind::actor;
  if (a.lag.is_lagging()) return settings_.board->set({kind, a.setup.name, status::extension_state::stuck});
  const auto state =
      a.failures >= failures_of_a_loop ? status::extension_state::failing : status::extension_state::working;
  settings_.board->set({kind, a.setup.name, state}, {}, a.healthy_at);
}

void node_actors::on_down(one& a, const caf::error& reason) {
  a.handle = nullptr;
  close_client(a);
  end_life(a);
  publish(a);
  while (!a.waiting.empty()) settle(take_question(a).question.id, zk::err::system_error, not_there(a.setup.name));
  if (std::exchange(a.stopping, false)) return spawn_one(a.setup.name);  // The node may lead again by now.
  if (client::code_of(reason) != 0) return ended(a, client::failure_of(reason).what());
  if (reason && reason != caf::exit_reason::normal) return ended(a, home_system().render(reason));
  spdlog::info(fmt::format("actor '{}' has ended", a.setup.name));
}

void node_actors::open_client(one& a) {
  if (!clients_) clients_.emplace(home_system());
  a.client = clients_->spawn(*a.options.client, std::bind_front(settings_.connect, a.options.x509_subject));
  home_system().registry().put(a.client.id(), a.client);  // The registry drops an actor when it exits.
  a.setup.options[client_id_option] = std::to_string(a.client.id());
}

void node_actors::close_client(one& a) {
  if (!a.client) return;
  ++closing_sessions_;
  const auto closed = [this] {
    --closing_sessions_;
    report_if_stopped();
  };
  request(std::exchange(a.client, nullptr), caf::infinite, client::limited<client::close>{{}, std::chrono::seconds(1)})
      .then([closed](const client::done&) { closed(); }, [closed](const caf::error&) { closed(); });
}

void node_actors::spawn_one(const std::string& name) {
  auto& a = actors_.at(name);
  if (a.handle || !may_run(a)) return;
  a.since = std::chrono::steady_clock::now();
  a.life = ++last_life_;
  try {
    if (a.options.client) open_client(a);
    if (a.make_view != nullptr)
      start_view(a);
    else
      start_actor(a);
  } catch (const std::exception& e) {
    return ended(a, e.what());
  } catch (...) {
    return ended(a, "an exception of an unknown type");
  }
  ++*alive_;
  a.handle->attach_functor([alive = alive_] { --*alive; });
  monitor(a.handle);
  spdlog::info(fmt::format("actor '{}' has started", name));
}

void node_actors::start_view(one& a) {
  a.setup.feed = feed_;
  a.handle = spawn_view(home_system(), {*a.make_view, a.setup, a.life, to_.commit, own_inbox()});
  a.may_be_asked = true;
  a.has_started = true;
  a.position = before_first_state;
  a.lag = lag_meter(a.since);
  schedule_tick();
}

void node_actors::start_actor(one& a) {
  a.relay = spawn_feed_relay(home_system(), feed_, own_inbox(), a.life);
  a.setup.feed = a.relay;
  auto made = (*a.make)(home_system(), a.setup);
  if (!made.handle) throw std::runtime_error("its factory returned no actor");
  a.handle = std::move(made.handle), a.may_be_asked = made.may_be_asked;
  if (a.may_be_asked) await_start(a);
}

/// A question could otherwise overtake the actor's first request to the feed, and be answered from an empty state. CAF answers the
/// request for "info" after the actor's make_behavior, but not for a blocking actor.
void node_actors::await_start(one& a) {
  a.has_started = dynamic_cast<caf::scheduled_actor*>(caf::actor_cast<caf::abstract_actor*>(a.handle)) == nullptr;
  if (a.has_started) return;
  const auto flush_relay = [this, &a, life = a.life] {
    if (a.life != life) return;
    request(a.relay, caf::infinite, caf::flush_atom::value).then([this, &a, life](caf::flush_atom) {
      if (a.life != life) return;
      a.has_started = true;
      release_questions(a);
    });
  };
  request(a.handle, caf::infinite, caf::sys_atom::value, caf::get_atom::value, std::string("info"))
      .then([flush_relay](caf::ok_atom, const std::string&, const caf::strong_actor_ptr&,
                          const std::string&) { flush_relay(); },
            [flush_relay](const caf::error&) { flush_relay(); });
}

void node_actors::end_life(one& a) {
  if (a.make_view != nullptr && a.life != 0) to_.commit.send(msg::subtree_unwanted{a.life});
  io::inbox<msg::shut_down>(std::exchange(a.relay, nullptr)).send(msg::shut_down{});
  a.setup.feed = nullptr;
  a.life = 0;
  a.has_started = false;
  a.position.reset();
  a.lag = lag_meter();
}

void node_actors::ended(one& a, const std::string& why) {
  close_client(a);
  end_life(a);
  auto lived = std::chrono::steady_clock::now() - a.since;
  a.pause = lived >= settings_.healthy || a.pause.count() == 0 ? settings_.first_pause
                                                               : std::min(2 * a.pause, settings_.longest_pause);
  a.failures = lived >= settings_.healthy ? 1 : a.failures + 1;
  a.healthy_at = clock::now() + a.pause + settings_.healthy;
  publish(a);
  spdlog::error(fmt::format("actor '{}' ended: {}; restarting it in {} ms", a.setup.name, why, a.pause.count()));
  delayed_send(this, a.pause, box(msg::restart_actor{a.setup.name}));
}

void node_actors::settle(std::uint64_t id, zk::err e, std::string body) {
  to_.commit.send(msg::outcome{id, e, std::move(body)});
}

void node_actors::ask(commit::question& q) {
  const bool came_as_create = q.actor.starts_with(commit::ask_root);
  const std::string chroot(commit::chroot_in(q.actor));
  q.actor = commit::actor_name_in(q.actor);
  if (!q.creds) q.creds = std::make_shared<const tree::credentials>();
  auto it = actors_.find(q.actor);
  // One that may not be asked looks as one that is not there.
  if (it == actors_.end() || (it->second.handle && !it->second.may_be_asked))
    return settle(q.id, zk::err::no_node, "no actor '" + q.actor + "' of this node accepts requests");
  auto& a = it->second;
  // Its author may rely on a closed actor port, whereas every client can send a create.
  if (came_as_create && a.make_view == nullptr && !a.options.ask_by_create)
    return settle(q.id, zk::err::no_node, "actor '" + q.actor + "' lacks the option ask-by-create = true");
  if (!admit(a, q, chroot)) return;
  if (shuts_down_) return;  // The client is about to lose its connection, as with any request to a node that stops.
  if (!may_run(a))
    return settle(q.id, zk::err::no_node, "actor '" + q.actor + "' runs only on the leader; retry after the election");
  if (!a.handle) return settle(q.id, zk::err::system_error, not_there(q.actor));
  if (a.waiting_bytes >= settings_.max_waiting_bytes)
    return settle(q.id, zk::err::quota_exceeded, "too many requests to actor '" + q.actor + "' wait for an answer");
  a.waiting.push_back({std::move(q), node_zxid_, clock::now() + settings_.answer_time});
  a.waiting_bytes += a.waiting.back().bytes();
  release_questions(a);
  if (!a.waiting.empty()) schedule_tick();
}

/// A view checks the access itself, because that depends on the ACLs of its state.
bool node_actors::admit(const one& a, const commit::question& q, std::string_view chroot) try {
  if (a.make_view != nullptr)
    a.options.callers.require_chroot(a.setup.name, chroot);
  else
    a.options.callers.require_caller(a.setup.name, *q.creds);
  return true;
} catch (const extension::request_failed& why) {
  auto refused = extension::outcome_of(why);
  settle(q.id, refused.error, std::move(refused.text));
  return false;
}

node_actors::waiting_question node_actors::take_question(one& a) {
  a.waiting_bytes -= a.waiting.front().bytes();
  auto first = std::move(a.waiting.front());
  a.waiting.pop_front();
  return first;
}

void node_actors::release_questions(one& a) {
  while (a.has_started && !a.waiting.empty() && a.sent_questions < settings_.max_sent_questions &&
         (!a.position || *a.position >= a.waiting.front().awaited))
    send_question(a, take_question(a));
}

void node_actors::schedule_tick() {
  if (std::exchange(is_tick_scheduled_, true)) return;
  delayed_send(this, settings_.answer_time / ticks_per_answer_time, box(msg::tick{}));
}

void node_actors::on_tick() {
  is_tick_scheduled_ = false;
  const auto now = clock::now();
  for (auto& [name, a] : actors_) {
    expire_questions(a, now);
    if (!a.waiting.empty()) schedule_tick();
    if (a.make_view == nullptr || !a.handle) continue;
    a.lag.update(*a.position, node_zxid_, now, settings_.answer_time);
    publish(a);
    schedule_tick();
  }
}

void node_actors::expire_questions(one& a, clock::time_point now) {
  while (!a.waiting.empty() && a.waiting.front().deadline <= now) {
    const auto held = take_question(a);
    std::string cause = "it is busy with earlier questions";
    if (!a.has_started || a.position == before_first_state) {
      cause = "it is still starting";
    } else if (a.position && *a.position < held.awaited) {
      cause = fmt::format("it has handled the transactions up to {:#x}, but the caller may have seen {:#x}",
                          *a.position, held.awaited);
    }
    settle(held.question.id, zk::err::request_timeout,
           fmt::format("actor '{}' did not answer in time: {}; ask again later", a.setup.name, cause));
  }
  release_questions(a);
}

void node_actors::send_question(one& a, waiting_question held) {
  auto& q = held.question;
  const auto time_left = std::max(std::chrono::ceil<std::chrono::milliseconds>(held.deadline - clock::now()),
                                  std::chrono::milliseconds(1));
  ++a.sent_questions;
  request(a.handle, time_left, asked{q.session, std::move(q.creds), std::move(q.message)})
      .then(
          [this, &a, id = q.id](answered& r) {
            --a.sent_questions;
            release_questions(a);
            settle(id, zk::err::ok, std::move(r.bytes));
          },
          [this, &a, id = q.id](const caf::error& e) {
            --a.sent_questions;
            release_questions(a);
            auto& name = a.setup.name;
            if (auto refused = refused_outcome(e))
              settle(id, refused->error, std::move(refused->text));
            else if (e == caf::sec::request_timeout)
              settle(id, zk::err::request_timeout, "actor '" + name + "' did not answer in time");
            else if (e == caf::sec::request_receiver_down)
              settle(id, zk::err::system_error, not_there(name));
            else
              settle(id, zk::err::system_error,
                     wire::with_actor_code("actor '" + name + "': " + home_system().render(e), client::code_of(e)));
          });
}

}  // namespace troupe::actors
