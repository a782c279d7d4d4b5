#include "persistence/backup/repository/sealing.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace troupe::backup;

namespace {

const std::string digits(64, 'a');

std::string sealed(const std::string& plain, const secret& with) {
  std::string out;
  sealer to(with, [&](std::string_view bytes) { out += bytes; });
  // In pieces that do not fit those of the file.
  for (std::size_t at = 0; at < plain.size(); at += 10'001) to.write(std::string_view(plain).substr(at, 10'001));
  to.finish();
  return out;
}

std::string opened(std::string file, std::optional<secret> with) {
  std::size_t at = 0;
  opener from(std::move(with), [&] {
    const auto piece = std::string_view(file).substr(at, 7'001);
    at += piece.size();
    return piece;
  });
  std::string out;
  for (auto piece = from.next(); !piece.empty(); piece = from.next()) out += piece;
  return out;
}

}  // namespace

TEST_CASE("what is encrypted comes back, whatever its size") {
  for (const std::size_t size : {0, 1, 65535, 65536, 65537, 131072, 300'000}) {
    CAPTURE(size);
    std::string plain(size, '\0');
    for (std::size_t i = 0; i < size; ++i) plain[i] = static_cast<char>(i * 31 >> 3);
    const auto file = sealed(plain, secret(digits));
    CHECK(opened(file, secret(digits)) == plain);
    // So long a piece that random bytes never hold it by chance.
    const auto telltale = plain.substr(0, 32);
    if (telltale.size() == 32) CHECK(file.find(telltale) == std::string::npos);
  }
}

TEST_CASE("a file that was changed, cut off or encrypted with another key is refused") {
  const std::string plain(200'000, 'x');
  const auto file = sealed(plain, secret(digits));
  const std::size_t piece = 65536 + 16, head = 16 + 32;
  auto changed = file;
  changed[head + piece + 5] ^= 1;
  CHECK_THROWS_WITH(opened(changed, secret(digits)), "the file is truncated or corrupted");
  CHECK_THROWS_WITH(opened(file.substr(0, head + 2 * piece), secret(digits)), "the file is truncated or corrupted");
  CHECK_THROWS_WITH(opened(file.substr(0, 20), secret(digits)), "the file is truncated");
  CHECK_THROWS_AS(opened(file, secret(std::string(64, 'b'))), missing_key);
  auto changed_id = file;
  changed_id[16 + 24] ^= 1;
  CHECK_THROWS_WITH(opened(changed_id, secret(digits)), "the file was encrypted with another key, or is corrupted");
  CHECK_THROWS_WITH(opened(file, {}), "the file is encrypted; name its key: --key-file=FILE");
  CHECK_THROWS_WITH(opened(plain, secret(digits)),
                    "the file is not encrypted; if you trust it, read it without a key, or with --allow-unencrypted");
  CHECK(opened(plain, {}) == plain);
}

TEST_CASE("a key file is taken as people save it") {
  const auto id = secret(digits).id();
  CHECK(secret("\xef\xbb\xbf" + std::string(64, 'A') + "\r\n").id() == id);
  CHECK(secret(std::string(32, '\xaa')).id() == id);
  CHECK(secret(std::string(64, 'b')).id() != id);
  CHECK_THROWS(secret("password"));
  CHECK_THROWS(secret(""));
  std::string most;
  for (std::size_t i = 0; i < max_keys; ++i) most += digits + "\n";
  CHECK(secret(most).ids().size() == max_keys);
  CHECK_THROWS(secret(most + digits));
}
