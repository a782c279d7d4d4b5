#pragma once
/// One translation in progress: ZooKeeper's properties as it would see them, and the settings of a node made from them.

#include <caf/config_value.hpp>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/config/configuration_source.hpp"
#include "server/config/jaas.hpp"

namespace troupe::zoo {

struct property {
  std::string key;  ///< as in the table of keys
  std::string value;
  std::string place;  ///< "FILE:LINE: KEY", or "-DNAME"
};

class translation {
 public:
  /// `definitions`: the "name=value" of -D flags. `overrides`: the KEY=VALUE of --set.
  translation(std::filesystem::path zoo_cfg, const std::vector<std::string>& definitions,
              std::vector<std::string> overrides);

  void read_file(const std::filesystem::path&);

  // ---- ZooKeeper's side. Asking for a key marks it as translated, and the table must list it as honoured.

  const property* find(const std::string& key);
  std::vector<const property*> find_all(const std::string& prefix);
  std::string text(const std::string& key, const std::string& fallback = "");
  /// The value of a key that is not honoured, for messages. Empty if the key is missing.
  std::string peek(const std::string& key) const;
  /// Nothing if the key is missing, or is not a number, which is an error.
  std::optional<std::int64_t> number(const std::string& key);
  bool is_true(const std::string& key, bool fallback = false);
  const system_properties& flags() const { return flags_; }
  /// ZooKeeper resolves a relative path from the working directory. A file that is only found beside zoo.cfg is used too.
  std::filesystem::path locate(const std::string& path) const;
  const std::filesystem::path& file() const { return file_; }
  std::filesystem::path directory() const { return std::filesystem::absolute(file_).parent_path(); }

  // ---- Troupe's side. An error in the setting will be reported at the place of the key `from`.

  void set_value(const std::string& key, caf::config_value, const std::string& from);
  void set_text(const std::string& key, const std::string&, const std::string& from);
  void set_number(const std::string& key, std::int64_t, const std::string& from);
  void set_flag(const std::string& key, bool, const std::string& from);
  void set_ms(const std::string& key, std::int64_t, const std::string& from);
  void set_list(const std::string& key, const std::vector<std::string>&, const std::string& from);
  // These do nothing if ZooKeeper's key is missing or empty.
  void copy_text(const std::string& from, const std::string& key);
  void copy_path(const std::string& from, const std::string& key);
  void copy_flag(const std::string& from, const std::string& key);
  bool is_overridden(const std::string& key) const;
  std::optional<std::int64_t> overridden_number(const std::string& key) const;

  void refuse(const property&, const std::string& why);
  void ignore(const property&, const std::string& why);
  /// Applies the table's verdict to each key that nobody has asked for.
  void judge_remaining_keys();

  caf::config_value::dictionary settings;
  key_lines places;
  std::vector<std::string> errors;
  std::vector<std::string> remarks;
  std::vector<property> misprefixed;         ///< ignored for a surplus or missing prefix; each key has "zookeeper."
  std::vector<std::string> unsafe_settings;  ///< config_origin
  std::vector<std::filesystem::path> directories;  ///< zoo_cfg_result

 private:
  void add_flag(const std::string& name, const std::string& value);
  void add_line(const property&, const std::string& line);
  bool guards_closed_port(const std::string& key) const;

  std::filesystem::path file_;
  std::vector<std::string> overrides_;
  system_properties flags_;
  std::map<std::string, property> properties_;
  std::set<std::string> translated_;
};

/// Decimal, or hexadecimal after "0x".
std::optional<std::int64_t> parse_number(const std::string&);

// ---- the topics

struct ensemble_facts {
  bool is_standalone = true;
  std::optional<std::string> client_host;  ///< from this node's server line
  std::uint16_t client_port = 0;           ///< likewise
  const property* server_line = nullptr;
  std::optional<std::string> secure_client_host;
  std::uint16_t secure_client_port = 0;
};

ensemble_facts translate_ensemble(translation&);
void translate_ports(translation&, const ensemble_facts&);
void translate_access(translation&, const ensemble_facts&);

}  // namespace troupe::zoo
