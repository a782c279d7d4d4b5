#pragma once
/// Every field that nodes write to each other or to disk, one line each: its name, and where it lies.

#include <capnp/schema.h>

#include <set>
#include <string>
#include <vector>

#include "schema/election.capnp.h"
#include "schema/link.capnp.h"
#include "schema/records.capnp.h"
#include "schema/zab.capnp.h"

namespace troupe::test {

struct field_line {
  std::string name;  ///< "Struct.field"
  std::string
      place;  ///< type, offset, discriminant: equal means that an older reader takes the same bytes for the same
};

inline void collect(capnp::StructSchema s, std::set<std::string>& seen, std::vector<field_line>& out) {
  std::string name = s.getShortDisplayName().cStr();
  if (!seen.insert(name).second) return;
  std::vector<capnp::StructSchema> below;
  for (auto f : s.getFields()) {
    auto proto = f.getProto();
    auto type = f.getType();
    auto depth = 0;
    for (; type.isList(); ++depth) type = type.asList().getElementType();
    if (type.isStruct()) below.push_back(type.asStruct());
    auto place = std::to_string(static_cast<int>(type.which())) + "/" + std::to_string(depth) + " at " +
                 std::to_string(proto.getSlot().getOffset());
    if (proto.getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT)
      place += " as " + std::to_string(proto.getDiscriminantValue());
    out.push_back({name + "." + proto.getName().cStr(), place});
  }
  for (auto b : below) collect(b, seen, out);
}

inline std::vector<field_line> schema_lines() {
  std::vector<field_line> out;
  std::set<std::string> seen;
  auto add = [&](capnp::StructSchema s) { collect(s, seen, out); };
  add(capnp::Schema::from<wire::Transaction>());
  add(capnp::Schema::from<wire::StateNode>());
  add(capnp::Schema::from<wire::StateSession>());
  add(capnp::Schema::from<wire::StateMeta>());
  add(capnp::Schema::from<wire::StateAcl>());
  add(capnp::Schema::from<wire::BeginMembers>());
  add(capnp::Schema::from<wire::StateLevel>());
  add(capnp::Schema::from<wire::StateEpochs>());
  add(capnp::Schema::from<wire::StateChunk>());
  add(capnp::Schema::from<wire::Hello>());
  add(capnp::Schema::from<wire::Proof>());
  add(capnp::Schema::from<wire::Zab>());
  add(capnp::Schema::from<wire::ElectionNotification>());
  return out;
}

}  // namespace troupe::test
