/// The texts of a backup repository: manifests, proofs, labels, names and key files. What is accepted must survive being written and
/// read again. A manifest without a checksum is valid, so mutations reach its fields, and the second reading has the right checksum.

#include "persistence/backup/ownership/lineage.hpp"
#include "persistence/backup/repository/manifest.hpp"
#include "persistence/backup/repository/sealing.hpp"
#include "tests/fuzz/fuzz.hpp"

namespace {

using namespace troupe;

template <class Parse, class Print>
void check_round_trip(std::string_view text, Parse parse, Print print) {
  std::string written;
  try {
    written = print(parse(text));
  } catch (const std::runtime_error&) {
    return;
  }
  FUZZ_CHECK(print(parse(written)) == written, written);
}

void fuzz_one(std::string_view text) {
  check_round_trip(text, backup::parse_manifest, [](const auto& one) { return backup::to_json(one); });
  check_round_trip(text, backup::parse_label, [](const auto& one) { return backup::to_label(one, 0); });
  if (const auto proof = backup::parse_proof(text)) FUZZ_CHECK(backup::parse_proof(to_json(*proof)).has_value());
  if (const auto piece = backup::parse_log_name(text)) FUZZ_CHECK(backup::parse_log_name(piece->name()) == piece);
  try {
    FUZZ_CHECK(backup::secret(text).keys().front().size() == 32);
  } catch (const std::runtime_error&) {
    return;
  }
}

}  // namespace

TROUPE_FUZZER(manifests);
