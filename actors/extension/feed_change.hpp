#pragma once
/// A change of the transaction log, as custom actors get it.

#include <optional>

#include "actors/extension/node_actor.hpp"
#include "schema/expiring.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

namespace troupe::actors {

/// Returns nothing for a change that alters neither a znode nor a session, such as a check.
inline std::optional<feed::change> feed_change_of(wire::Change::Reader logged) {
  using kind = feed::change::kind;
  feed::change change;
  switch (logged.which()) {
    case wire::Change::CREATE:
      change.what = kind::created;
      change.data = wire::view(logged.getCreate().getData());
      change.ephemeral_owner = shown_owner(logged.getCreate().getEphemeralOwner());
      break;
    case wire::Change::DELETE:
      change.what = kind::deleted;
      break;
    case wire::Change::SET_DATA:
      change.what = kind::data_changed;
      change.data = wire::view(logged.getSetData().getData());
      change.version = logged.getSetData().getVersion();
      break;
    case wire::Change::SET_ACL:
      change.what = kind::acl_changed;
      change.version = logged.getSetAcl().getVersion();
      break;
    case wire::Change::OPEN_SESSION:
      change.what = kind::session_opened;
      change.session = logged.getOpenSession().getSession();
      change.timeout_ms = logged.getOpenSession().getTimeoutMs();
      break;
    case wire::Change::CLOSE_SESSION:
      change.what = kind::session_closed;
      change.session = logged.getCloseSession();
      break;
    default:
      return std::nullopt;
  }
  change.path = wire::view(logged.getPath());
  return change;
}

}  // namespace troupe::actors
