#include "client/zkclient/znode_line.hpp"

#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/plain_text.hpp"
#include "base/printable.hpp"
#include "client/zkclient/requests.hpp"
#include "schema/expiring.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::zkclient {

namespace {

using json = nlohmann::ordered_json;

std::string dumped(const json& value) { return printable_json(value.dump(-1, ' ', false)); }

/// An ordered object copies all its values whenever it grows.
json object_for(std::size_t keys) {
  auto out = json::object();
  out.get_ref<json::object_t&>().reserve(keys);
  return out;
}

}  // namespace

std::optional<std::string> quoted_text(const std::string& data) {
  try {
    return dumped(data);
  } catch (const json::type_error&) {
    return std::nullopt;
  }
}

zk::acl_list without_open_acl(zk::acl_list list) {
  if (list == zk::acl_list{{zk::perm::all, {"world", "anyone"}}}) return {};  // clear() would keep the memory
  return list;
}

std::string json_of(const znode_line& line, const zk::stat* stat) {
  auto out = object_for(stat == nullptr ? 5 : 15);
  out["path"] = line.path;
  if (!line.data)
    out["data"] = nullptr;
  else if (is_utf8(*line.data))
    out["data"] = *line.data;
  else
    out["base64"] = to_base64(*line.data);
  for (const auto& entry : line.states_acl ? or_open_acl(line.acl) : zk::acl_list{}) {
    auto& written = out["acl"].emplace_back(object_for(3));
    written["scheme"] = entry.who.scheme;
    written["id"] = entry.who.name;
    written["perms"] = zk::permissions_text(entry.perms);
  }
  if (line.expiry == container_owner) out["container"] = true;
  if (is_ttl_owner(line.expiry)) out["ttl"] = ttl_of(line.expiry);
  if (line.sequence != 0) out["sequence"] = line.sequence;
  if (stat != nullptr) {
    out["czxid"] = to_hex(stat->czxid);
    out["mzxid"] = to_hex(stat->mzxid);
    out["pzxid"] = to_hex(stat->pzxid);
    out["ctime"] = stat->ctime;
    out["mtime"] = stat->mtime;
    out["version"] = stat->version;
    out["cversion"] = stat->cversion;
    out["aversion"] = stat->aversion;
    if (stat->ephemeral_owner != 0) out["owner"] = to_hex(stat->ephemeral_owner);
    out["children"] = stat->num_children;
  }
  return dumped(out);
}

std::string exported_json(znode_line line, std::size_t exported_children) {
  if (line.sequence < 0 || static_cast<std::size_t>(line.sequence) <= exported_children) line.sequence = 0;
  return json_of(line);
}

std::int32_t next_sequence_of(const zk::stat& stat) {
  // cversion counts the creates and the deletes of children, and may have wrapped around.
  return static_cast<std::int32_t>(
      (static_cast<std::uint32_t>(stat.cversion) + static_cast<std::uint32_t>(stat.num_children)) / 2);
}

}  // namespace troupe::zkclient
