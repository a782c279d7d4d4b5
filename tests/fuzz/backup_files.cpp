/// Base backups and archived logs. A file is refused with an exception, or gives a consistent tree. A change of an encrypted file
/// never goes unnoticed.
///
/// The input: one byte of modes, the place and value of a change, and the file's content. The fuzzer compresses and encrypts that
/// content, so the checksums and tags are right.

#include <zstd.h>
#include <utility>

#include "persistence/backup/ownership/lineage.hpp"
#include "persistence/backup/repository/container.hpp"
#include "persistence/backup/repository/restored_tree.hpp"
#include "persistence/backup/repository/sealing.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/fuzz/tables.hpp"
#include "tests/fuzz/without_stacks.hpp"

namespace {

using namespace troupe;

std::string compressed(std::string_view content) {
  std::string file(ZSTD_compressBound(content.size()), '\0');
  file.resize(ZSTD_compress(file.data(), file.size(), content.data(), content.size(), 1));
  return file;
}

std::string encrypted(std::string_view plain, const backup::secret& key) {
  std::string file;
  backup::sealer sealed(key, [&](std::string_view piece) { file += piece; });
  sealed.write(plain);
  sealed.finish();
  return file;
}

backup::restored_tree restore_parts(backup::container_reader& parts) {
  persistence::tree_loader rows;
  zxid_t checkpoint = 0;
  auto next = parts.next();
  for (; next && next->first == backup::part::rows; next = parts.next()) {
    persistence::for_each_entry(shared_bytes::copy_of(next->second),
                                [&](const persistence::stored_entry& row) { rows.add(row); });
    checkpoint = make_zxid(1, 1);
  }
  backup::restored_tree into(std::move(rows), checkpoint);
  for (; next; next = parts.next())
    backup::for_each_record(next->second, [&](const log_record& record) { into.apply(record); });
  backup::parse_label(parts.label());
  return into;
}

void fuzz_one(std::string_view bytes) {
  fuzz::without_stacks quiet;
  fuzz::input in(bytes);
  const auto modes = in.u8();
  const auto changed_at = in.u16();
  const auto change = in.u8();
  auto file = compressed(in.rest());
  std::optional<backup::secret> key;
  if ((modes & 1) != 0) file = encrypted(file, key.emplace(std::string(32, 'k')));
  const auto intact = file;
  if ((modes & 2) != 0) file[changed_at % file.size()] ^= static_cast<char>(change);
  if ((modes & 4) != 0) file.resize(changed_at % file.size());

  fuzz::input pieces(file);
  std::optional<backup::restored_tree> restored;
  try {
    backup::opener plain(key, [&] { return pieces.bytes((modes & 8) != 0 ? 7 : file.size()); });
    backup::container_reader parts([&] { return plain.next(); });
    restored.emplace(restore_parts(parts));
  } catch (const std::runtime_error&) {
    return;
  }
  FUZZ_CHECK(!key || file == intact);
  fuzz::check_tree(restored->tree());
}

}  // namespace

TROUPE_FUZZER(backup_files);
