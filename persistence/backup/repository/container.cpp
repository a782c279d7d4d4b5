#include "persistence/backup/repository/container.hpp"

#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <stdexcept>

namespace troupe::backup {

namespace {

constexpr std::string_view container_magic = "TROUPE-BACKUP 1\n";
/// More of it makes a checkpoint hardly smaller, and takes twice the time.
constexpr int compression_level = 1;
constexpr int fastest_compression_level = -50;
constexpr std::size_t part_header_bytes = 5, record_header_bytes = 12;
/// Parts are of a megabyte at most, or as long as one value with what stands around it.
constexpr std::size_t longest_part = std::size_t{256} << 20;

void check(std::size_t code, const char* doing) {
  if (ZSTD_isError(code)) throw std::runtime_error(std::string(doing) + ": " + ZSTD_getErrorName(code));
}

}  // namespace

struct container_writer::compressor {
  compressor(std::function<void(std::string_view)> o, int level)
      : out(std::move(o)), piece(ZSTD_CStreamOutSize(), '\0') {
    if (!stream) throw std::bad_alloc();
    check(ZSTD_CCtx_setParameter(stream.get(), ZSTD_c_compressionLevel, level), "zstd");
    check(ZSTD_CCtx_setParameter(stream.get(), ZSTD_c_checksumFlag, 1), "zstd");
  }
  /// zstd may be built without threads, and the process may be denied them.
  void try_threads() {
    constexpr int threads = 2;
    constexpr int job_bytes = 512 << 10;  // the least that zstd accepts; it keeps about ten jobs in memory
    ZSTD_inBuffer no_input{nullptr, 0, 0};
    ZSTD_outBuffer no_output{piece.data(), 0, 0};
    // The first compression starts the threads.
    const bool are_started = !ZSTD_isError(ZSTD_CCtx_setParameter(stream.get(), ZSTD_c_nbWorkers, threads)) &&
                             !ZSTD_isError(ZSTD_CCtx_setParameter(stream.get(), ZSTD_c_jobSize, job_bytes)) &&
                             !ZSTD_isError(ZSTD_compressStream2(stream.get(), &no_output, &no_input, ZSTD_e_continue));
    if (are_started) return;
    check(ZSTD_CCtx_reset(stream.get(), ZSTD_reset_session_only), "zstd");
    check(ZSTD_CCtx_setParameter(stream.get(), ZSTD_c_nbWorkers, 0), "zstd");
  }
  void take(std::string_view bytes, ZSTD_EndDirective directive) {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    for (bool done = false; !done;) {
      ZSTD_outBuffer to{piece.data(), piece.size(), 0};
      const auto left = ZSTD_compressStream2(stream.get(), &to, &in, directive);
      check(left, "cannot compress");
      if (to.pos != 0) out({piece.data(), to.pos});
      done = directive == ZSTD_e_continue ? in.pos == in.size : left == 0;
    }
  }

  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> stream{ZSTD_createCCtx(), &ZSTD_freeCCtx};
  std::function<void(std::string_view)> out;
  std::string piece;
};

container_writer::container_writer(std::function<void(std::string_view)> out, compression how)
    : compressor_(std::make_unique<compressor>(
          std::move(out), how == compression::fastest ? fastest_compression_level : compression_level)) {
  if (how == compression::threaded) compressor_->try_threads();
  compressor_->take(container_magic, ZSTD_e_continue);
}

container_writer::~container_writer() = default;

void container_writer::add(part what, std::string_view bytes) {
  if (bytes.size() > longest_part)
    throw std::logic_error("backup: a part of " + std::to_string(bytes.size()) + " bytes");
  char header[part_header_bytes];
  header[0] = static_cast<char>(what);
  const auto length = static_cast<std::uint32_t>(bytes.size());
  std::memcpy(header + 1, &length, sizeof length);
  compressor_->take({header, sizeof header}, ZSTD_e_continue);
  compressor_->take(bytes, ZSTD_e_continue);
}

void container_writer::flush() { compressor_->take({}, ZSTD_e_flush); }

void container_writer::finish(std::string_view label) {
  add(part::end, label);
  compressor_->take({}, ZSTD_e_end);
}

struct container_reader::decompressor {
  explicit decompressor(std::function<std::string_view()> m) : more(std::move(m)), piece(ZSTD_DStreamOutSize(), '\0') {
    if (!stream) throw std::bad_alloc();
  }
  /// So many bytes, or what is left of the file.
  std::string take(std::size_t size) {
    std::string out;
    out.reserve(std::min(size, 16 * piece.size()));  // The size may be corrupted.
    while (out.size() < size && (!ready.empty() || refill())) {
      const auto some = ready.substr(0, size - out.size());
      out.append(some);
      ready.remove_prefix(some.size());
    }
    return out;
  }
  bool refill() {
    if (in.pos == in.size) {
      const auto next = more();
      if (next.empty() && !flushing) return false;
      in = {next.data(), next.size(), 0};
    }
    ZSTD_outBuffer to{piece.data(), piece.size(), 0};
    const auto before = in.pos;
    const auto left = ZSTD_decompressStream(stream.get(), &to, &in);
    check(left, "the compressed data is corrupted");
    whole = left == 0;
    flushing = to.pos == to.size;
    ready = {piece.data(), to.pos};
    return to.pos != 0 || in.pos != before;
  }

  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> stream{ZSTD_createDCtx(), &ZSTD_freeDCtx};
  std::function<std::string_view()> more;
  ZSTD_inBuffer in{nullptr, 0, 0};
  std::string piece;
  std::string_view ready;  ///< the rest of `piece`
  bool whole = false, flushing = false, begun = false;
};

container_reader::container_reader(std::function<std::string_view()> more)
    : decompressor_(std::make_unique<decompressor>(std::move(more))) {}

container_reader::~container_reader() = default;

std::optional<std::pair<part, std::string>> container_reader::next() {
  auto& from = *decompressor_;
  if (!std::exchange(from.begun, true)) {
    const auto found = from.take(container_magic.size());
    if (found.substr(0, found.find(' ')) != container_magic.substr(0, container_magic.find(' ')))
      throw std::runtime_error("the file is not a Troupe backup");
    if (found != container_magic)
      throw std::runtime_error("the file has a newer format; use the release of Troupe that wrote it, or a later one");
  }
  const auto header = from.take(part_header_bytes);
  std::uint32_t length = 0;
  if (header.size() == part_header_bytes) std::memcpy(&length, header.data() + 1, sizeof length);
  if (header.size() != part_header_bytes || length > longest_part)
    throw std::runtime_error("the file is truncated or corrupted");
  const auto what = static_cast<part>(header[0]);
  if (what == part::end) {
    label_ = from.take(length);
    while (!from.whole && from.refill()) {
    }
    if (!from.whole) throw std::runtime_error("the file ends before its checksum");
    return {};
  }
  auto bytes = from.take(length);
  if (bytes.size() != length) throw std::runtime_error("the file is truncated");
  return std::pair(what, std::move(bytes));
}

void append_record(std::string& records, const log_record& r) {
  char header[record_header_bytes];
  const auto length = static_cast<std::uint32_t>(r.payload.size());
  std::memcpy(header, &r.zxid, sizeof r.zxid);
  std::memcpy(header + sizeof r.zxid, &length, sizeof length);
  records.append(header, sizeof header).append(r.payload.view());
}

void for_each_record(std::string_view records, const std::function<void(log_record)>& f) {
  while (!records.empty()) {
    log_record r;
    std::uint32_t length = 0;
    if (records.size() < record_header_bytes) throw std::runtime_error("a part of the log ends within a record");
    std::memcpy(&r.zxid, records.data(), sizeof r.zxid);
    std::memcpy(&length, records.data() + sizeof r.zxid, sizeof length);
    records.remove_prefix(record_header_bytes);
    if (records.size() < length) throw std::runtime_error("a part of the log ends within a record");
    r.payload = shared_bytes::copy_of(records.substr(0, length));
    records.remove_prefix(length);
    f(std::move(r));
  }
}

}  // namespace troupe::backup
