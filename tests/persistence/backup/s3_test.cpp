#include <doctest/doctest.h>

#include "persistence/backup/s3/s3_client.hpp"
#include "persistence/backup/s3/s3_listing.hpp"

namespace troupe::backup {
namespace {

// The examples of "Signature Calculations for the Authorization Header" in Amazon's S3 API reference.
TEST_CASE("a URL escapes all but the unreserved characters, and the slashes of its key") {
  CHECK(s3_url("https://b", "/a-._~ *\xC3\xA4//c/", {{"prefix", "a/(b)"}}) ==
        "https://b//a-._~%20%2A%C3%A4//c/?prefix=a%2F%28b%29");
  CHECK(s3_url("https://b", "", {}) == "https://b/");
}

TEST_CASE("S3 signatures equal Amazon's published examples") {
  const auto signature = [](const char* method, const char* key, const s3_query& query, const http_headers& headers,
                            std::string_view body) {
    http_request request{method, s3_url("https://examplebucket.s3.amazonaws.com", key, query), headers, body};
    sign_s3_request(request, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
                    parse_s3_time("2013-05-24T00:00:00Z").value());
    const auto& header = request.headers.at("authorization");
    return header.substr(header.rfind('=') + 1);
  };
  CHECK(signature("GET", "test.txt", {}, {{"range", "bytes=0-9"}}, "") ==
        "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  const http_headers of_put{{"date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}};
  CHECK(signature("PUT", "test$file.text", {}, of_put, "Welcome to Amazon S3.") ==
        "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  CHECK(signature("GET", "", {{"lifecycle", ""}}, {}, "") ==
        "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  CHECK(signature("GET", "", {{"prefix", "J"}, {"max-keys", "2"}}, {}, "") ==
        "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST_CASE("a bucket is addressed by host at Amazon and by path elsewhere, unless s3-addressing decides") {
  const auto url = [](const char* bucket, const char* endpoint, const char* addressing) {
    return locate_s3({bucket, endpoint, {}, {}, {}, addressing}, {[](const char*) { return std::string(); }})
        .bucket_url;
  };
  CHECK(url("s3://b/p", "", "") == "https://b.s3.us-east-1.amazonaws.com");
  CHECK(url("s3://b.c", "", "") == "https://s3.us-east-1.amazonaws.com/b.c");
  CHECK(url("s3://b", "", "path") == "https://s3.us-east-1.amazonaws.com/b");
  CHECK(url("s3://b", "http://store:9000/", "") == "http://store:9000/b");
  CHECK(url("s3://b", "http://store:9000/", "virtual-host") == "http://b.store:9000");
  CHECK_THROWS_AS(url("s3://b", "http://127.0.0.1:9000", "virtual-host"), std::invalid_argument);
}

TEST_CASE("an S3 request is retried for 15 seconds, and at least four times") {
  CHECK(s3_retry_pause_ms(100, 14'999) == 1600);
  CHECK(s3_retry_pause_ms(3, 600'000));
  CHECK_FALSE(s3_retry_pause_ms(4, 15'000));
}

TEST_CASE("times of S3 may have a fraction and an offset") {
  CHECK(parse_s3_time("1970-01-01T00:00:01.234567Z") == 1234);
  CHECK(parse_s3_time("1970-01-01T02:00:01+02:00") == 1000);
  CHECK_FALSE(parse_s3_time("1970-01-01T00:00:01"));
  CHECK_FALSE(parse_s3_time(""));
}

TEST_CASE("a file whose size is not listed counts as too large to be downloaded beside others") {
  s3_listing listing("", 0);
  listing.add_page(s3_reply("<R><Contents><Key>a</Key><Size>7</Size></Contents><Contents><Key>b</Key></Contents></R>"));
  CHECK(listing.bytes_of("a") == 7);
  CHECK(listing.bytes_of("b") == UINT64_MAX);
  CHECK(listing.bytes_of("c") == UINT64_MAX);
}

TEST_CASE("a listing of versions shows the files as of a time, across pages") {
  const auto entry = [](const std::string& kind, const std::string& second) {
    return "<" + kind + "><Key>p/a</Key><VersionId>v" + second + "</VersionId><LastModified>1970-01-01T00:00:0" +
           second + "Z</LastModified></" + kind + ">";
  };
  for (const auto& [time_ms, version] : std::map<int, std::string>{{999, ""}, {1000, "v1"}, {2999, "v2"}, {3000, ""}}) {
    s3_listing listing("p/", time_ms);
    const s3_reply first(
        "<R><IsTruncated>true</IsTruncated><NextKeyMarker>p/a</NextKeyMarker><NextVersionIdMarker>v2</"
        "NextVersionIdMarker>" +
        entry("DeleteMarker", "3") + entry("Version", "2") + "</R>");
    listing.add_page(first);
    CHECK(listing.query().at("version-id-marker") == "v2");
    CHECK_THROWS(listing.add_page(first));
    listing.add_page(s3_reply("<R>" + entry("Version", "1") + "</R>"));
    const auto expected = version;
    CHECK(listing.version_of("a") == expected);
    CHECK(listing.names().empty() == expected.empty());
  }
}

TEST_CASE("only an enabled lifecycle rule for the prefix expires old versions") {
  const auto expires = [](const std::string& status, const std::string& filter) {
    return expires_old_versions(
        s3_reply("<L><Rule><Status>Enabled</Status></Rule><Rule><Status>" + status + "</Status><Filter>" + filter +
                 "</Filter><NoncurrentVersionExpiration/></Rule></L>"),
        "a/b/");
  };
  CHECK(expires("Enabled", ""));
  CHECK(expires("Enabled", "<Prefix>a/</Prefix>"));
  CHECK_FALSE(expires("Enabled", "<Prefix>c/</Prefix>"));
  CHECK_FALSE(expires("Enabled", "<Tag/>"));
  CHECK_FALSE(expires("Disabled", ""));
}

}  // namespace
}  // namespace troupe::backup
