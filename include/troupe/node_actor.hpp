#pragma once
/// For plug-ins that bring actors which live in a node and are told every committed transaction.
///
///     #include <caf/all.hpp>
///     #include <troupe/node_actor.hpp>
///     #include <troupe/plugin.hpp>
///
///     class counting : public caf::event_based_actor {
///      public:
///       counting(caf::actor_config& cfg, caf::actor feed) : caf::event_based_actor(cfg), feed_(std::move(feed)) {}
///       caf::behavior make_behavior() override {
///         go_on();
///         return {[this](const troupe::asked&) { return troupe::answered{std::to_string(transactions_)}; }};
///       }
///       void on_exit() override { feed_ = nullptr; }
///
///      private:
///       void go_on() {
///         request(feed_, caf::infinite, troupe::feed::next{after_}).then([this](const troupe::feed::batch& b) {
///           transactions_ += b.list.size();
///           after_ = b.list.empty() ? b.first : b.list.back().zxid;
///           go_on();
///         });
///       }
///       caf::actor feed_;
///       troupe::zxid_t after_ = 0;
///       std::size_t transactions_ = 0;
///     };
///
///     extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
///       registry.add_actor("example.counting", [](caf::actor_system& system, const troupe::node_actor_setup& setup) {
///         return troupe::node_actor{system.spawn<counting>(setup.feed), true};
///       });
///     }
///
/// The configuration names it: actors = [{name = "counting", type = "example.counting", callers = "world:anyone"}]. Without
/// `callers`, only superusers may ask it. It links to CAF's library as the node does: troupe_add_plugin(counting counting.cpp ACTORS).

#include "client/caf_version.hpp"
// The check above must come first.
#include "actors/extension/node_actor.hpp"
#include "actors/extension/questions.hpp"
