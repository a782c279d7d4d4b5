#include "tools/commands/data/znode_line.hpp"

#include "base/printable.hpp"
#include "base/text.hpp"
#include "schema/expiring.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::tools {

std::string acl_text(const zk::acl_list& list) {
  const auto out = joined(list, ",", [](const auto& entry) {
    return entry.who.scheme + ":" + printable(entry.who.name) + ":" + zk::permissions_text(entry.perms);
  });
  return out.empty() ? "world:anyone:cdrwa" : out;
}

std::string expiry_text(session_id expiry) {
  if (is_ttl_owner(expiry)) return "ttl " + std::to_string(ttl_of(expiry)) + " ms";
  return expiry == container_owner ? "container" : "persistent";
}

std::string preview(const std::optional<std::string>& data) {
  constexpr std::size_t longest_preview = 60;
  if (!data) return "null";
  const auto size = std::to_string(data->size()) + " bytes";
  auto text = zkclient::quoted_text(*data);
  if (!text) return size;
  if (data->size() <= longest_preview) return std::move(*text);
  auto cut = longest_preview;
  while (cut > 0 && (static_cast<unsigned char>((*data)[cut]) & 0xc0) == 0x80) --cut;  // not within a character
  return zkclient::quoted_text(data->substr(0, cut)).value_or("") + "... (" + size + ")";
}

}  // namespace troupe::tools
