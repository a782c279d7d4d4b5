#pragma once
/// Whether a running server continues the history of a backup, judged by its znodes alone. Any client can read that evidence,
/// also where the server has no ensemble id or does not report it. Pure.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cluster/tree/database.hpp"

namespace troupe::backup {

struct served_znode {
  zk::err error = zk::err::ok;
  zk::stat stat{};
};
/// The server's answer to `exists`.
using znode_lookup = std::function<served_znode(const std::string& path)>;

enum class kinship : std::uint8_t {
  shared,   ///< the server has a znode of the backup, with the same czxid and ctime
  foreign,  ///< no sequence of writes leads from the backup to the server's tree
  unknown,  ///< another ensemble, or the same one after the deletion of every znode
};

/// `archived_ms`: the time of the last transaction in `archived`.
kinship compare_znodes(const tree::database& archived, std::int64_t archived_ms, const znode_lookup&);

}  // namespace troupe::backup
