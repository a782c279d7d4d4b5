// client_actor NODES: an actor that subscribes to a znode, writes it, and prints the change.

#include <caf/all.hpp>
#include <troupe/client.hpp>

namespace client = troupe::client;
using namespace std::chrono_literals;

caf::behavior greeter(caf::event_based_actor* self, caf::actor zk) {
  const client::subscribe subscription{.path = "/greeting", .who = caf::actor(self)};
  client::perform(self, zk, 5s, subscription).then([=](const client::subscribed&) {
    client::perform(self, zk, 5s, client::upsert{"/greeting", "hello"}).then([](const client::changed&) {});
  });
  return {[=](const client::changes& transaction) {
    for (const auto& change : transaction.list) caf::aout(self) << change.path << " is " << change.data << std::endl;
    self->quit();
  }};
}

int main(int argc, char** argv) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  client::connections troupe{system};
  const auto zk = troupe.spawn(argc > 1 ? argv[1] : "127.0.0.1:3181");
  const caf::scoped_actor self{system};
  self->wait_for(system.spawn(greeter, zk));
}
