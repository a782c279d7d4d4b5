#include "client/configuration.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/make_config_option.hpp>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "base/ini_syntax.hpp"
#include "base/plain_text.hpp"
#include "base/secret_file.hpp"

namespace troupe::client {

namespace {

/// The keys as CAF parses them. What `options` has in the same form is there.
struct configured {
  options out;
  std::string nodes, default_acl = "parent";
  bool tls = false;
  tls_files files;
  std::string sasl_user, digest_user, password_file;
};

template <class Visitor>
void for_each_key(configured& to, Visitor visit) {
  visit("nodes", to.nodes, "the connect string, such as \"a:3181,b:3181/app\"");
  visit("session-timeout", to.out.session_timeout, "a duration, such as 10s");
  visit("connect-timeout", to.out.connect_timeout, "a duration for each node, such as 3s");
  visit("deadline", to.out.deadline, "a duration for each request, such as 30s");
  visit("max-requests", to.out.max_requests, "the maximum number of unanswered requests");
  visit("max-bytes", to.out.max_bytes, "the maximum number of bytes in unanswered requests");
  visit("max-reply", to.out.max_reply, "the maximum number of bytes in a reply");
  visit("tls", to.tls, "true or false: use TLS even without tls-ca and tls-certificate");
  visit("tls-ca", to.files.authorities, "the name of the PEM file with the CA certificates");
  visit("tls-certificate", to.files.certificate, "the name of the PEM file with the program's certificate");
  visit("tls-key", to.files.key, "the name of the PEM file with its key");
  visit("tls-checks-names", to.files.checks_names, "true or false: check the host names in the nodes' certificates");
  visit("sasl-user", to.sasl_user, "the user name for a login with SASL");
  visit("digest-user", to.digest_user, "the user name for a login with the scheme digest");
  visit("password-file", to.password_file, "the name of the file with that user's password");
  visit("default-acl", to.default_acl, "\"parent\", \"creator\" or \"anyone\"");
  visit("read-only", to.out.read_only, "true or false: accept a node without a quorum");
  visit("local-session", to.out.local_session, "true or false: ask for a local session");
  visit("chroot-in-calls", to.out.chroot_in_calls, "true or false: request types see the chroot as /");
}

template <class Field>
using caf_type_of = std::conditional_t<std::is_same_v<Field, std::chrono::milliseconds>, caf::timespan, Field>;

/// CAF lets only a subclass declare options.
struct option_access : caf::actor_system_config {
  static constexpr auto custom_options = &option_access::custom_options_;
};

/// caf::make_config_option shares this table with libcaf_core. If clang compiles one of the two and g++ the other, the table stays
/// half initialized, and CAF crashes at the next `set`.
template <class T>
const caf::config_option::meta_state* table_of_type() {
  static const caf::config_option::meta_state table{caf::detail::check_impl<T>, caf::detail::store_impl<T>,
                                                    caf::detail::get_impl<T>, caf::detail::parse_impl_delegate<T>,
                                                    caf::select_config_value_access_t<T>::type_name()};
  return &table;
}

void read_key(configured& to, const std::string& key, const caf::config_value& value) {
  bool is_known = false;
  for_each_key(to, [&]<class Field>(const char* name, Field& field, const char* meaning) {
    if (key != name) return;
    is_known = true;
    const auto given = caf::get_if<caf_type_of<Field>>(&value);
    if (!given) throw std::invalid_argument("troupe." + key + " is " + to_string(value) + ", but must be " + meaning);
    if constexpr (std::is_same_v<Field, std::chrono::milliseconds>)
      field = std::chrono::ceil<std::chrono::milliseconds>(*given);
    else
      field = *given;
  });
  if (is_known) return;
  std::string known;
  for_each_key(to, [&](const char* name, auto&, const char*) { known += std::string(" ") + name; });
  throw std::invalid_argument("troupe." + key + " is not a key of the client; the keys are:" + known);
}

configured read_section(const caf::settings& all, std::string_view prefix = {}) {
  configured given;
  if (const auto section = caf::get_if<caf::settings>(&all, "troupe"))
    for (const auto& [key, value] : *section)
      if (key.starts_with(prefix)) read_key(given, key, value);
  return given;
}

std::string text_in(const std::string& file) {
  try {
    return plain_text(read_text_file(file));
  } catch (const std::runtime_error& e) {
    throw std::invalid_argument(e.what());
  }
}

void add_login(configured& to) {
  const bool has_user = !to.sasl_user.empty() || !to.digest_user.empty();
  if (has_user == to.password_file.empty())
    throw std::invalid_argument("a login needs troupe.password-file, and troupe.sasl-user or troupe.digest-user");
  if (!has_user) return;
  const auto password = password_text(text_in(to.password_file));
  if (!to.sasl_user.empty()) to.out.sasl = {to.sasl_user, password};
  if (!to.digest_user.empty()) to.out.auth.push_back({"digest", to.digest_user + ":" + password});
}

zk::acl_list acl_named(const std::string& name) {
  if (name == "parent") return {};
  if (name == "creator") return acl_of_creator();
  if (name == "anyone") return acl_of_anyone();
  throw std::invalid_argument("troupe.default-acl is '" + name + "', but must be parent, creator or anyone");
}

}  // namespace

void add_options(caf::actor_system_config& config) {
  auto& declared = config.*option_access::custom_options;
  configured unused;
  for_each_key(unused, [&]<class Field>(const char* name, Field&, const char* meaning) {
    declared.add(
        caf::config_option("troupe", std::string(name), std::string(meaning), table_of_type<caf_type_of<Field>>()));
  });
}

/// CAF would ignore a missing file and a value of the wrong type, and cannot parse one that was saved on Windows.
caf::actor_system_config& configure(caf::actor_system_config& config, int argc, char** argv) {
  constexpr std::string_view flag = "--config-file";
  add_options(config);
  std::vector<std::string> arguments;
  auto file = std::filesystem::exists(config.config_file_path) ? config.config_file_path : std::string();
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    if (argument.starts_with(std::string(flag) + "="))
      file = argument.substr(flag.size() + 1);
    else if (argument == flag && i + 1 < argc)
      file = argv[++i];
    else
      arguments.push_back(argument);
  }
  std::istringstream text(file.empty() ? file : plain_syntax(text_in(file)) + "\n\n");
  if (const auto error = ini_syntax_error(text.str())) throw std::invalid_argument(file + ":" + *error);
  std::istringstream copy(text.str());
  if (const auto unchecked = caf::actor_system_config::parse_config(copy)) read_section(*unchecked);
  if (const auto error = config.parse(std::move(arguments), text))
    throw std::invalid_argument("cannot parse the arguments" + (file.empty() ? file : " or " + file) + ": " +
                                caf::actor_system_config::render(error) + "; --long-help lists the options");
  if (config.cli_helptext_printed) std::exit(0);
  return config;
}

std::optional<tls_files> tls_of(const caf::actor_system_config& config) {
  const auto given = read_section(content(config), "tls");
  const auto& files = given.files;
  if (!given.tls && files.authorities.empty() && files.certificate.empty() && files.key.empty()) return std::nullopt;
  return files;
}

options options_of(const caf::actor_system_config& config) {
  auto given = read_section(content(config));
  if (given.nodes.empty())
    throw std::invalid_argument(
        "troupe.nodes is not set: give the nodes' actor ports, as in --troupe.nodes=a:3181,b:3181");
  given.out.nodes = {given.nodes};
  given.out.tls = tls_of(config);
  add_login(given);
  given.out.default_acl = acl_named(given.default_acl);
  return given.out;
}

}  // namespace troupe::client
