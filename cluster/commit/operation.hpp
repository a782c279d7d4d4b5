#pragma once
/// The write operations on znodes as clients send them, alone or in a multi.

#include <cstdint>
#include <string_view>
#include <vector>

#include "schema/jute.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::commit {

/// Views point into the request's body.
struct operation {
  zk::op op = zk::op::check;
  std::string_view path, data;
  zk::acl_list acl;
  bool open_acl = false;  ///< the ACL is world:anyone with all permissions; `acl` is left empty
  std::int32_t flags = 0, version = -1;
  std::int64_t ttl_ms = -1;  ///< of createTTL
  std::uint32_t limit = 0;   ///< of RemoveRecursive, in znodes
  std::string_view stat;     ///< of CheckStat: the expected Stat, still encoded
};

/// Reads the record of `op`. False if it does not fit, or if `op` has none (operation_table.hpp).
bool decode(zk::op op, jute::reader&, operation&);

// The forms of records.
bool decode_create(jute::reader&, operation&);
bool decode_create_container(jute::reader&, operation&);  ///< read as a create2, as which it is answered
bool decode_create_ttl(jute::reader&, operation&);        ///< the same
bool decode_path(jute::reader&, operation&);
bool decode_path_and_version(jute::reader&, operation&);
bool decode_delete(jute::reader&, operation&);  ///< the same, but the path may not be null
bool decode_set_data(jute::reader&, operation&);
bool decode_set_acl(jute::reader&, operation&);

/// Reads the body of a multi. False: marshalling error, or an operation that a multi cannot hold.
/// It fails with one operation more than `max_operations` in the list.
bool decode_multi(std::string_view body, std::vector<operation>&, std::size_t max_operations = SIZE_MAX);

/// Body of the reply to a multi whose operation number `failed` of `count` failed with `code`: results before it say
/// 0, after it RUNTIMEINCONSISTENCY.
void write_failed_multi(jute::writer&, std::size_t count, std::size_t failed, zk::err code);

/// MultiHeader.
void write_multi_header(jute::writer&, std::int32_t type, bool done, std::int32_t err);

}  // namespace troupe::commit
