#include "actors/extension/node_actor_options.hpp"

#include <spdlog/spdlog.h>

#include "base/secret_file.hpp"

namespace troupe {

namespace {

std::string option_text(const named_actor_config& actor, const std::string& key) {
  const auto found = actor.options.find(key);
  return found == actor.options.end() ? "" : found->second.text;
}

bool flag_of(const named_actor_config& actor, const std::string& key) {
  const auto text = option_text(actor, key);
  if (!text.empty() && text != "true" && text != "false")
    throw std::runtime_error(key + " must be true or false, not " + text);
  return text == "true";
}

std::string x509_subject_of(const std::string& identity) {
  constexpr std::string_view prefix = "x509:";
  return identity.starts_with(prefix) ? identity.substr(prefix.size()) : "";
}

void add_identity(const std::string& identity, const std::filesystem::path& password_file, client::options& to) {
  if (identity == "anonymous" || !x509_subject_of(identity).empty()) return;
  const bool is_digest = identity.starts_with("digest:");
  const auto user = identity.substr(identity.find(':') + 1);
  if ((!is_digest && !identity.starts_with("sasl:")) || user.empty() || user.find(':') != user.npos)
    throw std::runtime_error(R"(client-identity must be "anonymous", "digest:USER", "sasl:USER" or "x509:SUBJECT")");
  if (password_file.empty())
    throw std::runtime_error("the client-identity " + identity + " needs a client-password-file");
  const auto password = password_text(read_text_file(password_file));
  if (is_digest)
    to.auth.push_back({"digest", user + ":" + password});
  else
    to.sasl = {user, password};
}

std::optional<client::options> client_options_of(const std::filesystem::path& directory,
                                                 const named_actor_config& actor) {
  const auto identity = option_text(actor, "client-identity");
  const auto password_file = option_text(actor, "client-password-file");
  if (identity.empty()) return std::nullopt;
  client::options out;
  out.log = [name = actor.name](std::string_view line) {
    spdlog::info(fmt::format("the client of actor '{}': {}", name, line));
  };
  add_identity(identity, password_file.empty() ? "" : directory / password_file, out);
  return out;
}

}  // namespace

std::map<std::string, std::string> option_texts(const named_actor_config& actor) {
  std::map<std::string, std::string> texts;
  for (const auto& [key, value] : actor.options) texts[key] = value.text;
  return texts;
}

bool is_leader_only(const named_actor_config& actor) { return option_text(actor, "leader-only") == "true"; }

bool has_client(const named_actor_config& actor) { return !option_text(actor, "client-identity").empty(); }

node_actor_options read_node_actor_options(const std::filesystem::path& directory, const named_actor_config& actor) {
  try {
    return {flag_of(actor, "leader-only"), client_options_of(directory, actor),
            x509_subject_of(option_text(actor, "client-identity")), flag_of(actor, "ask-by-create"),
            actor_callers(option_texts(actor))};
  } catch (const std::runtime_error& e) {
    throw std::runtime_error("actors: '" + actor.name + "': " + e.what());
  }
}

}  // namespace troupe
