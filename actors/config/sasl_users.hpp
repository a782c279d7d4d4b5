#pragma once
/// Who may log in by SASL DIGEST-MD5: the section Server of a JAAS file, as ZooKeeper's servers take it:
///
///     Server {
///       org.apache.zookeeper.server.auth.DigestLoginModule required
///         user_ann="her password"
///         user_bob="his password";
///     };

#include <filesystem>
#include <string>
#include <string_view>

#include "cluster/tree/digest_md5.hpp"

namespace troupe {

struct sasl_users_result {
  tree::sasl_users users;
  std::string error;  ///< one line; empty: there are users
};

sasl_users_result parse_sasl_users(std::string_view text, const std::string& name);
sasl_users_result read_sasl_users(const std::filesystem::path&);

}  // namespace troupe
