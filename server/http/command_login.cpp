#include "server/http/command_login.hpp"

#include <utility>

#include "client/zkclient/requests.hpp"

namespace troupe::http {

namespace {

std::string scheme_of(const request& asked) {
  const auto header = asked.header("authorization");
  return header.substr(0, header.find(' '));
}

identity caller_of(const request& asked) {
  const std::string prefix = "digest ";
  const auto header = asked.header("authorization");
  return {asked.address, header.starts_with(prefix) ? header.substr(prefix.size()) : asked.basic_credentials(),
          asked.certificate};
}

bool has_credentials(const request& asked, const identity& who) {
  return !who.digest.empty() || (scheme_of(asked) == "x509" && !who.certificate.empty());
}

}  // namespace

std::optional<response> refusal_of_command(const request& asked, signed_in& sessions) try {
  const auto who = caller_of(asked);
  if (!has_credentials(asked, who))
    return error_response(401, "this command needs the header Authorization, with `digest USER:PASSWORD` or `x509`");
  if (sessions.is_superuser(who)) return std::nullopt;
  return error_response(403, "this command needs a superuser: see super-digest and x509-super-user");
} catch (const wrong_credentials& e) {
  return error_response(401, e.what());
}

snapshot_admission admit_to_snapshot(const request& asked, signed_in& sessions) try {
  if (auto refusal = refusal_of_command(asked, sessions)) return {std::move(refusal)};
  snapshot_admission result;
  sessions.with(caller_of(asked), [&](own_client& client) {
    if (const auto synced = call(client, zkclient::requests::sync("/")).error; synced != zk::err::ok) {
      result.refusal = error_response(
          503, "this node cannot sync with a leader (" + zkclient::text_of(synced) + "): ask another node");
    }
    result.applied = client.session().last_zxid;
  });
  return result;
} catch (const wrong_credentials& e) {
  return {error_response(401, e.what())};
}

}  // namespace troupe::http
