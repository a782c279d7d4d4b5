/// Clients of the library at nodes with read-only-mode and local-sessions.

#include <thread>
#include <troupe/recipes.hpp>

#include "tests/ensemble/actor_client.hpp"
#include "tests/ensemble/cut_proxy.hpp"
#include "tests/ensemble/nodes.hpp"

using namespace troupe;
using namespace troupe::ensemble;
using client::session_state;

namespace {

template <class Condition>
void wait_until(const std::string& what, Condition holds) {
  const auto end = std::chrono::steady_clock::now() + patience;
  while (!holds()) {
    REQUIRE_MESSAGE(std::chrono::steady_clock::now() < end, "not in time: ", what);
    std::this_thread::sleep_for(10ms);
  }
}

void wait_until_connected(client::blocking_client& who) {
  wait_until("connected", [&] { return who.session().state == session_state::connected; });
}

void wait_until_read_only(client::blocking_client& who) {
  wait_until("read-only", [&] { return who.session().read_only; });
}

client::options reader_at(std::vector<std::string> nodes) {
  return {.nodes = std::move(nodes), .session_timeout = 30s, .log = nullptr, .read_only = true};
}

}  // namespace

TEST_CASE("without a quorum a client that is content to read does so, and goes on as before when there is one") {
  const nodes all;
  const auto first = actor_ports().front();
  client::blocking_client former(reader_at(actor_ports()));
  client::blocking_client strict({.nodes = {first}, .log = nullptr});
  const auto path = fresh_path("read-only");
  former.create(path, "kept", client::create_mode::ephemeral);
  const auto session = former.session().session;
  CHECK(strict.read_linearizable(client::get_data{path}).bytes == "kept");
  CHECK_FALSE(strict.read_linearizable(client::exists{path + "-absent"}).stat);
  all.kill(2);
  all.kill(3);

  wait_until_read_only(former);
  CHECK(former.session().state == session_state::disconnected);
  CHECK(former.get_ephemerals().paths == std::vector{path});
  client::blocking_client newcomer(reader_at(actor_ports()));
  CHECK(newcomer.get_data(path).bytes == "kept");
  CHECK(newcomer.session().read_only);
  CHECK(newcomer.session().session == 0);
  CHECK_THROWS_WITH(newcomer.set_data(path, "no"), doctest::Contains("the node is read-only"));
  CHECK_THROWS_WITH(newcomer.read_linearizable(client::get_data{path}), doctest::Contains("could not confirm"));
  auto feed = newcomer.subscribe(path, client::scope::node, 0);
  CHECK(std::get<client::state>(feed.next(patience).value()).list.at(0).data == "kept");
  CHECK_THROWS_WITH(strict.request<client::data>(client::limited<client::get_data>{{path}, 300ms}),
                    doctest::Contains("no node accepts the connection"));
  client::blocking_client passing(reader_at({first}));
  wait_until_read_only(passing);
  passing.close();

  all.start_all();
  wait_until_connected(former);
  wait_until_connected(newcomer);
  CHECK(former.session().session == session);
  CHECK_FALSE(newcomer.session().read_only);
  newcomer.set_data(path, "again");
  CHECK(std::get<client::changes>(feed.next(patience).value()).list.at(0).data == "again");
}

TEST_CASE("no lock is held by the word of a node without a quorum, and nobody is refused for it") {
  const nodes all;
  program of;
  const auto path = fresh_path("lock");
  client::blocking_client holder(of.system, of.links, reader_at({actor_ports().front()}));
  const auto held =
      recipes::spawn_lock(of.system, holder.actor(), {.path = path, .patience = 100ms, .time_to_stop = 1ms});
  of.ask<recipes::lock_held>(held, recipes::acquire{});
  all.kill(2);
  all.kill(3);
  of.self->receive([](const recipes::lock_lost&) {}, caf::after(patience) >> [] { FAIL("the lock is not lost"); });

  wait_until_read_only(holder);
  const auto next = recipes::spawn_lock(of.system, holder.actor(), {.path = path});
  CHECK(of.code<recipes::lock_held>(next, recipes::acquire{300ms}) == client::code::deadline_passed);
  all.start_all();
  // The first entry went, though it could not be removed at once.
  of.ask<recipes::lock_held>(next, recipes::acquire{});
  CHECK(holder.get_children(path).names.size() == 2);  // the entry and its twin
  for (const auto& lock : {held, next}) of.ask<client::done>(lock, recipes::stop{});
}

namespace {

/// A client with a local session that can be moved from the first node to the second.
struct between_two_nodes {
  between_two_nodes() { second.cut(); }
  static std::uint16_t port_of(std::size_t node) {
    const auto address = actor_ports().at(node);
    return static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  }
  client::options options() const {
    const std::string host = "127.0.0.1:";
    return {.nodes = {host + std::to_string(first.port()), host + std::to_string(second.port())},
            .log = nullptr,
            .local_session = true};
  }
  void move(client::blocking_client& who) {
    first.cut();
    wait_until("disconnected", [&] { return who.session().state != session_state::connected; });
    second.mend();
    wait_until_connected(who);
  }
  cut_proxy first{port_of(0)};
  cut_proxy second{port_of(1)};
};

}  // namespace

TEST_CASE("a local session ends when its client moves, and its subscriptions go on") {
  between_two_nodes way;
  client::blocking_client local(way.options());
  const auto path = fresh_path("local");
  local.create(path, "");
  auto feed = local.subscribe(path);
  const auto session = local.session().session;
  way.move(local);
  CHECK(local.session().session != session);
  local.set_data(path, "moved");
  CHECK(std::get<client::changes>(feed.next(patience).value()).list.at(0).data == "moved");
}

TEST_CASE("a session moves with its client from its first ephemeral znode on, and at once if it was not to be local") {
  between_two_nodes way;
  auto options = way.options();
  SUBCASE("upgraded") {}
  SUBCASE("ordinary") { options.local_session = false; }
  client::blocking_client moving(options);
  wait_until_connected(moving);
  const auto session = moving.session().session;
  if (options.local_session)
    CHECK(moving.create(fresh_path("own"), "", client::create_mode::ephemeral).stat.ephemeral_owner == session);
  way.move(moving);
  CHECK(moving.session().session == session);
}
