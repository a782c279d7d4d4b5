#pragma once
/// One row of a table of configuration keys. The parser, the defaults, `--print-config`, the manual page and the
/// reference in docs/configuration.md are all made from these rows.

#include <caf/config_value.hpp>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::keys {

/// What a rejected value must be, as the end of the sentence "'KEY' must be ...". Empty if the value was accepted.
using problem = std::optional<std::string>;

// ---- defaults that are not simply a value

/// The member keeps its empty value. `text` stands in the manual.
struct unset {
  const char* text = "none";
};

/// If the file omits the key, `apply` computes the member from keys that stand earlier in the table.
template <class Config>
struct derived {
  const char* text;
  void (*apply)(Config&);
};

/// A multiple of the key `tick`.
struct ticks {
  int count;
};

/// Names a member of a member, where a row expects a pointer to a member.
template <class Outer, class Inner>
auto nested(Outer outer, Inner inner) {
  return [outer, inner](auto& config) -> auto& { return config.*outer.*inner; };
}

/// What makes a running node use a new value of a key.
enum class applied_by {
  restart,
  reload,
  reload_while_set,   ///< A reload exchanges the value, but only a restart adds or removes the key.
  restart_to_enable,  ///< Only a start reads the key, so a running node needs nothing when it becomes false.
};

/// How a key decides who gets in, and so which of its changes can lock somebody out. "Off" is an empty value, 0 or false.
enum class access_role {
  none,
  opens,      ///< A port or a permission: turning it off does.
  address,    ///< Any change does, except one from loopback or to all addresses.
  admits,     ///< It names who gets in, and nobody does while it is off: any change does, except turning it on.
  superuser,  ///< It names superusers, and is otherwise like `admits`.
  restricts,  ///< Any change does, except turning it off.
};

template <class Config>
struct key {
  /// `member`: where the value is stored. `type`: one of value_types.hpp. `fallback`: the default, either a value or
  /// one of the three structs above. `help`: whole sentences, in Markdown with links relative to docs/.
  template <class Member, class Type, class Default>
  key(const char* key_name, Member member, Type type, Default fallback, const char* help)
      : name(key_name), description(help) {
    parse = [=](const caf::config_value& value, Config& to) { return type.parse(value, std::invoke(member, to)); };
    print = [=](const Config& from) { return type.print(std::invoke(member, from)); };

    using value_type = std::remove_cvref_t<std::invoke_result_t<Member, Config&>>;
    if constexpr (requires(value_type& value) { type.make_absolute(value, std::filesystem::path{}); }) {
      make_absolute = [=](Config& config, const std::filesystem::path& directory) {
        type.make_absolute(std::invoke(member, config), directory);
      };
    }

    if constexpr (std::is_same_v<Default, unset>) {
      default_text = fallback.text;
    } else if constexpr (std::is_same_v<Default, derived<Config>>) {
      default_text = fallback.text;
      derive = fallback.apply;
    } else if constexpr (std::is_same_v<Default, ticks>) {
      default_text = std::to_string(fallback.count) + " ticks";
      derive = [=](Config& config) { std::invoke(member, config) = fallback.count * config.tick_ms; };
      set_default = derive;
    } else {
      const auto value = static_cast<value_type>(fallback);
      if constexpr (requires { type.print_for_manual(value); }) {
        default_text = type.print_for_manual(value);
      } else {
        default_text = type.print(value);
      }
      set_default = [=](Config& config) { std::invoke(member, config) = value; };
    }
  }

  /// For a key that has no effect unless `applies`: `--print-config` then shows it as not set.
  key printed_if(bool (Config::*applies)() const) const {
    auto result = *this;
    result.print = [applies, always = print](const Config& from) { return (from.*applies)() ? always(from) : ""; };
    return result;
  }

  /// For a password: `--print-config` does not show the value.
  key hidden() const {
    auto result = *this;
    result.is_hidden = true;
    return result;
  }

  /// For a key that does not always need a restart. A hook of the node's reloader must apply it.
  key reloaded(applied_by how = applied_by::reload) const {
    auto result = *this;
    result.applied = how;
    return result;
  }

  key decides_access(access_role how) const {
    auto result = *this;
    result.access = how;
    return result;
  }

  std::string name;
  std::string description;
  std::string default_text;
  bool is_hidden = false;
  applied_by applied = applied_by::restart;
  access_role access = access_role::none;
  std::function<problem(const caf::config_value&, Config&)> parse;
  std::function<std::string(const Config&)> print;  ///< in the file's syntax; empty: the key is not set
  // The following are null where they do not apply.
  std::function<void(Config&)> set_default;  ///< before a file is read
  std::function<void(Config&)> derive;       ///< after a file is read that omits the key
  std::function<void(Config&, const std::filesystem::path& directory)> make_absolute;
};

template <class Config>
using table = std::vector<key<Config>>;

const table<node_config>& node_keys();      ///< of the group [troupe]
const table<backup_config>& backup_keys();  ///< of the map `backup`

/// Null if the table has no such key.
template <class Config>
const key<Config>* find_key(const table<Config>& rows, const std::string& name) {
  for (const auto& row : rows)
    if (row.name == name) return &row;
  return nullptr;
}

/// Whether a running node gets this change only by a restart. The values are as `print` returns them. A name that is not in
/// node_keys(), such as "backup.to" or one of CAF's, needs a restart.
bool needs_restart(const std::string& name, const std::string& before, const std::string& after);

/// Whether this change can lock out somebody whom the node has admitted. The values are as `print` returns them.
bool narrows_access(const key<node_config>&, const std::string& before, const std::string& after);

template <class Config>
void set_defaults(const table<Config>& rows, Config& config) {
  for (const auto& row : rows)
    if (row.set_default) row.set_default(config);
}

template <class Config>
void make_paths_absolute(const table<Config>& rows, Config& config, const std::filesystem::path& directory) {
  for (const auto& row : rows)
    if (row.make_absolute) row.make_absolute(config, directory);
}

}  // namespace troupe::keys
