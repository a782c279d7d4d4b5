#include "persistence/log/journal.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/crc32c.hpp"
#include "base/stored_number.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

/// The page cache keeps a file in units (folios) as large as the writes that created it. The kernel writes a folio only once at a
/// time, so the syncs of two blocks in one folio could not overlap.
constexpr std::size_t zeros_at_once = journal::alignment;
/// A multiple of the alignment, and little enough to stay in the processor's cache.
constexpr std::size_t searched_at_once = std::size_t{256} << 10;

std::size_t aligned(std::size_t n) { return (n + journal::alignment - 1) / journal::alignment * journal::alignment; }

template <class T>
char* put(char* at, T number) {
  std::memcpy(at, &number, sizeof number);
  return at + sizeof number;
}

}  // namespace

struct journal::block {
  std::uint64_t sequence = 0;  ///< 0: no whole block of this journal stands here
  std::string bytes;           ///< without the zeros behind it
  std::size_t at = 0;

  std::string_view records() const { return std::string_view(bytes).substr(header_bytes); }
  /// The newest block that was known to be durable when this one was written.
  std::uint64_t durable_sequence() const {
    return sequence - 1 - (number_at<std::uint64_t>(bytes, 16) >> sequence_bits);
  }
};

journal journal::create(std::filesystem::path name, std::size_t size_bytes, medium& on) {
  auto size = file_bytes(size_bytes);
  {
    auto file = on.open(name, medium::mode::truncate);
    std::string zeros(std::min(zeros_at_once, size), '\0');
    for (std::size_t at = 0; at < size; at += zeros_at_once)
      file->write_at(std::string_view(zeros).substr(0, std::min(zeros_at_once, size - at)), at);
    file->sync();
  }
  on.sync_directory(name.parent_path());
  return journal(std::move(name), {on.fresh_id(), 0, size}, on);
}

journal::journal(std::filesystem::path name, const journal_mark& m, medium& on)
    : name_(std::move(name)),
      file_(on.open(name_, medium::mode::write)),
      id_(m.id),
      sequence_(m.covered),
      size_(m.size_bytes),
      start_(std::min(m.start_page * alignment, size_)),
      position_(start_) {
  if (!file_)
    throw data_damage(name_.string() +
                      ": missing; without this file the transaction log cannot be verified as complete");
  if (auto found = file_->size(); found != size_)
    throw data_damage(name_.string() + ": has " + std::to_string(found) + " bytes instead of " + std::to_string(size_));
}

std::uint64_t journal::sequence_in(std::string_view header) const {
  if (header.size() < header_bytes || number_at<std::uint64_t>(header, 8) != id_) return 0;
  return number_at<std::uint64_t>(header, 16) & sequence_mask;
}

journal::block journal::read_block(std::size_t at) const {
  const auto header = file_->read_at(header_bytes, at);
  if (sequence_in(header) == 0) return {};
  const auto size = header_bytes + number_at<std::uint32_t>(header, 4);
  if (at + size > size_) return {};
  auto bytes = file_->read_at(size, at);
  if (bytes.size() != size || !bytes.starts_with(header)) return {};  // a running node may write there meanwhile
  if (number_at<std::uint32_t>(bytes, 0) != crc32c(std::string_view(bytes).substr(4))) return {};
  return {sequence_in(header), std::move(bytes), at};
}

std::optional<journal::block> journal::find_block(std::uint64_t sequence, std::size_t at) const {
  auto found = read_block(at);
  if (found.sequence != sequence && start_ != 0) found = read_block(0);
  if (found.bytes.empty() || found.sequence != sequence) return std::nullopt;
  return found;
}

void journal::take_records(std::string_view from, log_records& to) const {
  while (!from.empty()) {
    auto length = from.size() < record_header_bytes ? UINT32_MAX : number_at<std::uint32_t>(from, 8);
    if (length > from.size() - std::min(from.size(), record_header_bytes))
      throw data_damage(place() + ": the block is corrupt: a record extends past its end");
    to.push_back({number_at<zxid_t>(from, 0), shared_bytes::copy_of(from.substr(record_header_bytes, length))});
    from.remove_prefix(record_header_bytes + length);
  }
}

std::string journal::place() const { return name_.string() + ", byte " + std::to_string(position_); }

std::optional<log_records> journal::read_upto(zxid_t last) const {
  log_records out;
  auto at = start_;
  for (auto sequence = sequence_ + 1; out.empty() || out.back().zxid < last; ++sequence) {
    const auto next = find_block(sequence, at);
    if (!next) return {};
    take_records(next->records(), out);
    at = next->at + aligned(next->bytes.size());
  }
  return out;
}

log_records journal::read_to_end() {
  log_records out;
  while (const auto next = find_block(sequence_ + 1, position_)) {
    if (next->at != position_) wrap();
    take_records(next->records(), out);
    ++sequence_;
    position_ += aligned(next->bytes.size());
  }
  return out;
}

log_records journal::recover() {
  auto out = read_to_end();
  has_dropped_blocks_ = require_intact_end();
  return out;
}

log_records journal::read_beside_writer() {
  auto out = read_to_end();
  try {
    require_intact_end();
  } catch (const data_damage&) {
    // Blocks are written in order. If a later one is new, the one that was missing is intact by now.
    if (!find_block(sequence_ + 1, position_)) throw;
  }
  return out;
}

bool journal::require_intact_end() const {
  bool found = false;
  for (auto from = start_ == 0 ? position_ : 0; from < size_; from += searched_at_once)
    if (check_later_blocks(from)) found = true;
  return found;
}

bool journal::check_later_blocks(std::size_t from) const {
  const auto missing = sequence_ + 1;
  const auto bytes = file_->read_at(std::min(searched_at_once, size_ - from), from);
  bool found = false;
  for (std::size_t at = 0; at < bytes.size(); at += alignment) {
    const auto claimed = sequence_in(std::string_view(bytes).substr(at));
    if (claimed < missing) continue;
    // A torn block counts too: a new block with the same records could supply the sectors that it lacks.
    if (claimed > missing) found = true;
    const auto later = read_block(from + at);
    if (later.sequence == missing || (later.sequence > missing && later.durable_sequence() >= missing))
      throw data_damage(place() + ": the block of sequence " + std::to_string(missing) +
                        " is corrupt: the block of sequence " + std::to_string(later.sequence) + ", at byte " +
                        std::to_string(from + at) + ", is intact, which rules out an interrupted write");
  }
  return found;
}

std::size_t journal::file_bytes(std::size_t wanted) { return std::max(aligned(wanted), alignment); }

std::size_t journal::block_bytes(std::size_t records, std::size_t payload_bytes) {
  return aligned(header_bytes + records * record_header_bytes + payload_bytes);
}

void journal::wrap() {
  position_ = 0;
  wrapped_sequence_ = sequence_ + 1;
}

void journal::release(const journal_mark& committed) {
  start_ = committed.start_page * alignment;
  if (wrapped_sequence_ <= committed.covered) wrapped_sequence_ = 0;
}

void journal::write(std::span<const log_record> records, std::size_t block_bytes) {
  if (!fits(block_bytes)) throw std::logic_error("journal: a block of " + std::to_string(block_bytes) + " bytes");
  if (unsynced_blocks_ > UINT8_MAX) throw std::logic_error("journal: too many unsynced blocks");
  if (!fits_at_position(block_bytes)) wrap();
  if (block_bytes > buffer_size_) {
    buffer_.reset(static_cast<char*>(std::aligned_alloc(alignment, block_bytes)));
    if (!buffer_) throw std::bad_alloc();
    buffer_size_ = block_bytes;
  }
  auto at = buffer_.get() + header_bytes;
  for (auto& r : records) {
    at = put(at, r.zxid);
    at = put(at, static_cast<std::uint32_t>(r.payload.size()));
    if (!r.payload.empty()) std::memcpy(at, r.payload.data(), r.payload.size());
    at += r.payload.size();
  }
  auto used = static_cast<std::size_t>(at - buffer_.get());
  std::memset(at, 0, block_bytes - used);
  const std::uint64_t sequence_and_unsynced = (sequence_ + 1) | unsynced_blocks_ << sequence_bits;
  put(put(put(buffer_.get() + 4, static_cast<std::uint32_t>(used - header_bytes)), id_), sequence_and_unsynced);
  put(buffer_.get(), crc32c({buffer_.get() + 4, used - 4}));
  file_->write_at({buffer_.get(), block_bytes}, position_);
  ++sequence_;
  ++unsynced_blocks_;
  position_ += block_bytes;
}

void journal::sync() {
  file_->sync();
  unsynced_blocks_ = 0;
}

void journal::on_synced(std::uint64_t sequence) { unsynced_blocks_ = std::min(unsynced_blocks_, sequence_ - sequence); }

}  // namespace troupe::persistence
