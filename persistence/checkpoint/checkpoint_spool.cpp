#include "persistence/checkpoint/checkpoint_spool.hpp"

#include <algorithm>
#include <vector>

#include "base/crc32c.hpp"
#include "persistence/store/state_chunk.hpp"

namespace troupe::persistence {

std::optional<tree::state_changes> checkpoint_spool::fill(tree::database& db) {
  const auto changes = db.delta_size();
  changes_owed_ += 2 * (changes - std::min(changes, changes_left_));
  auto part = db.take_changes(part_bytes_);
  if (!part.partial() || file_bytes_ + part_bytes_ > max_file_bytes_) return part;
  push(part.take_rows());
  changes_left_ = db.delta_size();
  changes_owed_ -= std::min(changes_owed_, changes - changes_left_);
  return std::nullopt;
}

void checkpoint_spool::push(tree::state_delta part) {
  std::vector<stored_entry> entries;
  entries.reserve(part.entries.size());
  for (auto& entry : part.entries) {
    std::string stored(sealed_header_bytes + entry.value.size(), '\0');
    seal(entry.where, entry.key, entry.value, stored.data());
    entry.value = std::move(stored);
    entries.push_back({entry.where, entry.key, entry.value});
  }
  const auto chunk = build_chunk(entries);
  file_->write_at(chunk.view(), file_bytes_);
  parts_.push_back({part.zxid, file_bytes_, chunk.size(), crc32c(chunk.view())});
  file_bytes_ += chunk.size();
}

tree::state_delta checkpoint_spool::pop() {
  const auto oldest = parts_.front();
  parts_.pop_front();
  tree::state_delta part{oldest.zxid, {}, true};
  const auto chunk = shared_bytes::copy_of(file_->read_at(oldest.size, oldest.offset));
  // Each entry has a checksum, but a zeroed header would read as a chunk without entries.
  if (crc32c(chunk.view()) != oldest.checksum)
    throw storage_error(
        "the disk of the data directory has corrupted a temporary file; check the disk, then start the node");
  for_each_entry(chunk, [&](const stored_entry& entry) {
    part.entries.push_back({entry.where, entry.key, std::string(entry.stored.substr(sealed_header_bytes))});
  });
  return part;
}

}  // namespace troupe::persistence
