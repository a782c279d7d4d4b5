// Reads the bytes on the device by itself, with nothing of the log's own code but its formats: it is what the log's
// promises are checked against.
#include <algorithm>
#include <cstring>

#include "base/crc32c.hpp"
#include "persistence/log/journal.hpp"
#include "persistence/log/log_transaction.hpp"
#include "persistence/log/members_row.hpp"
#include "simulator/disk/disk_state.hpp"

namespace troupe::sim {

namespace {

using persistence::journal;

template <class T>
T number_at(std::string_view bytes, std::size_t at) {
  T out{};
  if (at + sizeof out <= bytes.size()) std::memcpy(&out, bytes.data() + at, sizeof out);
  return out;
}

/// Empty if that block is not at `position`.
std::string intact_block(const sim_file& file, std::size_t position, std::uint64_t id, std::uint64_t sequence) {
  const auto head = file.durable(journal::header_bytes, position);
  if (number_at<std::uint64_t>(head, 8) != id) return {};
  if ((number_at<std::uint64_t>(head, 16) & journal::sequence_mask) != sequence) return {};
  const auto size = journal::header_bytes + number_at<std::uint32_t>(head, 4);
  auto block = file.durable(size, position);
  if (block.size() < size ||
      number_at<std::uint32_t>(block, 0) != persistence::crc32c(std::string_view(block).substr(4)))
    return {};
  return block;
}

}  // namespace

std::optional<std::string_view> durable_image::find(zxid_t zxid) const {
  if (zxid <= state_.base || zxid > state_.last) return std::nullopt;
  auto j = std::lower_bound(journal_.begin(), journal_.end(), zxid, [](auto& r, zxid_t z) { return r.zxid < z; });
  if (j != journal_.end() && j->zxid == zxid) return j->payload.view();
  if (!home_) return std::nullopt;
  const auto key = static_cast<std::uint64_t>(zxid);
  const auto found = home_->lower_bound(key);
  if (found == home_->end()) return std::nullopt;
  const persistence::record_row row(found->first, found->second);
  if (row.first() > key) return std::nullopt;
  const auto record = row.record(key);
  return record.substr(std::min(persistence::record_header_bytes, record.size()));
}

const durable_image& disk::durable() const {
  auto& out = state_->durable;
  auto& c = state_->content;
  std::uint64_t id = 0, covered = 0;
  std::size_t start = 0;
  out.state_ = {}, out.checkpoint_ = 0, out.home_ = nullptr;
  if (auto t = c.tables.find("log"); t != c.tables.end() && t->second.exists()) {
    out.home_ = &t->second.committed(persistence::table_records);
    auto& small = t->second.committed(persistence::table_epochs);
    if (auto e = small.find(persistence::key_epochs); e != small.end()) {
      out.state_.accepted_epoch = number_at<epoch_t>(e->second, 4);
      out.state_.current_epoch = number_at<epoch_t>(e->second, 8);
      out.state_.base = number_at<zxid_t>(e->second, 16);
    }
    if (auto row = small.find(persistence::key_members); row != small.end())
      out.state_.members = persistence::decode_members(row->second).value_or(std::vector<zab::kept_members>{});
    if (auto m = small.find(persistence::key_journal); m != small.end()) {
      start = number_at<std::uint32_t>(m->second, 4) * journal::alignment;
      id = number_at<std::uint64_t>(m->second, 8);
      covered = number_at<std::uint64_t>(m->second, 16);
    }
    out.state_.last = out.state_.base;
    if (!out.home_->empty())
      out.state_.last = std::max(out.state_.base, static_cast<zxid_t>(out.home_->rbegin()->first));
  }
  if (auto t = c.tables.find("state"); t != c.tables.end() && t->second.exists()) {
    auto& checkpoint = t->second.committed(t->second.count() - 1);
    if (auto e = checkpoint.find(0); e != checkpoint.end()) out.checkpoint_ = number_at<zxid_t>(e->second, 8);
  }
  if (out.id_ != id || out.covered_ != covered) {
    out.id_ = id, out.covered_ = out.sequence_ = covered, out.position_ = start;
    out.journal_.clear();
  }
  if (auto f = c.files.find("log/journal"); id != 0 && f != c.files.end() && f->second.content.durable_name()) {
    auto& file = f->second.content;
    for (;;) {
      auto block = intact_block(file, out.position_, id, out.sequence_ + 1);
      if (block.empty()) {
        block = intact_block(file, 0, id, out.sequence_ + 1);
        if (block.empty()) break;
        out.position_ = 0;
      }
      // Earlier calls have read the blocks before this one. If it has overwritten the oldest, a start finds none of them.
      if (out.sequence_ > covered && out.position_ <= start && start < out.position_ + block.size()) {
        out.id_ = 0;
        out.journal_.clear();
        break;
      }
      for (auto at = journal::header_bytes; at < block.size();) {
        auto size = number_at<std::uint32_t>(block, at + 8);
        auto payload = std::string_view(block).substr(at + journal::record_header_bytes, size);
        out.journal_.push_back({number_at<zxid_t>(block, at), shared_bytes::copy_of(payload)});
        at += journal::record_header_bytes + size;
      }
      ++out.sequence_;
      out.position_ += (block.size() + journal::alignment - 1) / journal::alignment * journal::alignment;
    }
  }
  if (!out.journal_.empty()) out.state_.last = out.journal_.back().zxid;
  return out;
}

}  // namespace troupe::sim
