#include "actors/config/backup_config.hpp"

#include <array>
#include <caf/timespan.hpp>

#include "actors/config/configuration_value.hpp"

namespace troupe {

namespace {

constexpr std::int64_t ns_per_ms = 1'000'000;
constexpr std::int64_t longest_backup_ms = std::int64_t{10} * 365 * 24 * 3600 * 1000;
constexpr std::int64_t most = 1'000'000'000'000;

struct text_key {
  const char* name;
  std::string backup_config::*to;
};
constexpr std::array<text_key, 4> commands{text_key{"put", &backup_config::put},
                                           {"get", &backup_config::get},
                                           {"list", &backup_config::list},
                                           {"remove", &backup_config::remove}};

struct path_key {
  const char* name;
  std::filesystem::path backup_config::*to;
};
constexpr std::array<path_key, 2> paths{path_key{"to", &backup_config::to}, {"key-file", &backup_config::key_file}};

struct duration_key {
  const char* name;
  std::int64_t backup_config::*to;
  std::int64_t least_ms;
};
constexpr std::array<duration_key, 5> durations{duration_key{"every", &backup_config::every_ms, 1000},
                                                {"log-every", &backup_config::log_every_ms, 100},
                                                {"keep-for", &backup_config::keep_for_ms, 0},
                                                {"prove-every", &backup_config::prove_every_ms, 1000},
                                                {"patience", &backup_config::patience_ms, 1000}};

using complaint = std::optional<std::string>;

template <class Keys>
auto find(const Keys& keys, const std::string& name) -> const typename Keys::value_type* {
  for (const auto& key : keys)
    if (name == key.name) return &key;
  return nullptr;
}

complaint read_one(const std::string& key, const caf::config_value& v, backup_config& c) {
  const auto bad = [&](const std::string& wanted) {
    return "given " + wanted + " for " + key + ", not " + value_text(v);
  };
  const auto* text = caf::get_if<std::string>(&v);
  const auto* span = caf::get_if<caf::timespan>(&v);
  const auto* number = caf::get_if<std::int64_t>(&v);
  if (const auto* command = find(commands, key)) {
    if (text == nullptr || text->empty()) return bad("a command, a string");
    c.*command->to = *text;
  } else if (const auto* path = find(paths, key)) {
    if (text == nullptr || text->empty()) return bad("a path, a string");
    c.*path->to = *text;
  } else if (const auto* duration = find(durations, key)) {
    if (span == nullptr || span->count() < duration->least_ms * ns_per_ms ||
        span->count() > longest_backup_ms * ns_per_ms)
      return bad("a duration from " + duration_text(duration->least_ms * ns_per_ms) + " on, such as 24h,");
    c.*duration->to = span->count() / ns_per_ms;
  } else if (key == "keep") {
    if (number == nullptr || *number < 1 || *number > most) return bad("a whole number from 1 on");
    c.keep = static_cast<std::size_t>(*number);
  } else if (key == "every-transactions") {
    if (number == nullptr || *number < 0 || *number > most) return bad("a whole number, not negative,");
    c.every_transactions = static_cast<std::uint64_t>(*number);
  } else {
    return "given to, or put, get, list and remove; and every, every-transactions, log-every, keep, keep-for, "
           "prove-every, patience and key-file only; '" +
           key + "' is unknown";
  }
  return {};
}

}  // namespace

complaint read_backup(const caf::config_value& v, backup_config& to) {
  const std::string example = "a map such as {to = \"/backups\", every = 24h}";
  const auto* map = caf::get_if<caf::config_value::dictionary>(&v);
  if (map == nullptr) return example;
  backup_config c;
  for (const auto& [key, one] : *map)
    if (auto wrong = read_one(key, one, c)) return wrong;
  const bool any_command = !c.put.empty() || !c.get.empty() || !c.list.empty() || !c.remove.empty();
  const bool all_commands = !c.put.empty() && !c.get.empty() && !c.list.empty() && !c.remove.empty();
  if (c.to.empty() != any_command || any_command != all_commands)
    return example + ", with either `to` or all of the commands put, get, list and remove";
  to = std::move(c);
  return {};
}

std::string print_backup(const backup_config& c) {
  if (!c.on()) return {};
  std::string out = "{";
  const auto add = [&](const std::string& key, const std::string& value) {
    out += (out.size() == 1 ? "" : ", ") + key + " = " + value;
  };
  for (const auto& key : paths)
    if (!(c.*key.to).empty()) add(key.name, quoted((c.*key.to).string()));
  for (const auto& key : commands)
    if (!(c.*key.to).empty()) add(key.name, quoted(c.*key.to));
  for (const auto& key : durations) add(key.name, duration_text(c.*key.to * ns_per_ms));
  add("every-transactions", std::to_string(c.every_transactions));
  add("keep", std::to_string(c.keep));
  return out + "}";
}

std::vector<std::string> arguments_of(const backup_config& c) {
  std::vector<std::string> out;
  const auto add = [&](const char* key, const std::string& value) {
    if (!value.empty()) out.push_back("--" + std::string(key) + "=" + value);
  };
  for (const auto& key : paths) add(key.name, (c.*key.to).string());
  for (const auto& key : commands) add(key.name, c.*key.to);
  for (const auto& key : durations) add(key.name, std::to_string(c.*key.to));
  add("every-transactions", std::to_string(c.every_transactions));
  add("keep", std::to_string(c.keep));
  return out;
}

}  // namespace troupe
