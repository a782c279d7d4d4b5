#pragma once
/// What the shell says in JSON. Numbers that only name something (zxids, sessions) are text, as logs write them: "0x1f".

#include <nlohmann/json.hpp>
#include <string_view>

#include "schema/zookeeper.hpp"
#include "tools/shell/formats.hpp"

namespace troupe::tools::cli {

inline nlohmann::ordered_json to_json(const zk::stat& s) {
  return {{"czxid", hex(s.czxid)},
          {"mzxid", hex(s.mzxid)},
          {"pzxid", hex(s.pzxid)},
          {"ctime", s.ctime},
          {"mtime", s.mtime},
          {"version", s.version},
          {"cversion", s.cversion},
          {"aversion", s.aversion},
          {"ephemeralOwner", hex(s.ephemeral_owner)},
          {"dataLength", s.data_length},
          {"numChildren", s.num_children}};
}

inline nlohmann::ordered_json to_json(const zk::acl_list& list) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& entry : list)
    result.push_back(
        {{"scheme", entry.who.scheme}, {"id", entry.who.name}, {"permissions", permissions_text(entry.perms)}});
  return result;
}

/// "data", or "base64" of what is no UTF-8.
inline void add_data(nlohmann::ordered_json& to, std::string_view data) {
  if (is_utf8(data)) {
    to["data"] = data;
  } else {
    to["base64"] = base64(data);
  }
}

}  // namespace troupe::tools::cli
