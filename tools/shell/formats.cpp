#include "tools/shell/formats.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>

#include "base/hex.hpp"
#include "base/plain_text.hpp"
#include "base/printable.hpp"
#include "schema/zookeeper_records.hpp"
#include "tools/shell/arguments.hpp"

namespace troupe::tools::cli {

std::string date_text(std::int64_t ms) {
  const auto seconds = static_cast<std::time_t>(ms / 1'000 - (ms % 1'000 < 0 ? 1 : 0));
  std::tm local{};
  std::array<char, 64> text{};
  if (::localtime_r(&seconds, &local) == nullptr) return std::to_string(ms) + " ms";
  std::strftime(text.data(), text.size(), "%a %b %d %H:%M:%S %Z %Y", &local);
  return text.data();
}

std::string stat_text(const zk::stat& s) {
  return "cZxid = " + to_hex(s.czxid) + "\nctime = " + date_text(s.ctime) + "\nmZxid = " + to_hex(s.mzxid) +
         "\nmtime = " + date_text(s.mtime) + "\npZxid = " + to_hex(s.pzxid) +
         "\ncversion = " + std::to_string(s.cversion) + "\ndataVersion = " + std::to_string(s.version) +
         "\naclVersion = " + std::to_string(s.aversion) + "\nephemeralOwner = " + to_hex(s.ephemeral_owner) +
         "\ndataLength = " + std::to_string(s.data_length) + "\nnumChildren = " + std::to_string(s.num_children);
}

std::string list_text(const std::vector<std::string>& names) {
  std::string text = "[";
  for (const auto& name : names) {
    if (text.size() > 1) text += ", ";
    text += name;
  }
  return text + "]";
}

std::string acl_text(const zk::acl_list& list) {
  std::string text;
  for (const auto& entry : list) {
    if (!text.empty()) text += '\n';
    text += "'" + entry.who.scheme + ",'" + printable(entry.who.name) + "\n: " + zk::permissions_text(entry.perms);
  }
  return text;
}

zk::acl_list parse_acl(const std::string& text) {
  zk::acl_list list;
  for (std::size_t at = 0; at <= text.size();) {
    const auto end = std::min(text.find(',', at), text.size());
    const auto entry = text.substr(at, end - at);
    at = end + 1;
    const auto first = entry.find(':');
    const auto last = entry.rfind(':');
    if (first == last)
      throw command_error((entry.empty() ? "An empty entry" : entry) + " does not have the form scheme:id:perm",
                          "Write an ACL as in world:anyone:r,sasl:ann:cdrwa. Data that contains spaces needs quotes");
    zk::acl acl{0, {entry.substr(0, first), entry.substr(first + 1, last - first - 1)}};
    for (const char c : entry.substr(last + 1)) {
      const auto bit = zk::parse_permission(c);
      if (!bit) throw command_error(std::string("Unknown perm type: ") + c, "The permissions are the letters cdrwa");
      acl.perms |= *bit;
    }
    list.push_back(std::move(acl));
  }
  return list;
}

std::string hex_dump(std::string_view data) {
  if (data.empty()) return "";
  const std::string above = "         +-------------------------------------------------+\n";
  const std::string frame = "+--------+-------------------------------------------------+----------------+";
  std::string text = above + "         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n" + frame + "\n";
  for (std::size_t at = 0; at < data.size(); at += 16) {
    const auto row = data.substr(at, 16);
    std::array<char, 24> number{};
    std::snprintf(number.data(), number.size(), "|%08zx|", at);
    text += number.data();
    std::string characters;
    for (const char c : row) {
      const auto byte = static_cast<unsigned char>(c);
      std::snprintf(number.data(), number.size(), " %02x", byte);
      text += number.data();
      characters += byte < 0x20 || byte > 0x7e ? '.' : c;
    }
    text += std::string(3 * (16 - row.size()), ' ') + " |" + characters + std::string(16 - row.size(), ' ') + "|\n";
  }
  return text + frame;
}

bool is_text(std::string_view text) {
  const auto may_stand = [](unsigned char c) {
    return (c >= 0x20 && c != 0x7f) || c == '\n' || c == '\t' || c == '\r';
  };
  // U+0080 to U+009F, C2 80 to C2 9F in UTF-8, are control characters, too.
  for (std::size_t at = 0; at + 1 < text.size(); ++at)
    if (text[at] == '\xC2' && static_cast<unsigned char>(text[at + 1]) < 0xA0) return false;
  return std::all_of(text.begin(), text.end(), may_stand) && is_utf8(text);
}

std::string event_name(zk::event type) {
  switch (type) {
    case zk::event::node_created:
      return "NodeCreated";
    case zk::event::node_deleted:
      return "NodeDeleted";
    case zk::event::node_data_changed:
      return "NodeDataChanged";
    case zk::event::node_children_changed:
      return "NodeChildrenChanged";
  }
  return "event " + std::to_string(static_cast<int>(type));
}

}  // namespace troupe::tools::cli
