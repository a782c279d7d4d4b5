/// `troupe raise-feature-level`: ends an upgrade.

#include <format>
#include <iostream>
#include <memory>

#include "base/printable.hpp"
#include "schema/flat_message.hpp"
#include "schema/orders.capnp.h"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/ensemble/deployed_ensemble.hpp"
#include "tools/commands/ensemble/superuser_refusal.hpp"

namespace troupe::tools {

namespace {

std::string refusal_of_raise(zk::err error) {
  if (error == zk::err::no_auth)
    return std::string(only_for_superusers) + ". If a node has no superuser, connect to it through loopback";
  if (error != zk::err::unimplemented) return text_of(error);
  return "the node or its leader runs an earlier release, or still mirrors ZooKeeper. Finish the upgrade or the "
         "migration first; `troupe status` shows what is left";
}

int raise_feature_level(ensemble_options where) {
  use_directory_of_init(where);
  auto session = open_session(where.connection());
  const auto reply = session.request(zk::op::raise_level, "");
  if (reply.error != zk::err::ok)
    throw std::runtime_error("the feature level was not raised: " + refusal_of_raise(reply.error));
  wire::flat_message message(shared_bytes::copy_of(reply.body));
  const auto answer = message.get<wire::FeatureLevelAnswer>();
  const auto obstacle = printable(wire::view(answer.getObstacle()));
  const bool has_risen = answer.getNow() > answer.getBefore();
  if (has_risen)
    std::cout << std::format("raised the feature level from {} to {}\n", answer.getBefore(), answer.getNow());
  if (!obstacle.empty())
    complain(std::format("the feature level stays at {}, because {}. Resolve that, and run this command again",
                         answer.getNow(), obstacle));
  else if (!has_risen)
    std::cout << std::format("the ensemble is at feature level {} already\n", answer.getNow());
  return std::cout.flush() && (has_risen || obstacle.empty()) ? 0 : 1;
}

}  // namespace

run_command add_raise_feature_level(CLI::App& app) {
  auto where = std::make_shared<ensemble_options>();
  auto* command = app.add_subcommand("raise-feature-level",
                                     "Ends an upgrade: turns on the formats and features that all members support.\n"
                                     "Afterwards no node can go back to a release that lacks them.");
  where->add_to(*command);
  return [=] { return raise_feature_level(*where); };
}

}  // namespace troupe::tools
