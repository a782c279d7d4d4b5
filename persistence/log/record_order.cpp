#include "persistence/log/record_order.hpp"

#include <kj/exception.h>

#include "persistence/store/log_store.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

namespace troupe::persistence {

zxid_t zxid_before(zxid_t zxid, std::string_view payload) {
  if (counter_of(zxid) != 1) return zxid - 1;
  if (payload.empty()) return 0;
  try {
    wire::flat_message message(shared_bytes::copy_of(payload));
    return message.get<wire::Transaction>().getPreviousZxid();
  } catch (const kj::Exception&) {
    return 0;  // Whoever applies the transaction reports that it is malformed.
  }
}

bool continues(zxid_t last, zxid_t next, std::string_view payload) {
  if (!follows(last, next)) return false;
  const auto stated = zxid_before(next, payload);
  return stated == 0 || stated == last;
}

}  // namespace troupe::persistence
