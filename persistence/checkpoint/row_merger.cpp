#include "persistence/checkpoint/row_merger.hpp"

namespace troupe::persistence {

void row_merger::add(const stored_entry& old) {
  const auto position = row_position(old.where, old.key);
  while (next_ != nullptr && row_position(next_->where, next_->key) < position) emit_change();
  const bool is_changed = next_ != nullptr && next_->where == old.where && next_->key == old.key;
  if (is_changed)
    emit_change();
  else
    emit_(old);
}

void row_merger::finish() {
  while (next_ != nullptr) emit_change();
}

void row_merger::emit_change() {
  if (!next_->value.empty()) {
    sealed_.resize(sealed_header_bytes + next_->value.size());
    seal(next_->where, next_->key, next_->value, sealed_.data());
    emit_({next_->where, next_->key, sealed_});
  }
  next_ = changes_();
}

}  // namespace troupe::persistence
