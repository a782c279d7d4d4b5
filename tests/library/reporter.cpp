/// A custom actor that creates the ephemeral znode /NAME-NODE, which only its own identity may write.

#include <unistd.h>

#include <caf/event_based_actor.hpp>
#include <cstdint>
#include <cstdlib>
#include <troupe/client.hpp>
#include <troupe/node_actor.hpp>
#include <troupe/plugin.hpp>

namespace {

std::size_t recurse(std::size_t depth) { return depth == 0 ? 0 : recurse(depth - 1) + 1; }

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  using namespace troupe;
  registry.add_actor("test.reporter", [](caf::actor_system& system, const node_actor_setup& setup) {
    const client::create report{"/" + setup.name + "-" + std::to_string(setup.node),
                                "",
                                client::create_mode::ephemeral,
                                {{zk::perm::all, {"auth", ""}}, {zk::perm::read, {"world", "anyone"}}}};
    const auto body = [report, zk = setup.client()](caf::event_based_actor* self) -> caf::behavior {
      client::perform(self, zk, std::chrono::seconds(30), report).then([](const client::created&) {});
      return {[](const asked& question) -> caf::result<answered> {
        if (question.bytes == "pid") return answered{std::to_string(::getpid())};
        if (question.bytes == "who") return answered{question.who->back().scheme + ":" + question.who->back().name};
        if (question.bytes == "refuse") return client::make_error(static_cast<std::int32_t>(zk::err::node_exists));
        if (question.bytes == "abort") std::abort();
        if (question.bytes == "exit") std::exit(1);
        if (question.bytes == "_Exit") std::_Exit(1);
        if (question.bytes == "recurse") recurse(SIZE_MAX);
        throw std::runtime_error("asked to fail");
      }};
    };
    return node_actor{system.spawn(body), true};
  });
}
