#include "persistence/checkpoint/chunk_spool.hpp"

#include <utility>

namespace troupe::persistence {

void chunk_spool::push(const zab::snap_chunk& chunk) {
  if (!file_) {
    file_ = system_medium().open(path_, medium::mode::truncate);
    system_medium().move(path_, {});
  }
  const auto offset = empty() ? 0 : chunks_.back().offset + chunks_.back().size;
  file_->write_at(chunk.chunk.view(), offset);
  chunks_.push_back({{chunk.zxid, chunk.index, chunk.last, {}}, offset, chunk.chunk.size()});
}

zab::snap_chunk chunk_spool::pop() {
  auto oldest = std::move(chunks_.front());
  chunks_.pop_front();
  oldest.header.chunk = shared_bytes::copy_of(file_->read_at(oldest.size, oldest.offset));
  if (empty()) clear();
  return std::move(oldest.header);
}

void chunk_spool::clear() {
  chunks_.clear();
  file_.reset();
}

}  // namespace troupe::persistence
