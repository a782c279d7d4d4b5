#include "persistence/backup/s3/s3_credentials.hpp"

#include <doctest/doctest.h>

namespace troupe::backup {
namespace {

/// Requests are only recorded: these tests open no connection and read no real environment variable.
struct recorded_role_service {
  s3_options options{"s3://bucket", {}, "eu-west-1", {}, {}};
  std::map<std::string, std::string> variables;
  std::vector<std::string> asked;
  http_response answer{200, R"({"AccessKeyId": "role", "SecretAccessKey": "s", "Expiration": "1970-01-01T01:00:00Z"})"};

  s3_credential_source source() {
    const auto record = [this](const http_request& request) {
      asked.push_back(request.method + " " + request.url);
      return answer;
    };
    return {options, {[this](const char* name) { return variables[name]; }}, record};
  }
};

TEST_CASE_FIXTURE(recorded_role_service,
                  "the instance is asked only with s3-instance-role, and never without a token") {
  CHECK_THROWS(source().current(0));
  CHECK(asked.empty());
  options.instance_role = true;
  answer = {403};
  CHECK_THROWS(source().current(0));
  CHECK(asked == std::vector<std::string>{"PUT http://169.254.169.254/latest/api/token"});
}

TEST_CASE_FIXTURE(recorded_role_service,
                  "fixed keys come before a web identity, and that before the container's role") {
  variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/v2/id";
  CHECK(source().current(0).access_key == "role");
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/dev/null";
  variables["AWS_ROLE_ARN"] = "arn";
  answer = {400, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>"};
  CHECK_THROWS_AS(source().current(0), s3_outage);
  variables["AWS_ACCESS_KEY_ID"] = "fixed";
  variables["AWS_SECRET_ACCESS_KEY"] = "secret";
  CHECK(source().current(0).access_key == "fixed");
  CHECK(asked ==
        std::vector<std::string>{"GET http://169.254.170.2/v2/id", "POST https://sts.eu-west-1.amazonaws.com"});
}

TEST_CASE_FIXTURE(recorded_role_service, "the container's token does not leave the machine in plain text") {
  for (const auto* url : {"http://a.invalid/", "http://127.0.0.1.invalid/", "http://127.0.0.1@a.invalid/"}) {
    variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = url;
    CHECK_THROWS(source().current(0));
  }
  CHECK(asked.empty());
}

TEST_CASE_FIXTURE(recorded_role_service, "a role's keys are renewed early, and outlast an outage until they expire") {
  variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1/";
  auto keys = source();
  keys.current(0);
  keys.current(3'299'999);
  CHECK(asked.size() == 1);
  answer = {503};
  CHECK(keys.current(3'300'000).access_key == "role");
  keys.current(3'300'001);
  CHECK(asked.size() == 2);
  CHECK_THROWS_AS(keys.current(3'600'000), s3_outage);
  answer = {200, "<html/>"};
  CHECK_THROWS_AS(keys.current(3'600'000), persistence::storage_error);
  answer.body = R"({"AccessKeyId": "next", "SecretAccessKey": "s", "Expiration": "1970-01-01T02:00:00Z"})";
  CHECK(keys.current(3'600'000).access_key == "next");
}

}  // namespace
}  // namespace troupe::backup
