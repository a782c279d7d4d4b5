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

bool may_be_same(std::uint64_t one, std::uint64_t other) { return one == 0 || other == 0 || one == other; }

bool takes_form(const registered& type, request_form form) {
  return may_be_same(type.schema, form.schema) && may_be_same(type.reply_schema, form.reply_schema);
}

/// A version that declares the call's struct is preferred to those that declare none.
const registered* choose_version(const std::map<std::uint16_t, registered*>& versions, request_form form) {
  const bool is_declared =
      std::ranges::any_of(versions, [&](const auto& one) { return one.second->schema == form.schema; });
  const auto wanted = is_declared ? form.schema : 0;
  const registered* found = nullptr;
  std::size_t candidates = 0;
  for (const auto& [number, type] : versions) {
    if (!takes_form(*type, form) || (form.schema != 0 && type->schema != wanted)) continue;
    if (type->is_default) return type;
    found = type;
    ++candidates;
  }
  return candidates == 1 ? found : nullptr;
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
  auto& added = list_.back();
  if (const auto* reply = dynamic_cast<const declares_reply*>(added.type.get())) {
    added.reply_schema = reply->reply_schema;
    added.signature = reply->signature;
  }
  versions[about.version] = &added;
}

const registered* registry::find(std::string_view name, std::uint16_t version, request_form form) const {
  auto it = by_name_.find(name);
  if (it == by_name_.end()) return nullptr;
  auto& versions = it->second;
  if (version == 0) return choose_version(versions, form);
  auto at = versions.find(version);
  return at == versions.end() || !takes_form(*at->second, form) ? nullptr : at->second;
}

std::string registry::missing(std::string_view name, std::uint16_t version, request_form form) const {
  std::string out = "this node has no request type '" + std::string(name) + "'";
  auto it = by_name_.find(name);
  if (it == by_name_.end()) return out;
  std::string versions;
  bool any_fits = false;
  for (const auto& [number, type] : it->second) {
    const bool names_structs = form.schema != 0 && !type->signature.empty();
    append_item(versions, ", ", std::to_string(number) + (names_structs ? " (" + type->signature + ")" : ""));
    any_fits |= takes_form(*type, form);
  }
  if (version != 0 && !it->second.contains(version))
    return out + " of version " + std::to_string(version) + ", but of version " + versions;
  const auto call = "the call of '" + std::string(name) + "'";
  if (version != 0 || !any_fits)
    return call + (version != 0 ? " version " + std::to_string(version) : "") +
           " has another request or reply struct than its handler: build the caller and the plug-in from the same "
           "schema. This node has version " +
           versions;
  return call + " names no version, and this node has the versions " + versions +
         ": name the version in the call, as in NAME@VERSION, or mark one as `default` in request-types";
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
