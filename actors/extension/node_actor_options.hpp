#pragma once
/// The options of a custom actor that the node itself interprets: leader-only, ask-by-create, client-identity, client-password-file
/// and those of actor_callers.hpp.

#include <filesystem>
#include <optional>

#include "actors/extension/actor_callers.hpp"
#include "actors/extension/named_actor_config.hpp"
#include "client/core/options.hpp"

namespace troupe {

struct node_actor_options {
  bool leader_only = false;
  std::optional<client::options> client;
  std::string x509_subject{};  ///< of a `client-identity` of the scheme x509; otherwise empty
  bool ask_by_create = false;
  actor_callers callers{};
};

/// As the actor gets them.
std::map<std::string, std::string> option_texts(const named_actor_config&);
bool is_leader_only(const named_actor_config&);
bool has_client(const named_actor_config&);

/// Reads the password file, whose path is relative to `directory`. Throws std::runtime_error, which names the actor and the option.
node_actor_options read_node_actor_options(const std::filesystem::path& directory, const named_actor_config&);

}  // namespace troupe
