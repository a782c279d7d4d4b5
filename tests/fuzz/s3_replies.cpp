/// Replies of an S3 service. A listing names only files directly below the prefix and cannot repeat a page for ever. An error is one
/// printable line.

#include "persistence/backup/s3/s3_listing.hpp"
#include "persistence/store/file_io.hpp"
#include "tests/fuzz/fuzz.hpp"

namespace {

using namespace troupe;

void check_listing(const backup::s3_reply& page, std::int64_t as_of_ms) try {
  backup::s3_listing listing("p/", as_of_ms);
  listing.add_page(page);
  const auto names = listing.names();
  for (const auto& name : names) FUZZ_CHECK(!name.empty() && name.find('/') == name.npos, name);
  listing.add_page(page);
  FUZZ_CHECK(listing.query().empty());
} catch (const persistence::storage_error&) {
  return;
}

void fuzz_one(std::string_view bytes) {
  const backup::s3_reply reply(bytes);
  FUZZ_CHECK(reply.error_text(400).find_first_of("\n\r\x1b") == std::string::npos);
  backup::expires_old_versions(reply, "p/");
  check_listing(reply, 0);
  check_listing(reply, 1'800'000'000'000);
}

}  // namespace

TROUPE_FUZZER(s3_replies);
