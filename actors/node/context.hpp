#pragma once
/// What the actors of one node share: each other's handles, the numbers for the operator, and how to die. Filled in by
/// the wiring (node.cpp) before the I/O thread runs the first of them; constant afterwards, but for the atomics in
/// `stats`.

#include <caf/actor.hpp>
#include <caf/event_based_actor.hpp>
#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/audit/audit_trail.hpp"
#include "actors/config/configuration.hpp"
#include "actors/messages.hpp"
#include "actors/node/surroundings.hpp"
#include "cluster/extension/types/shipped.hpp"

namespace troupe::actors {

struct node_context {
  node_context(node_config c, std::unique_ptr<const surroundings> s) : config(std::move(c)), around(std::move(s)) {}

  node_config config;
  std::unique_ptr<const surroundings> around;
  zab::instance_id instance = 0;  ///< Of the data directory.
  bool marked_new = false;        ///< The operator says that this node has never belonged to an ensemble.
  bool starts_as_mirror = false;  ///< ZAB rests until the mirror actor sends msg::take_over.
  node_stats stats;
  std::unique_ptr<audit::trail> audit;  ///< null: the configuration wants none
  caf::actor actor_gateway;             ///< null: no actor port
  caf::actor feed, node_actors;         ///< null: the configuration names no actors
  caf::actor backup;                    ///< null: it names no backups
  caf::actor status;                    ///< null: in the simulator and in tests
  caf::actor mirror;                    ///< null: the configuration has no key `mirror`
  caf::actor port_mover;                ///< null: no peer port. Not supervised: a name lookup may block it
  caf::actor kerberos;                  ///< null: no keytab
  caf::actor log_reader;                ///< null: the log writer reads by itself
  caf::actor log_flusher;               ///< null: the log writer commits to LMDB by itself
  /// Of the ports that `gateway` and `actor_gateway` belong to, those on the second I/O thread and further ones (io-threads).
  std::vector<caf::actor> more_gateways, more_actor_gateways;
  /// Of one's own: those that ship, run in place and without a clock, unless the wiring puts others here.
  std::shared_ptr<const extension::request_types> types = extension::shipped_types();
  caf::actor supervisor, gateway, links, election, broadcast, commit, tracker, notifier, log_writer, checkpointer;

  std::int64_t monotonic_ms() const { return around->monotonic_us() / 1000; }
  std::int64_t wall_ms() const { return around->wall_ms(); }

  /// Of both ports and all I/O threads.
  std::vector<caf::actor> gateways() const {
    auto all = more_gateways;
    all.insert(all.end(), more_actor_gateways.begin(), more_actor_gateways.end());
    all.push_back(gateway);
    if (actor_gateway) all.push_back(actor_gateway);
    return all;
  }

  /// All but the supervisor.
  std::vector<caf::actor*> others() {
    std::vector<caf::actor*> all{&gateway, &links,    &election,   &broadcast,   &commit,
                                 &tracker, &notifier, &log_writer, &checkpointer};
    for (auto* a :
         {&actor_gateway, &feed, &node_actors, &backup, &status, &mirror, &log_reader, &log_flusher, &kerberos})
      if (*a) all.push_back(a);
    for (auto* list : {&more_gateways, &more_actor_gateways})
      for (auto& a : *list) all.push_back(&a);
    return all;
  }

  /// Breaks the cycles of handles, once the actors have ended.
  void forget_actors() {
    for (auto* a : others()) *a = nullptr;
    supervisor = nullptr;
    port_mover = nullptr;
  }
};

using context_ptr = std::shared_ptr<node_context>;

/// An exception that escapes a handler means that this node can't be trusted any more: it stops, and says why.
inline void stop_node_on_exception(caf::event_based_actor* self, const context_ptr& ctx, const char* name) {
  self->set_exception_handler([self, ctx, name](std::exception_ptr& p) -> caf::error {
    std::string why = "unknown exception";
    std::string corruption;
    auto damage = persistence::damage::none;
    try {
      std::rethrow_exception(p);
    } catch (const persistence::data_damage& e) {
      why = e.what();
      corruption = e.found();
      damage = persistence::damage::suspected;
    } catch (const std::exception& e) {
      why = e.what();
    } catch (...) {
    }
    self->send(ctx->supervisor, box(msg::fatal{std::string(name) + ": " + why, damage, corruption}));
    return caf::sec::runtime_error;
  });
}

/// For those that in-node actors know: by CAF's defaults, one that does not take its answer, or that has linked itself and
/// ends, would end them, and the node with them.
inline void end_only_with_node(caf::event_based_actor* self, const context_ptr& ctx) {
  self->set_error_handler([](caf::error&) {});
  self->set_exit_handler([self, ctx](caf::exit_msg& e) {
    if (e.source == ctx->supervisor.address()) self->quit(std::move(e.reason));
  });
}

}  // namespace troupe::actors
