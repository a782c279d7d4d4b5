#pragma once
/// The file of a backup: parts one after another, compressed by zstd with a checksum at the end. Pure.
///
/// Uncompressed: "TROUPE-BACKUP 1\n"; then for each part u8 what, u32 length, bytes, little-endian; the last part is `end`.
///
///   rows      a StateChunk (records.capnp): rows of the checkpoint, in the order in which a learner takes them
///   records   of the log: i64 zxid, u32 length, payload, repeated
///   end       the label: in a log file, its lineage (lineage.hpp). Earlier releases write no label and skip it

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/log_record.hpp"

namespace troupe::backup {

enum class part : std::uint8_t { end = 0, rows = 1, records = 2 };

/// `threaded` is `normal` on two more threads, which take some megabytes. Without threads it is the same as `normal`.
enum class compression : std::uint8_t { normal, fastest, threaded };

class container_writer {
 public:
  /// `out` takes the file, piece by piece.
  explicit container_writer(std::function<void(std::string_view)> out, compression = compression::normal);
  ~container_writer();
  void add(part, std::string_view bytes);
  /// Compresses what was added now, instead of much of it at once later.
  void flush();
  void finish(std::string_view label = {});

 private:
  struct compressor;
  std::unique_ptr<compressor> compressor_;
};

class container_reader {
 public:
  /// `more` gives the next piece of the file, of any size; nothing at its end.
  explicit container_reader(std::function<std::string_view()> more);
  ~container_reader();
  /// The next part; nothing at the end. Throws std::runtime_error with what is wrong.
  std::optional<std::pair<part, std::string>> next();
  /// Known once `next` has reached the end.
  const std::string& label() const { return label_; }

 private:
  struct decompressor;
  std::unique_ptr<decompressor> decompressor_;
  std::string label_;
};

void append_record(std::string& records, const log_record&);
/// Throws std::runtime_error if the part is not made of whole records.
void for_each_record(std::string_view records, const std::function<void(log_record)>&);

}  // namespace troupe::backup
