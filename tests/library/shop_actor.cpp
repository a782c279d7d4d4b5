/// The actors of the plug-in in shop_calls.cpp. The till keeps a sum, so a test notices if it has been restarted.

#include <caf/event_based_actor.hpp>
#include <troupe/client.hpp>
#include <troupe/node_actor.hpp>
#include <troupe/plugin.hpp>
#include <troupe/view.hpp>

#include "shop.capnp.h"

namespace {

using namespace troupe;

void repeat(shop::Say::Reader question, shop::Say::Reply::Builder reply) {
  reply.setText(question.getText());
  reply.setId(question.getId());
}

struct echo_view final : view {
  echo_view() : view("/app") { on<shop::Say>(repeat); }
  void load(const znode&) override {}
  void apply(const feed::transaction&) override {}
};

caf::behavior till() {
  questions answers;
  answers.on<shop::Add>([sum = 0](shop::Add::Reader question, shop::Add::Reply::Builder reply) mutable {
    const auto amount = question.getAmount();
    if (amount == -1) throw extension::request_failed(zk::err::no_auth, "no refunds");
    if (amount == -2) throw extension::request_failed(409, "the till is closed");
    if (amount == -3) throw std::out_of_range("the drawer is stuck");
    reply.setSum(sum += amount);
  });
  answers.on<shop::Who>([](auto, auto reply, const asked& from) { reply.setName(from.who->back().name); });
  answers.on<shop::WhoV2>([](auto, auto reply, const asked& from) { reply.setScheme(from.who->back().scheme); });
  answers.on<shop::Say>(repeat);
  return {answers};
}

caf::behavior untyped() {
  return {[](const asked& question) -> caf::result<answered> {
    if (question.bytes == "refuse") return client::make_error(409, "not now");
    return answered{question.bytes};
  }};
}

}  // namespace

void add_shop_actors(plugin_registry& registry) {
  add_view<echo_view>(registry, "shop.echo");
  registry.add_actor("shop.till", [](caf::actor_system& system, const node_actor_setup&) {
    return node_actor{system.spawn(till), true};
  });
  registry.add_actor("shop.untyped", [](caf::actor_system& system, const node_actor_setup&) {
    return node_actor{system.spawn(untyped), true};
  });
}
