#include "persistence/directory/new_history.hpp"

#include <capnp/message.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/crc32c.hpp"
#include "cluster/tree/walk.hpp"
#include "schema/flat_message.hpp"

namespace troupe::persistence {

std::vector<std::string> ephemeral_paths(const tree::database& database) {
  // A walk also finds the ephemerals of sessions that have ended already.
  std::vector<std::string> ephemerals;
  if (database.ephemeral_count() != 0)
    tree::walk(database, "/", [&](const std::string& path, const tree::znode& node) {
      if (database.stat_of(node).ephemeral_owner != 0) ephemerals.push_back(path);
    });
  return ephemerals;
}

log_record begin_new_history(tree::database& database, epoch_t epoch, state_store& checkpoint) {
  const auto ephemerals = ephemeral_paths(database);
  std::vector<session_id> sessions;
  database.for_each_session([&](session_id id, const tree::database::session_info&) { sessions.push_back(id); });

  capnp::MallocMessageBuilder message;
  auto transaction = message.initRoot<wire::Transaction>();
  if (!database.epochs().empty()) {
    // Every machine that restores the same transaction must get the same id, so the id is derived and not drawn.
    const auto parent = std::to_string(database.zxid()) + " " + std::to_string(database.epochs().last_id());
    transaction.setEpochId(std::max<epoch_id>(crc32c(parent), 1));
  }
  auto changes = transaction.initChanges(static_cast<unsigned>(ephemerals.size() + sessions.size()));
  unsigned next = 0;
  for (const auto& path : ephemerals) {
    auto change = changes[next++];
    change.setPath(path.c_str());
    change.setDelete();
  }
  for (const auto id : sessions) changes[next++].setCloseSession(id);
  std::vector<tree::applied_change> applied;
  database.apply(make_zxid(epoch, 1), transaction.asReader(), applied);
  checkpoint.write(database.take_delta());
  return {make_zxid(epoch, 1), wire::flatten(message)};
}

}  // namespace troupe::persistence
