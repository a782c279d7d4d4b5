/// Authentication of clients and peers, superusers and ACLs.

#include <algorithm>
#include <array>
#include <stdexcept>

#include "base/text.hpp"
#include "server/config/credentials.hpp"
#include "server/config/zoo_cfg_translation.hpp"

namespace troupe::zoo {
namespace {

const std::string jaas_flag = "java.security.auth.login.config";

/// The JAAS file that the flag names. It remembers the properties that its sections refer to.
class login_configuration {
 public:
  explicit login_configuration(translation& to) : to_(to) {
    auto name = to.text(jaas_flag);
    if (name.starts_with('=')) name.erase(0, 1);  // Java's way to say "only this file"
    if (name.starts_with("file:")) name.erase(0, name.find(':') + 1);
    if (!name.empty()) file_ = to.locate(name);
  }

  std::string file() const { return file_.string(); }

  /// Empty if there is no file or no such section. Throws std::runtime_error.
  jaas_section section(const std::string& name) {
    if (file_.empty()) return {};
    auto found = read_jaas(file_, name, to_.flags());
    for (const auto& [key, value] : found.used_properties) definitions_.push_back(key + "=" + value);
    if (!definitions_.empty()) to_.set_list("jaas-properties", definitions_, jaas_flag);
    return found;
  }

 private:
  translation& to_;
  std::filesystem::path file_;
  std::vector<std::string> definitions_;
};

/// Reports a key that relies on SASL if the node has neither users nor a keytab.
void report_missing_logins(translation& to, const property& needs_sasl) {
  if (to.settings.count("sasl-users") != 0 || to.is_overridden("sasl-users") || to.is_overridden("kerberos-keytab"))
    return;
  const auto file = to.text(jaas_flag);
  const auto section = to.text("sasl.serverconfig", "Server");
  const auto reason = file.empty() ? "no JAAS file is named; add -D" + jaas_flag + "=FILE or --set=sasl-users=FILE"
                                   : file + " has no section " + section + "; add it, or set sasl.serverconfig";
  to.remarks.push_back(needs_sasl.place + ": no client can log in by SASL, because " + reason);
}

void check_providers(translation& to) {
  constexpr std::array built_in{".DigestAuthenticationProvider", ".IPAuthenticationProvider",
                                ".X509AuthenticationProvider", ".SASLAuthenticationProvider",
                                ".EnsembleAuthenticationProvider"};
  auto providers = to.find_all("authProvider.");
  if (const auto* unnumbered = to.find("authProvider")) providers.push_back(unnumbered);
  for (const auto* provider : providers) {
    const auto& name = provider->value;
    if (std::none_of(built_in.begin(), built_in.end(), [&](const char* known) { return name.ends_with(known); }))
      to.refuse(*provider,
                "Troupe cannot load Java classes, and knows the schemes digest, sasl, x509, ip, ensemble and "
                "world only: remove it");
    if (name.ends_with(".SASLAuthenticationProvider")) report_missing_logins(to, *provider);
  }
}

void translate_client_sasl(translation& to, login_configuration& jaas) {
  const bool has_section = !jaas.section(to.text("sasl.serverconfig", "Server")).empty();
  if (has_section) to.set_text("sasl-users", jaas.file(), jaas_flag);
  to.copy_text("sasl.serverconfig", "sasl-section");
  check_providers(to);
}

void translate_peer_sasl(translation& to, login_configuration& jaas, const ensemble_facts& self) {
  const bool is_enabled = to.is_true("quorum.auth.enableSasl");
  const bool is_required = to.is_true("quorum.auth.serverRequireSasl");
  const auto name = to.text("quorum.auth.server.saslLoginContext", "QuorumServer");
  if (is_required && !is_enabled)
    return to.refuse(*to.find("quorum.auth.serverRequireSasl"), "needs quorum.auth.enableSasl=true");
  if (!is_enabled || self.is_standalone) return;
  const auto& asked_by = *to.find("quorum.auth.enableSasl");
  to.set_flag("peer-secret-required", is_required, "quorum.auth.serverRequireSasl");
  if (to.is_overridden("peer-secret")) return;
  const std::string remedy =
      "give all nodes the same secret (`umask 077; openssl rand -hex 32 > FILE`) with --set=peer-secret=FILE";
  const auto section = jaas.section(name);
  if (section.empty())
    return to.refuse(
        asked_by, "needs a JAAS file with a section " + name + ": name it with -D" + jaas_flag + "=FILE, or " + remedy);
  if (section.uses_kerberos && is_host_principal(section.option("principal")))
    return to.refuse(asked_by, "each node has its own Kerberos principal, so the nodes share no key: " + remedy);
  to.set_text("peer-secret", jaas.file(), asked_by.key);
  to.set_text("peer-secret-section", name, asked_by.key);
}

bool has_setting(const translation& to, const std::string& key) {
  return to.settings.count(key) != 0 || to.is_overridden(key);
}

/// Call it after the peers' TLS and SASL are translated.
void translate_peer_admission(translation& to, const ensemble_facts& self) {
  if (self.is_standalone) return;
  const bool has_secret = has_setting(to, "peer-secret");
  if (!has_setting(to, "peer-tls-certificate")) {
    if (!has_secret) to.set_flag("peer-secret-required", false, "");  // ZooKeeper admits every peer too.
    return;
  }
  const auto store = to.peek("ssl.quorum.server.trustStore.location");
  if (store.empty() || store == to.peek("ssl.quorum.trustStore.location")) return;
  const bool accepts_no_secret = to.is_true("quorum.auth.enableSasl") && !to.is_true("quorum.auth.serverRequireSasl");
  if (to.is_true("ssl.quorum.hostnameVerification", true) || (has_secret && !accepts_no_secret)) return;
  to.unsafe_settings.push_back(
      to.find("ssl.quorum.hostnameVerification")->place +
      " is false, and Troupe does not use ssl.quorum.server.trustStore, so any certificate of a "
      "CA in ssl.quorum.trustStore could act as a node: enable hostname verification, or give "
      "all nodes a secret with --set=peer-secret=FILE");
}

void translate_enforced_schemes(translation& to) {
  const bool is_enforced = to.is_true("enforce.auth.enabled");
  const auto schemes = split_list(to.text("enforce.auth.schemes"));
  if (to.is_true("sessionRequireClientSASLAuth")) {
    to.set_list("enforce-auth-schemes", {"sasl"}, "sessionRequireClientSASLAuth");
    report_missing_logins(to, *to.find("sessionRequireClientSASLAuth"));
  } else if (is_enforced && schemes.empty()) {
    to.refuse(*to.find("enforce.auth.enabled"), "enforce.auth.schemes is missing: name digest, sasl or x509");
  } else if (is_enforced) {
    to.set_list("enforce-auth-schemes", schemes, "enforce.auth.schemes");
    if (std::find(schemes.begin(), schemes.end(), "sasl") != schemes.end())
      report_missing_logins(to, *to.find("enforce.auth.schemes"));
  } else if (!schemes.empty() && to.find("enforce.auth.enabled") == nullptr) {
    to.ignore(*to.find("enforce.auth.schemes"),
              "the list is not enforced; it needs enforce.auth.enabled=true, as in ZooKeeper");
  }
}

void translate_digest_scheme(translation& to) {
  to.copy_flag("DigestAuthenticationProvider.enabled", "digest-auth");
  to.copy_text("DigestAuthenticationProvider.superDigest", "super-digest");
  const std::string algorithm_key = "DigestAuthenticationProvider.digestAlg";
  auto algorithm = lower_case(to.text(algorithm_key, "sha1"));
  if (algorithm.starts_with("sha-")) algorithm.erase(algorithm.find('-'), 1);
  to.set_text("digest-algorithm", algorithm == "sha" ? "sha1" : algorithm, algorithm_key);
}

void translate_superusers(translation& to) {
  to.copy_text("superUser", "sasl-super-user");
  to.copy_text("X509AuthenticationProvider.superUser", "x509-super-user");
  std::vector<std::string> more;
  for (const auto* user : to.find_all("superUser."))
    if (!user->value.empty()) more.push_back(user->value);
  to.set_list("sasl-super-users", more, "");
  const auto* skip = to.find("skipACL");
  if (skip == nullptr || skip->value == "no") return;
  if (skip->value == "yes")
    to.set_flag("skip-acl", true, "skipACL");
  else
    to.ignore(*skip, "only the value yes skips ACL checks, as in ZooKeeper");
}

}  // namespace

void translate_access(translation& to, const ensemble_facts& self) {
  login_configuration jaas(to);
  try {
    translate_client_sasl(to, jaas);
    translate_peer_sasl(to, jaas, self);
  } catch (const std::runtime_error& unreadable) {
    to.errors.emplace_back(unreadable.what());
  }
  to.copy_path("java.security.krb5.conf", "kerberos-config");
  to.copy_text("security.auth_to_local", "kerberos-auth-to-local");
  to.copy_flag("kerberos.removeHostFromPrincipal", "kerberos-remove-host");
  to.copy_flag("kerberos.removeRealmFromPrincipal", "kerberos-remove-realm");
  to.copy_flag("allowSaslFailedClients", "sasl-allow-failed-clients");
  to.set_list("ensemble-auth-names", split_list(to.text("ensembleAuthName")), "ensembleAuthName");
  if (to.is_true("audit.enable")) to.set_text("audit", "log", "audit.enable");
  translate_peer_admission(to, self);
  translate_enforced_schemes(to);
  translate_digest_scheme(to);
  translate_superusers(to);
}

}  // namespace troupe::zoo
