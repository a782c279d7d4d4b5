#pragma once
/// Java's login configuration (JAAS), in which ZooKeeper's servers and clients find their SASL credentials:
///
///     Server {
///       org.apache.zookeeper.server.auth.DigestLoginModule required
///         user_ann="her password";
///     };

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "cluster/tree/digest_md5.hpp"

namespace troupe {

/// Java's system properties, by name.
using system_properties = std::map<std::string, std::string, std::less<>>;

/// The options of all login modules of one section. Of an option that is repeated, the last value applies.
struct jaas_section {
  std::map<std::string, std::string, std::less<>> options;
  bool uses_kerberos = false;
  system_properties used_properties;  ///< those that the values refer to

  std::string option(std::string_view name) const;  ///< empty if it is not set
  tree::sasl_users users() const;                   ///< from the options user_NAME
  bool empty() const { return options.empty() && !uses_kerberos; }
};

/// An empty section if the text has none of this name. `${name}` in a value stands for that property. Throws
/// std::runtime_error, which names `file`, for an undefined property, and for text that does not follow Java's grammar.
jaas_section parse_jaas(std::string_view text, const std::string& file, std::string_view section,
                        const system_properties& = {});
jaas_section read_jaas(const std::filesystem::path& file, std::string_view section, const system_properties& = {});

}  // namespace troupe
