#include "tools/shell/quota.hpp"

#include <algorithm>
#include <cstdlib>

namespace troupe::tools::cli {

quota::quota(const std::string& text) {
  for (std::size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find_first_of(",;", at), text.size());
    const auto pair = text.substr(at, end - at);
    at = end + 1;
    const auto equals = pair.find('=');
    if (equals == std::string::npos) continue;
    const auto value = pair.substr(equals + 1);
    values_[pair.substr(0, equals)] = value.empty() ? -1 : std::strtoll(value.c_str(), nullptr, 10);
  }
}

std::int64_t quota::operator[](const std::string& key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? -1 : found->second;
}

std::string quota::text() const {
  std::string text = "count=" + std::to_string((*this)["count"]) + ",bytes=" + std::to_string((*this)["bytes"]);
  std::string more;
  for (const auto& [key, value] : values_)
    if (key != "count" && key != "bytes") more += ";" + key + "=" + std::to_string(value);
  return more.empty() ? text : text + "=" + more;
}

}  // namespace troupe::tools::cli
