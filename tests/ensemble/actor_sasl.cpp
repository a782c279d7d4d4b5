/// Clients of the library at nodes that serve only those who have logged in by SASL, as one of actor_sasl.jaas.

#include <future>

#include "tests/ensemble/actor_client.hpp"
#include "tests/ensemble/cut_proxy.hpp"

using namespace troupe;
using namespace troupe::ensemble;

namespace {

const client::sasl_user ann{"ann", "her \"password\""};

client::options as(client::sasl_user user) { return {.nodes = actor_ports(), .sasl = std::move(user)}; }

}  // namespace

TEST_CASE("a user of SASL has the rights that ACLs give to that name, and no other has") {
  client::blocking_client owner(as(ann));
  const auto known_as = owner.who_am_i().list;
  CHECK(std::count(known_as.begin(), known_as.end(), zk::id{"sasl", "ann"}) == 1);
  const auto path = fresh_path("of-ann");
  owner.create(path, "hers", client::create_mode::persistent, {{zk::perm::all, {"sasl", "ann"}}});
  CHECK(owner.get_data(path).bytes == "hers");

  client::blocking_client other(as({"jürg", "geheím"}));
  other.sync();
  CHECK_THROWS_WITH(other.get_data(path), doctest::Contains("permission denied"));
}

TEST_CASE("a wrong password closes the client, and so does none") {
  client::blocking_client wrong(as({"ann", "a guess"}));
  CHECK_THROWS_WITH(wrong.exists("/"), doctest::Contains("does not accept the password of SASL user 'ann'"));
  CHECK(wrong.session().state == client::session_state::closed);
  client::blocking_client nobody(client::options{.nodes = actor_ports()});
  CHECK_THROWS_WITH(nobody.exists("/"), doctest::Contains("options::sasl"));
  CHECK_THROWS_AS(client::blocking_client(as({"", "no name"})), std::invalid_argument);
}

TEST_CASE("it logs in on every connection, before its subscriptions go on") {
  const auto node = actor_ports().front();
  cut_proxy proxy(static_cast<std::uint16_t>(std::stoi(node.substr(node.rfind(':') + 1))));
  std::promise<void> lost;
  client::blocking_client watcher({.nodes = {"127.0.0.1:" + std::to_string(proxy.port())}, .sasl = ann});
  const auto path = fresh_path("watched");
  watcher.create(path, "", client::create_mode::ephemeral, {{zk::perm::all, {"sasl", "ann"}}});
  auto feed = watcher.subscribe(path);
  watcher.on_session([&lost, told = false](const client::session_event& now) mutable {
    if (now.state == client::session_state::disconnected && !std::exchange(told, true)) lost.set_value();
  });
  proxy.cut();
  REQUIRE(lost.get_future().wait_for(patience) == std::future_status::ready);
  client::blocking_client(as(ann)).set_data(path, "meanwhile");
  proxy.mend();
  const auto event = feed.next(patience);
  REQUIRE(event.has_value());
  CHECK(std::get<client::changes>(*event).list.at(0).data == "meanwhile");
  CHECK(watcher.get_data(path).stat.ephemeral_owner == watcher.session().session);
}
