#include <algorithm>
#include <sstream>

#include "actors/config/zoo_cfg_parts.hpp"

namespace troupe {
namespace {

class access_translator {
 public:
  explicit access_translator(const zoo_cfg_lookup& find) : find_(find) {}

  zoo_cfg_part run() {
    take_flag("enforceQuota", "enforce-quota");
    take_text("DigestAuthenticationProvider.superDigest", "super-digest");
    take_text("superUser", "sasl-super-user");
    take_text("X509AuthenticationProvider.superUser", "x509-super-user");
    if (is_true("audit.enable")) set("audit", caf::config_value{std::string("log")}, "audit.enable");
    take_flag("readonlymode.enabled", "read-only-mode");
    take_flag("localSessionsEnabled", "local-sessions");
    // ZooKeeper refuses ephemeral znodes of local sessions unless it is told to upgrade them.
    const bool upgrades = is_true("localSessionsUpgradingEnabled");
    if (is_true("localSessionsEnabled"))
      set("upgrade-local-sessions", caf::config_value{upgrades}, "localSessionsEnabled");
    read_schemes();
    return std::move(result_);
  }

 private:
  void set(const char* ours, caf::config_value value, const char* theirs) {
    result_.settings.push_back({ours, std::move(value), theirs});
  }

  bool is_true(const char* key) const {
    const auto* value = find_(key);
    return value != nullptr && *value == "true";
  }

  void take_flag(const char* theirs, const char* ours) {
    if (find_(theirs) != nullptr) set(ours, caf::config_value{is_true(theirs)}, theirs);
  }

  void take_text(const char* theirs, const char* ours) {
    const auto* value = find_(theirs);
    if (value != nullptr && !value->empty()) set(ours, caf::config_value{*value}, theirs);
  }

  void read_schemes() {
    const auto* schemes = find_("enforce.auth.schemes");
    if (is_true("enforce.auth.enabled")) {
      if (schemes == nullptr) {
        result_.wrong.push_back({"enforce.auth.enabled", "enforce.auth.schemes is missing: name digest, sasl or x509"});
        return;
      }
      set("enforce-auth-schemes", list_of(*schemes), "enforce.auth.schemes");
    } else if (is_true("sessionRequireClientSASLAuth")) {
      set("enforce-auth-schemes", list_of("sasl"), "sessionRequireClientSASLAuth");
    }
  }

  static caf::config_value list_of(const std::string& words) {
    caf::config_value::list result;
    std::istringstream text(words);
    for (std::string word; std::getline(text, word, ',');) {
      word.erase(std::remove(word.begin(), word.end(), ' '), word.end());
      if (!word.empty()) result.emplace_back(word);
    }
    return caf::config_value{std::move(result)};
  }

  const zoo_cfg_lookup& find_;
  zoo_cfg_part result_;
};

}  // namespace

zoo_cfg_part translate_access(const zoo_cfg_lookup& find) { return access_translator(find).run(); }

}  // namespace troupe
