#include "server/config/zoo_cfg_translation.hpp"

#include <algorithm>
#include <caf/timespan.hpp>
#include <cctype>
#include <format>
#include <stdexcept>
#include <utility>

#include "base/java_properties.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "cluster/members/server_line.hpp"
#include "server/config/configuration_reader.hpp"
#include "server/config/key_reference.hpp"
#include "server/config/zoo_cfg_keys.hpp"

namespace troupe::zoo {
namespace {

const std::string flag_prefix = "zookeeper.";

bool is_secret(const std::string& key) { return lower_case(key).ends_with("password") || key.ends_with("superDigest"); }

bool is_java_int_or_boolean(const std::string& value) {
  if (const auto number = parse_number(value)) return std::in_range<std::int32_t>(*number);
  return lower_case(value) == "true" || lower_case(value) == "false";
}

std::string comment_advice(const std::string& value) {
  return value.contains('#') ? ": a comment needs a line of its own" : "";
}

/// One letter is added, dropped or changed, or two neighbours are swapped. Equal words count too.
bool is_within_one_typo(std::string_view one, std::string_view other) {
  while (!one.empty() && !other.empty() && one.front() == other.front()) {
    one.remove_prefix(1);
    other.remove_prefix(1);
  }
  while (!one.empty() && !other.empty() && one.back() == other.back()) {
    one.remove_suffix(1);
    other.remove_suffix(1);
  }
  if (one.size() == 2 && other.size() == 2) return one[0] == other[1] && one[1] == other[0];
  return one.size() <= 1 && other.size() <= 1;
}

/// The honoured key that an unknown one misspells; empty if there is none. Vendors add keys, so other unknown keys are only reported.
std::string misspelled_key(const property& unknown) {
  if (parse_server_line(unknown.value)) return "server.N";
  const auto given = lower_case(unknown.key);
  for (const auto& row : key_rows()) {
    if (row.what != verdict::honoured) continue;
    for (const auto& name : split(row.names, ' ')) {
      // Of a key with a number, such as weight.3, only the part up to the dot is compared.
      const bool has_number = name.ends_with('*');
      const auto stem = has_number ? given.substr(0, given.rfind('.') + 1) + "*" : given;
      if (is_within_one_typo(stem, lower_case(name))) return has_number ? name.substr(0, name.size() - 1) + "N" : name;
    }
  }
  return "";
}

}  // namespace

std::optional<std::int64_t> parse_number(const std::string& text) { return parse_java_number(text); }

translation::translation(std::filesystem::path zoo_cfg, const std::vector<std::string>& definitions,
                         std::vector<std::string> overrides)
    : file_(std::move(zoo_cfg)), overrides_(std::move(overrides)) {
  for (const auto& definition : definitions) {
    const auto one = split_definition(definition);
    flags_[one.key] = one.value;
  }
  for (const auto& [name, value] : flags_) add_flag(name, value);
  read_file(file_);
}

void translation::add_flag(const std::string& name, const std::string& value) {
  const bool has_prefix = name.starts_with(flag_prefix);
  const property given{has_prefix ? name.substr(flag_prefix.size()) : name, value, "-D" + name};
  const auto* row = find_row(given.key);
  if (!has_prefix && (row == nullptr || row->what == verdict::implied)) return;  // for the JVM or a library
  if (row != nullptr && row->where == source::file)
    return ignore(given, "ZooKeeper reads " + given.key + " only from zoo.cfg");
  if (row != nullptr && has_prefix != (row->where == source::file_or_flag)) {
    if (!has_prefix) misprefixed.push_back({flag_prefix + name, value, given.place});
    return ignore(given, "ZooKeeper reads it only as -D" + (has_prefix ? "" : flag_prefix) + given.key);
  }
  properties_[given.key] = given;
}

void translation::read_file(const std::filesystem::path& name) {
  const auto bytes = read_configuration_file(name);
  if (!bytes.error.empty()) return errors.push_back(bytes.error);
  for (const auto& one : java_properties(plain_text(bytes.text))) {
    const auto line = name.string() + ":" + std::to_string(one.line);
    const property given{one.key, one.value, line + ": " + one.key};
    if (one.is_malformed)
      refuse(given, "\\u needs four hexadecimal digits; write a backslash as \\\\");
    else
      add_line(given, line);
  }
}

/// ZooKeeper turns the line "KEY=..." into the property "zookeeper.KEY", which replaces a flag of that name.
void translation::add_line(const property& given, const std::string& line) {
  const auto* row = find_row(given.key);
  if (row != nullptr && row->where == source::flag)
    return ignore(given, "ZooKeeper reads it only as -D" + given.key + "; give that flag to `troupe node`");
  if (row != nullptr && row->where == source::flag_or_file) {
    if (flags_.contains(given.key)) return ignore(given, "-D" + given.key + " overrides it");
    // ZooKeeper starts with any value in such a line, so a value such as "4M" must not stop a node.
    if (!is_java_int_or_boolean(given.value))
      return ignore(given, "\"" + given.value + "\" is not a valid value, and ZooKeeper does not read this line");
    remarks.push_back(given.place + " takes effect, although ZooKeeper reads it only as -D" + given.key);
  }
  // People disable a line in this way, which works in ZooKeeper because the key becomes unknown.
  if (given.key.starts_with(';') || given.key.starts_with("//"))
    return ignore(given, "ZooKeeper ignores it too; begin a comment with #");
  if (const auto name = given.key.substr(given.key.starts_with("-D") ? 2 : 0); name.starts_with(flag_prefix)) {
    misprefixed.push_back({name, given.value, given.place});
    return ignore(given, "ZooKeeper ignores it too; in zoo.cfg, write " + name.substr(flag_prefix.size()));
  }
  const auto former = properties_.find(given.key);
  if (former != properties_.end() && former->second.value != given.value)
    ignore(former->second, line + " sets it again");
  properties_[given.key] = given;
}

const property* translation::find(const std::string& key) {
  const auto* row = find_row(key);
  if (row == nullptr || row->what != verdict::honoured)
    throw std::logic_error("the table of ZooKeeper's keys does not list " + key + " as honoured");
  translated_.insert(key);
  const auto found = properties_.find(key);
  return found == properties_.end() ? nullptr : &found->second;
}

std::vector<const property*> translation::find_all(const std::string& prefix) {
  std::vector<const property*> found;
  for (const auto& [key, one] : properties_)
    if (key.starts_with(prefix)) found.push_back(find(key));
  return found;
}

std::string translation::text(const std::string& key, const std::string& fallback) {
  const auto* found = find(key);
  return found != nullptr && !found->value.empty() ? found->value : fallback;
}

std::string translation::peek(const std::string& key) const {
  const auto found = properties_.find(key);
  return found == properties_.end() ? "" : found->second.value;
}

std::optional<std::int64_t> translation::number(const std::string& key) {
  const auto* found = find(key);
  if (found == nullptr) return std::nullopt;
  const auto result = parse_number(found->value);
  if (!result) {
    refuse(*found, "is not a whole number" + comment_advice(found->value));
    return std::nullopt;
  }
  if (std::in_range<std::int32_t>(*result)) return result;
  refuse(*found, "is larger than a 32-bit integer; the maximum is 2147483647");
  return std::nullopt;
}

/// ZooKeeper takes "yes" for false in some system properties and for true in others, which can leave a protection off.
bool translation::is_true(const std::string& key, bool fallback) {
  const bool is_first_use = !translated_.contains(key);
  const auto* found = find(key);
  if (found == nullptr) return fallback;
  const auto value = lower_case(found->value);
  if (value != "true" && value != "false" && is_first_use)
    errors.push_back(found->place + "=" + found->value + " is neither true nor false" + comment_advice(value));
  return value == "true";
}

std::filesystem::path translation::locate(const std::string& path) const {
  std::error_code ignored;
  const auto from_here = std::filesystem::current_path(ignored) / path;
  const auto beside_file = directory() / path;
  const bool is_only_beside = !exists(from_here, ignored) && exists(beside_file, ignored);
  return (is_only_beside ? beside_file : from_here).lexically_normal();
}

void translation::set_value(const std::string& key, caf::config_value value, const std::string& from) {
  settings[key] = std::move(value);
  if (const auto found = properties_.find(from); found != properties_.end())
    places.places["troupe." + key] = found->second.place;
}

void translation::set_text(const std::string& key, const std::string& value, const std::string& from) {
  set_value(key, caf::config_value{value}, from);
}

void translation::set_number(const std::string& key, std::int64_t value, const std::string& from) {
  set_value(key, caf::config_value{value}, from);
}

void translation::set_flag(const std::string& key, bool value, const std::string& from) {
  set_value(key, caf::config_value{value}, from);
}

void translation::set_ms(const std::string& key, std::int64_t ms, const std::string& from) {
  constexpr std::int64_t longest_ms = 1'000'000'000'000;  // above what any key takes, and it still fits in nanoseconds
  set_value(key, caf::config_value{caf::timespan{std::clamp(ms, -longest_ms, longest_ms) * 1'000'000}}, from);
}

void translation::set_list(const std::string& key, const std::vector<std::string>& entries, const std::string& from) {
  caf::config_value::list list;
  list.reserve(entries.size());
  for (const auto& entry : entries) list.emplace_back(entry);
  set_value(key, caf::config_value{std::move(list)}, from);
}

void translation::copy_text(const std::string& from, const std::string& key) {
  if (const auto value = text(from); !value.empty()) set_text(key, value, from);
}

void translation::copy_path(const std::string& from, const std::string& key) {
  if (const auto value = text(from); !value.empty()) set_text(key, locate(value).string(), from);
}

void translation::copy_flag(const std::string& from, const std::string& key) {
  const bool value = is_true(from);
  if (find(from) != nullptr) set_flag(key, value, from);
}

bool translation::is_overridden(const std::string& key) const {
  return std::any_of(overrides_.begin(), overrides_.end(),
                     [&](const std::string& line) { return key_of_setting(line) == key; });
}

std::optional<std::int64_t> translation::overridden_number(const std::string& key) const {
  std::optional<std::int64_t> last;
  for (const auto& line : overrides_)
    if (line.starts_with(key + "=")) last = parse_number(line.substr(key.size() + 1));
  return last;
}

/// Java checks revocation for the whole process, so a key of TLS counts as soon as any port uses TLS.
bool translation::guards_closed_port(const std::string& key) const {
  const auto is_set = [&](const std::string& ours) { return settings.count(ours) != 0 || is_overridden(ours); };
  if (key.starts_with("admin.")) return !is_set("http-port");
  return key.starts_with("ssl.") && !is_set("tls-certificate") && !is_set("peer-tls-certificate") &&
         !is_set("http-certificate");
}

void translation::refuse(const property& one, const std::string& why) {
  errors.push_back(one.place + (is_secret(one.key) ? "" : "=" + one.value) + ": " + why);
}

void translation::ignore(const property& one, const std::string& why) {
  remarks.push_back(one.place + " is ignored: " + why);
}

void translation::judge_remaining_keys() {
  for (const auto& [key, one] : properties_) {
    if (translated_.contains(key)) continue;
    const auto* row = find_row(key);
    if (row == nullptr) {
      if (const auto meant = misspelled_key(one); !meant.empty() && !properties_.contains(meant))
        errors.push_back(std::format("{} is unknown, also to ZooKeeper: write {}, or remove it", one.place, meant));
      else
        ignore(one, "it is not in ZooKeeper 3.9's guide");
    } else if (row->what == verdict::honoured) {
      ignore(one, "it belongs to a feature that this configuration does not enable");
    } else if (row->what == verdict::no_effect) {
      ignore(one, keys::without_markdown(std::string(row->note)));
    } else if (row->what == verdict::refused && !one.value.empty() && lower_case(one.value) != row->harmless) {
      if (guards_closed_port(key))
        ignore(one, "it belongs to a feature that this configuration does not enable");
      else
        refuse(one, keys::without_markdown(std::string(row->note)));
    }
  }
}

}  // namespace troupe::zoo
