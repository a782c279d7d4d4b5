/// --print-config: every key with the value that holds, in a form that a node would read back.

#include <caf/actor_system_config.hpp>
#include <ostream>
#include <sstream>

#include "server/config/configuration.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/key.hpp"
#include "server/config/key_reference.hpp"

namespace troupe {
namespace {

/// CAF keeps "no bound" as the largest size_t, which a file cannot say; and a passphrase is nobody's business.
bool may_be_printed(const std::string& key, const caf::config_value& value) {
  const auto* n = caf::get_if<std::int64_t>(&value);
  return (n == nullptr || *n >= 0) && key != "passphrase";
}

void print_comment(std::ostream& out, const std::string& markdown) {
  constexpr std::size_t line_width = 120;
  std::istringstream words(keys::without_markdown(markdown));
  std::string line = ";";
  for (std::string word; words >> word;) {
    if (line.size() + 1 + word.size() > line_width) {
      out << line << "\n";
      line = ";";
    }
    line += " " + word;
  }
  out << line << "\n";
}

}  // namespace

caf_settings caf_settings_of(const node_actor_config& caf) {
  caf_settings found;
  for (const auto& [name, value] : caf.content) {
    const auto* group = caf::get_if<caf::config_value::dictionary>(&value);
    if (group == nullptr || name == "troupe") continue;
    for (const auto& [key, one] : *group) found[name + "." + key] = value_text(one);
  }
  return found;
}

void print_configuration(std::ostream& out, const node_config& config, const node_actor_config& caf) {
  out << "[troupe]\n";
  for (const auto& row : keys::node_keys()) {
    const bool default_needs_words = !row.set_default || row.derive;
    print_comment(out, row.description + (default_needs_words ? " Default: " + row.default_text + "." : ""));
    const std::string value = row.print(config);
    if (row.is_hidden && !value.empty()) {
      out << "; " << row.name << " is set, but not shown: add it here\n";
      continue;
    }
    out << (value.empty() ? "; " + row.name + " is not set" : row.name + " = " + value) << "\n";
  }
  for (const auto& [name, value] : caf.dump_content()) {
    const auto* group = caf::get_if<caf::config_value::dictionary>(&value);
    if (group == nullptr || name == "troupe" || name == "global") continue;
    out << "\n[" << name << "]\n";
    for (const auto& [key, one] : *group) {
      if (may_be_printed(key, one)) {
        out << key << " = " << value_text(one) << "\n";
      } else {
        out << "; " << key << (key == "passphrase" ? " is not shown\n" : " is unlimited\n");
      }
    }
  }
}

}  // namespace troupe
