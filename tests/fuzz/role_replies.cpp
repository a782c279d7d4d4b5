/// Credentials files, and the replies of STS, a container agent and the instance metadata service. Each gives complete keys or a
/// storage_error. A function stands in for the network.
///
/// The input: one byte that chooses the source and the HTTP status, and the text.

#include <map>

#include "persistence/backup/s3/s3_credentials.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/fuzz/memory_file.hpp"

namespace {

using namespace troupe;

void fuzz_one(std::string_view bytes) {
  fuzz::input in(bytes);
  const auto modes = in.u8();
  const backup::http_response reply{(modes & 4) != 0 ? 400 : 200, std::string(in.rest())};
  const fuzz::memory_file file(reply.body);
  const std::string nowhere = "http://127.0.0.1:0";
  std::map<std::string, std::string> variables{{"AWS_ROLE_ARN", "role"},
                                               {"AWS_ENDPOINT_URL", nowhere},
                                               {"AWS_EC2_METADATA_SERVICE_ENDPOINT", nowhere},
                                               {"AWS_CONTAINER_CREDENTIALS_FULL_URI", nowhere}};
  backup::s3_options options;
  options.url = "s3://bucket";
  options.instance_role = modes % 4 == 1;
  if (modes % 4 == 2) variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = file.path();
  if (modes % 4 == 3) options.credentials_file = file.path();
  backup::s3_credential_source source(options, {[&](const char* name) { return variables[name]; }},
                                      [&](const backup::http_request&) { return backup::http_response(reply); });
  try {
    const auto keys = source.current(1'800'000'000'000);
    FUZZ_CHECK(!keys.access_key.empty() && !keys.secret_key.empty());
  } catch (const persistence::storage_error&) {
    return;
  }
}

}  // namespace

TROUPE_FUZZER(role_replies);
