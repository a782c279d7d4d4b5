#pragma once
/// Who belongs to the ensemble, as ZooKeeper's clients and people read it in /zookeeper/config and write it for reconfig:
///
///   server.1=zoo1:2888:3888:participant;0.0.0.0:2181
///   weight.1=2
///   group.1=1:2:3
///   version=100000003

#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/membership.hpp"

namespace troupe::members {

/// One a line, by their ids, without a line end behind the last one. Whoever is leaving is left out.
std::string to_lines(const std::vector<zab::member>&);

/// The same with the version behind it, as nodes keep it.
std::string to_text(const zab::membership&);

/// As /zookeeper/config has it. ZooKeeper's Java clients refuse a server whose two ports are the same, so the second one is made up
/// here: nobody listens at it.
std::string to_config(const zab::membership&);

struct parsed {
  std::vector<zab::member> members;  ///< by their ids
  std::int64_t version = 0;          ///< 0 if no line says it
  std::string error;                 ///< empty: good
};

/// Lines end with a newline or a comma. Comments and empty ones are passed over.
parsed parse_lines(std::string_view);

}  // namespace troupe::members
