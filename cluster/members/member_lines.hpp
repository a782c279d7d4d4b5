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

/// What clients see in place of version 0, as in ZooKeeper. The version of every change is higher.
inline constexpr std::int64_t initial_config_version = 0x100000000;

/// As /zookeeper/config has it. ZooKeeper's Java clients refuse a server whose two ports are the same, so a member without an
/// election port gets one that is made up.
std::string to_config(const zab::membership&);

/// Until the first change of members, election ports and client addresses are not in the log. Adds those of a configuration file.
zab::membership with_listed_ports(zab::membership, const std::vector<zab::member>& listed);

struct parsed {
  std::vector<zab::member> members;  ///< by their ids
  std::int64_t version = 0;          ///< 0 if no line says it
  std::string error;                 ///< empty: good
};

/// Lines end with a newline or a comma. Comments and empty ones are passed over.
parsed parse_lines(std::string_view);

}  // namespace troupe::members
