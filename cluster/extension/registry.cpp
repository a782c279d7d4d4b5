#include "cluster/extension/registry.hpp"

#include <algorithm>
#include <stdexcept>

#include "base/text.hpp"
#include "cluster/extension/declares_schema.hpp"

namespace troupe::extension {

namespace {

constexpr std::size_t max_name = 64;
constexpr std::string_view our_prefix = "troupe.";

bool fits_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
}

bool good_name(std::string_view name) {
  return !name.empty() && name.size() <= max_name && name != "." && name != ".." &&
         std::all_of(name.begin(), name.end(), fits_name);
}

const registered* choose_version(const std::map<std::uint16_t, registered*>& versions, request_form form) {
  const bool is_declared =
      std::ranges::any_of(versions, [&](const auto& one) { return one.second->schema == form.schema; });
  const auto wanted = is_declared ? form.schema : 0;
  const registered* newest = nullptr;
  std::size_t candidates = 0;
  for (const auto& [number, type] : versions) {
    if (form.schema != 0 && type->schema != wanted) continue;
    if (type->is_default) return type;
    newest = type;
    ++candidates;
  }
  return form.is_message && candidates > 1 ? nullptr : newest;
}

}  // namespace

void registry::add(std::shared_ptr<request_type> type, bool ours) {
  if (!type) throw std::invalid_argument("cannot register a null request type");
  auto about = type->about();
  auto who = "request type '" + about.name + "'";
  if (!good_name(about.name))
    throw std::invalid_argument(who + ": a name is 1 to 64 letters, digits, '-', '_' and '.', and not a path");
  if (!ours && about.name.starts_with(our_prefix))
    throw std::invalid_argument(who + ": the prefix 'troupe.' is reserved for built-in request types");
  if (about.version == 0) throw std::invalid_argument(who + ": versions begin with 1");
  auto& versions = by_name_[about.name];
  if (versions.contains(about.version))
    throw std::invalid_argument(who + " version " + std::to_string(about.version) + " is registered twice");
  const auto* declared = dynamic_cast<const declares_schema*>(type.get());
  list_.push_back({std::move(type), about, ours, list_.size(), declared != nullptr ? declared->request_schema : 0});
  versions[about.version] = &list_.back();
}

const registered* registry::find(std::string_view name, std::uint16_t version, request_form form) const {
  auto it = by_name_.find(name);
  if (it == by_name_.end()) return nullptr;
  auto& versions = it->second;
  if (version == 0) return choose_version(versions, form);
  auto at = versions.find(version);
  return at == versions.end() ? nullptr : at->second;
}

std::string registry::missing(std::string_view name, std::uint16_t version, request_form form) const {
  std::string out = "this node has no request type '" + std::string(name) + "'";
  auto it = by_name_.find(name);
  if (it == by_name_.end()) return out;
  std::string versions;
  for (const auto& one : it->second) append_item(versions, ", ", std::to_string(one.first));
  if (version != 0) return out + " of version " + std::to_string(version) + ", but of version " + versions;
  return "the call of '" + std::string(name) +
         "' names no version, and its schema does not identify one of this node (" + versions +
         "): name the version in the call" + (form.schema == 0 ? ", or mark one as `default` in request-types" : "");
}

void registry::set_default(const std::string& name, std::uint16_t version) {
  for (auto& [number, type] : by_name_.at(name)) type->is_default = number == version;
}

bool registry::adjust(std::string_view name, std::uint16_t version, const std::function<void(limits&)>& change) {
  auto it = by_name_.find(name);
  if (it == by_name_.end()) return false;
  bool found = false;
  for (auto& [number, entry] : it->second)
    if (version == 0 || version == number) {
      change(entry->about.bounds);
      found = true;
    }
  return found;
}

}  // namespace troupe::extension
