#include "persistence/checkpoint/checkpoint_queue.hpp"

#include <cstring>
#include <utility>

#include "persistence/store/state_chunk.hpp"

namespace troupe::persistence {

namespace {

/// Precedes the stored form of each entry in the file. The checksum of that form covers these fields.
struct entry_header {
  std::uint64_t key;
  std::uint32_t table;
  std::uint32_t stored_bytes;
};

constexpr std::size_t write_buffer_bytes = std::size_t{256} << 10;

}  // namespace

void checkpoint_queue::push(tree::state_delta delta) {
  std::size_t bytes = 0;
  for (const auto& entry : delta.entries) bytes += sizeof entry + entry.value.size();
  if (memory_bytes_ + bytes > max_memory_bytes_) {
    queue_.push_back({.delta = {delta.zxid, {}}, .file_bytes = write_entries(delta)});
    return;
  }
  memory_bytes_ += bytes;
  queue_.push_back({.delta = std::move(delta), .memory_bytes = bytes});
}

tree::state_delta checkpoint_queue::pop() {
  auto oldest = std::move(queue_.front());
  queue_.pop_front();
  memory_bytes_ -= oldest.memory_bytes;
  if (oldest.file_bytes != 0) read_entries(oldest);
  if (empty()) clear();
  return std::move(oldest.delta);
}

void checkpoint_queue::clear() {
  queue_.clear();
  memory_bytes_ = 0;
  file_.reset();
  read_offset_ = 0;
}

std::size_t checkpoint_queue::write_entries(const tree::state_delta& delta) {
  if (!file_) {
    file_ = system_medium().open(path_, medium::mode::truncate);
    system_medium().move(path_, {});
  }
  const auto begin = file_->size();
  std::string buffer;
  for (const auto& entry : delta.entries) {
    const entry_header header{entry.key, static_cast<std::uint32_t>(entry.where),
                              static_cast<std::uint32_t>(sealed_header_bytes + entry.value.size())};
    const auto offset = buffer.size();
    buffer.resize(offset + sizeof header + header.stored_bytes);
    std::memcpy(buffer.data() + offset, &header, sizeof header);
    seal(entry.where, entry.key, entry.value, buffer.data() + offset + sizeof header);
    if (buffer.size() < write_buffer_bytes && &entry != &delta.entries.back()) continue;
    file_->write_at(buffer, file_->size());
    buffer.clear();
  }
  return file_->size() - begin;
}

void checkpoint_queue::read_entries(queued& into) {
  const auto corrupt = [&] {
    return storage_error(path_.string() + ": the queued checkpoint " + zxid_text(into.delta.zxid) +
                         " is corrupt; check the disk for errors, then start the node again");
  };
  const auto bytes = file_->read_at(into.file_bytes, read_offset_);
  if (bytes.size() != into.file_bytes) throw corrupt();
  read_offset_ += bytes.size();
  for (std::string_view rest = bytes; !rest.empty();) {
    entry_header header{};
    if (rest.size() < sizeof header) throw corrupt();
    std::memcpy(&header, rest.data(), sizeof header);
    const auto table = static_cast<tree::table>(header.table);
    const auto stored = rest.substr(sizeof header, header.stored_bytes);
    const auto value = unseal(table, header.key, stored);
    if (!value) throw corrupt();
    into.delta.entries.push_back({table, header.key, std::string(*value)});
    rest.remove_prefix(sizeof header + stored.size());
  }
}

}  // namespace troupe::persistence
