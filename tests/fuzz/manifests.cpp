/// The texts of a backup repository: manifests, proofs, labels, names and key files. What is accepted must survive being written and
/// read again. A manifest without a checksum is valid, so mutations reach its fields, and the second reading has the right checksum.
/// The input is also read as the repository id, as a lease and as a retirement.

#include "persistence/backup/ownership/lineage.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/manifest.hpp"
#include "persistence/backup/repository/sealing.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/fuzz/memory_file.hpp"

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

/// A read-only repository whose lease and id have the same content.
class text_target final : public backup::target {
 public:
  explicit text_target(std::string_view text) : file_(text) {}

  const std::filesystem::path& scratch() const override { return scratch_; }
  void put(const std::filesystem::path&, const std::string&) override { FUZZ_CHECK(false); }
  backup::fetched get(const std::string&) const override { return {file_.path(), false}; }
  std::vector<std::string> list() const override { return {backup::lease_name(0), backup::repository_id_name}; }
  void remove(const std::string&) override { FUZZ_CHECK(false); }
  std::string place(const std::string& name) const override { return name; }

 private:
  fuzz::memory_file file_;
  std::filesystem::path scratch_;
};

void check_lease_and_id(std::string_view text) {
  const backup::store repository(std::make_unique<text_target>(text), std::nullopt);
  if (const auto id = backup::read_repository_id(repository)) FUZZ_CHECK(*id != 0);
  if (const auto lease = backup::parse_lease(text))
    FUZZ_CHECK(backup::parse_lease(to_json(*lease, 0)).value().expires_ms == lease->expires_ms);
  if (const auto retired = backup::parse_retirement(text))
    FUZZ_CHECK(backup::parse_retirement(to_json(*retired)).value().last == retired->last);
}

void fuzz_one(std::string_view text) {
  check_lease_and_id(text);
  check_round_trip(text, backup::parse_manifest, [](const auto& one) { return backup::to_json(one); });
  check_round_trip(text, backup::parse_label, [](const auto& one) { return backup::to_label(one, 0); });
  if (const auto last_test = backup::parse_test_record(text))
    FUZZ_CHECK(backup::parse_test_record(to_json(*last_test)).has_value());
  if (const auto piece = backup::parse_log_name(text)) FUZZ_CHECK(backup::parse_log_name(piece->name()) == piece);
  try {
    FUZZ_CHECK(backup::secret(text).keys().front().size() == 32);
  } catch (const std::runtime_error&) {
    return;
  }
}

}  // namespace

TROUPE_FUZZER(manifests);
