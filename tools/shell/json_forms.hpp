#pragma once
/// What the shell says in JSON. Numbers that only name something (zxids, sessions) are text, as logs write them: "0x1f".

#include <nlohmann/json.hpp>
#include <string_view>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/plain_text.hpp"
#include "schema/zookeeper.hpp"
#include "schema/zookeeper_records.hpp"
#include "tools/shell/formats.hpp"

namespace troupe::tools::cli {

inline nlohmann::ordered_json to_json(const zk::stat& s) {
  return {{"czxid", to_hex(s.czxid)},
          {"mzxid", to_hex(s.mzxid)},
          {"pzxid", to_hex(s.pzxid)},
          {"ctime", s.ctime},
          {"mtime", s.mtime},
          {"version", s.version},
          {"cversion", s.cversion},
          {"aversion", s.aversion},
          {"ephemeralOwner", to_hex(s.ephemeral_owner)},
          {"dataLength", s.data_length},
          {"numChildren", s.num_children}};
}

inline nlohmann::ordered_json to_json(const zk::acl_list& list) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& entry : list)
    result.push_back(
        {{"scheme", entry.who.scheme}, {"id", entry.who.name}, {"permissions", zk::permissions_text(entry.perms)}});
  return result;
}

/// "data", or "base64" of what is no UTF-8.
inline void add_data(nlohmann::ordered_json& to, std::string_view data) {
  if (is_utf8(data)) {
    to["data"] = data;
  } else {
    to["base64"] = to_base64(data);
  }
}

}  // namespace troupe::tools::cli
