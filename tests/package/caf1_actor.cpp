/// The example of docs/actors.md for CAF 1.x. No test builds it, because Debian has only CAF 0.17.

#include <caf/all.hpp>
#include <caf/async/promise.hpp>
#include <troupe/portable.hpp>

namespace client = troupe::client;

/// Delivers the result of an operation to an actor.
template <class T>
auto in_actor(caf::event_based_actor* self, troupe::async::operation<T> operation) {
  caf::async::promise<T> promise;
  const auto future = promise.get_future();
  operation.then([promise](const troupe::async::result<T>& result) mutable {
    if (result)
      promise.set_value(result.value());
    else
      promise.set_error(caf::make_error(caf::sec::runtime_error, result.error().what()));
  });
  return future.bind_to(self);
}

caf::behavior greeter(caf::event_based_actor* self, troupe::async::client* zk) {
  const auto forward = [actor = caf::actor_cast<caf::actor>(self)](const client::event& event) {
    if (const auto* transaction = std::get_if<client::changes>(&event))
      for (const auto& change : transaction->list) caf::anon_mail(change.path, change.data).send(actor);
  };
  const auto fail = [self](const caf::error& error) {
    self->println("{}", error);
    self->quit(error);
  };
  const auto write = [=](const client::subscribed&) {
    in_actor(self, zk->upsert("/greeting", "hello")).then([](const client::changed&) {}, fail);
  };
  in_actor(self, zk->subscribe(forward, "/greeting")).then(write, fail);
  return {[self](const std::string& path, const std::string& data) {
    self->println("{} is {}", path, data);
    self->quit();
  }};
}

int main(int argc, char** argv) {
  caf::core::init_global_meta_objects();
  caf::actor_system_config config;
  caf::actor_system system{config};
  troupe::async::client zk(argc > 1 ? argv[1] : "127.0.0.1:3181");
  caf::scoped_actor self{system};
  self->wait_for(system.spawn(greeter, &zk));
}
