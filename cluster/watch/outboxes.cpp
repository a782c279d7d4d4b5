#include "cluster/watch/outboxes.hpp"

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/watch/ping_reply.hpp"
#include "schema/jute.hpp"

namespace troupe::watch {

void outboxes::divert(delivery_batch& out, std::size_t first, bool in_burst) {
  const std::vector<delivery_batch::item> items(out.items.begin() + static_cast<std::ptrdiff_t>(first),
                                                out.items.end());
  out.items.resize(first);
  std::unordered_map<conn_id, std::shared_ptr<block>> blocks;
  span frame;  // the copy of the last frame; the recipients of one event follow each other
  std::size_t frame_at = 0;
  for (const auto& item : items) {
    auto found = outboxes_.find(item.conn);
    if (found == outboxes_.end() && in_burst && item.size > 0 && !item.is_reply) {
      found = outboxes_.try_emplace(item.conn).first;
      ready_.push_back(item.conn);
    }
    if (found == outboxes_.end() || item.held) {
      out.items.push_back(item);
      continue;
    }
    auto& box = found->second;
    if (item.close) {
      // A last reply must not overtake anything. Without one, the client resumes elsewhere after what it has got.
      if (item.size > 0 && !box.spans.empty())
        send_frames(item.conn, box, std::numeric_limits<std::size_t>::max(), out);
      drop(item.conn);
      out.items.push_back(item);
      continue;
    }
    if (item.size == 0) continue;
    if (item.is_reply && is_ping_reply(out.bytes, item)) {
      overtake_held_replies(item, out);
      continue;
    }
    if (item.is_reply && !item.was_held) out.items.push_back({.conn = item.conn, .held = true});
    if (!frame.in || frame_at != item.at) {
      std::shared_ptr<block> single;
      auto& into = item.is_reply || item.body != 0 ? single : blocks[item.conn];
      if (!into) into = std::make_shared<block>(item.is_reply ? reply_bytes_ : memory_bytes_);
      frame = {into, into->bytes.size(), item.size, item.is_reply};
      frame_at = item.at;
      into->bytes.append(out.bytes, item.at, item.size);
      into->body = body_in(out.bodies, item.body);
      into->memory_bytes += item.size + (into->body ? into->body->size() : 0);
    }
    append(box, frame);
  }
}

void outboxes::enforce_limit(delivery_batch& out) {
  while (memory_bytes_ > limits_.outbox_bytes && !outboxes_.empty()) close_largest(out);
}

void outboxes::append(outbox& box, const span& frame) {
  box.bytes += frame.size + (frame.in->body ? frame.in->body->size() : 0);
  if (!box.spans.empty() && !frame.is_reply) {
    auto& last = box.spans.back();
    if (!last.is_reply && last.in == frame.in && last.at + last.size == frame.at) {
      last.size += frame.size;
      return;
    }
  }
  box.spans.push_back(frame);
  memory_bytes_ += sizeof(span);
}

/// The connection that lags most keeps the most frames alive.
void outboxes::close_largest(delivery_batch& out) {
  count_work(outboxes_.size() / 4);
  const auto is_smaller = [](const auto& a, const auto& b) {
    return std::pair(a.second.bytes, a.first) < std::pair(b.second.bytes, b.first);
  };
  const auto conn = std::max_element(outboxes_.begin(), outboxes_.end(), is_smaller)->first;
  out.items.push_back({.conn = conn, .close = true, .exceeded = delivery_batch::limit::unread_events});
  drop(conn);
}

void outboxes::send(const work_budget& budget, delivery_batch& out) {
  while (!ready_.empty() && !budget.is_spent()) {
    const auto found = outboxes_.find(ready_.front());
    ready_.pop_front();
    if (found == outboxes_.end() || found->second.spans.empty()) continue;  // closed meanwhile
    send_frames(found->first, found->second, limits_.outbox_pace_bytes, out);
    out.items.back().paced = true;
    found->second.awaits_drain = true;
  }
}

void outboxes::send_frames(conn_id conn, outbox& box, std::size_t bytes, delivery_batch& out) {
  constexpr std::size_t length_bytes = 4;
  const auto bytes_before = box.bytes;
  do {
    auto& next = box.spans.front();
    const auto rest = std::string_view(next.in->bytes).substr(next.at, next.size);
    const auto frame = rest.substr(0, length_bytes + static_cast<std::size_t>(jute::reader(rest).i32()));
    count_work(1 + work_of_bytes(frame.size()));
    out.items.push_back({.conn = conn,
                         .at = static_cast<std::uint32_t>(out.bytes.size()),
                         .size = static_cast<std::uint32_t>(frame.size()),
                         .is_reply = next.is_reply,
                         .was_held = next.is_reply,
                         .body = out.add_body(next.in->body)});
    out.bytes.append(frame);
    box.bytes -= frame.size() + (next.in->body ? next.in->body->size() : 0);
    next.at += frame.size();
    next.size -= frame.size();
    if (next.size == 0) {
      box.spans.pop_front();
      memory_bytes_ -= sizeof(span);
    }
  } while (!box.spans.empty() && bytes_before - box.bytes < bytes);
}

bool outboxes::on_drained(conn_id conn) {
  const auto found = outboxes_.find(conn);
  if (found == outboxes_.end()) return true;
  if (found->second.spans.empty()) {
    outboxes_.erase(found);
    return true;
  }
  if (std::exchange(found->second.awaits_drain, false)) ready_.push_back(conn);
  return false;
}

void outboxes::drop(conn_id conn) {
  const auto found = outboxes_.find(conn);
  if (found == outboxes_.end()) return;
  memory_bytes_ -= found->second.spans.size() * sizeof(span);
  outboxes_.erase(found);
}

}  // namespace troupe::watch
