#include "server/config/configuration.hpp"

#include <algorithm>
#include <caf/atom.hpp>
#include <caf/dictionary.hpp>
#include <caf/expected.hpp>
#include <caf/pec.hpp>
#include <format>
#include <sstream>

#include "base/ini_syntax.hpp"
#include "base/nesting.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "cluster/members/addresses.hpp"
#include "cluster/members/member_lines.hpp"
#include "server/config/configuration_reader.hpp"
#include "server/config/configuration_source.hpp"
#include "server/config/key.hpp"

namespace troupe {
namespace {

/// For what ini_syntax_error() leaves to CAF, such as a number that is too large.
std::string syntax_error(const caf::error& e, const std::string& name, const std::string& text) {
  std::int64_t line = 0;
  if (e.context().match_elements<caf::settings>()) {
    line = caf::get_or(e.context().get_as<caf::settings>(0), "line", line);
    // CAF does not count an empty first line, which is also what remains of a comment.
    if (text.starts_with('\n')) ++line;
  }
  std::string what = to_string(static_cast<caf::pec>(e.code()));
  std::ranges::replace(what, '_', ' ');
  return std::format("{}:{}: syntax error: {}", name, line, what);
}

}  // namespace

node_config::node_config() { keys::set_defaults(keys::node_keys(), *this); }

bool node_config::has_console() const { return console.value_or(is_loopback(http_address)); }

tls::settings node_config::http_tls_settings() const {
  auto result = http_identity.certificate.empty() ? tls : http_identity;
  result.authorities = tls.authorities;
  result.authorities_password = tls.authorities_password;
  result.authorities_password_file = tls.authorities_password_file;
  // Prometheus and probes have no certificate. A user of the console may sign in with one.
  const bool signs_in =
      (has_console() || demands_certificates()) && tls.of_clients != tls::demand::none && !tls.authorities.empty();
  result.of_clients = signs_in ? tls::demand::want : tls::demand::none;
  return result;
}

bool node_config::observer() const {
  return std::any_of(members.begin(), members.end(), [&](const auto& m) { return m.id == id && m.observer; });
}

endpoint node_config::clients() const { return {client_address, client_port}; }

void node_config::take_members(const zab::membership& now) {
  moved = now.moved;
  const auto shown = troupe::members::with_listed_ports(now, listed_ports());
  members.clear();
  for (const auto& m : shown.members) {
    if (m.leaving) continue;
    members.push_back({m.id, m.address, m.observer, m.weight, m.group, m.election_port, m.clients});
    if (m.id == id && !peer_address && !zab::is_unlisted(m)) peer_address = m.address;
  }
}

zab::membership node_config::membership() const {
  zab::membership result;
  result.moved = moved;
  result.from_file = members_from_file;
  for (const auto& m : members) {
    zab::member one{m.id, m.observer, m.weight, m.group};
    one.address = m.address;
    result.members.push_back(one);
  }
  if (result.members.empty()) result.members.push_back({id, false, 1});
  return result;
}

std::vector<zab::member> node_config::listed_ports() const {
  std::vector<zab::member> result;
  result.reserve(members.size());
  for (const auto& m : members) result.push_back({.id = m.id, .clients = m.clients, .election_port = m.election_port});
  return result;
}

node_actor_config::node_actor_config() { set("scheduler.policy", caf::atom("sharing")); }

configuration_result parse_configuration(const std::string& bytes, const std::string& name,
                                         const std::filesystem::path& directory, node_actor_config& caf,
                                         const std::vector<std::string>& settings) {
  // CAF overlooks an error in the last character of its input.
  const std::string text = plain_syntax(plain_text(bytes)) + "\n\n";
  if (const auto foreign = foreign_encoding(text)) return {{}, {name + ":" + *foreign}};
  if (is_nested_too_deeply(text)) return {{}, {name + ": " + nesting_refusal}};
  if (const auto error = ini_syntax_error(text)) return {{}, {name + ":" + *error}};
  std::istringstream first(text);
  std::istringstream second(text);
  auto content = caf::actor_system_config::parse_config(first);
  if (!content) return {{}, {syntax_error(content.error(), name, text)}};
  auto lines = find_keys(text);
  auto errors = override_settings(settings, *content, lines);
  if (!errors.empty()) return {{}, std::move(errors)};
  auto result = read_settings(*content, name, lines, directory, caf.options());
  if (result.errors.empty()) {
    if (const auto e = caf.parse({}, second)) result.errors.push_back(name + ": " + caf.render(e));
  }
  return result;
}

configuration_result load_configuration(const std::filesystem::path& file, node_actor_config& caf,
                                        const std::vector<std::string>& settings) {
  const auto bytes = read_configuration_file(file);
  if (!bytes.error.empty()) return {{}, {bytes.error}};
  auto result =
      parse_configuration(bytes.text, file.string(), std::filesystem::absolute(file).parent_path(), caf, settings);
  result.config.origin.file = file;
  return result;
}

}  // namespace troupe
