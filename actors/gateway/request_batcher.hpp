#pragma once
/// Collects what one wake-up of the I/O thread brings into one request_batch for the commit actor.

#include <algorithm>
#include <caf/actor.hpp>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "actors/gateway/port_context.hpp"
#include "actors/messages.hpp"

namespace troupe::gateway {

class request_batcher {
 public:
  request_batcher(port_context& port, flow_control& flow) : port_(port), flow_(flow) {}

  void set_commit_actor(commit_inbox commit) { commit_ = std::move(commit); }
  const commit_inbox& commit_actor() const { return commit_; }

  /// A batch that has room for this many more bytes. It stays valid until the next `reserve` or `send`.
  request_batch& reserve(std::size_t bytes) {
    if (batch_ && batch_->bytes.size() + bytes > group_limit) send();
    if (!batch_) {
      batch_ = std::make_shared<request_batch>();
      batch_->bytes.reserve(std::max<std::size_t>(last_size_, 4096));
    }
    return *batch_;
  }

  /// Requires a `reserve` before.
  void add(conn_id conn, request_batch::kind what, std::string_view bytes) {
    const auto at = static_cast<std::uint32_t>(batch_->bytes.size());
    batch_->items.push_back({conn, what, at, static_cast<std::uint32_t>(bytes.size())});
    batch_->bytes.append(bytes);
  }

  /// Adds an item without bytes. It never sends the batch, so a caller may be in the middle of filling that.
  void add_event(conn_id conn, request_batch::kind what, std::size_t sent_bytes = 0) {
    if (!batch_) batch_ = std::make_shared<request_batch>();
    batch_->items.push_back({conn, what, 0, 0, static_cast<std::uint32_t>(sent_bytes)});
  }

  /// Takes back what was added since the batch had these sizes.
  void roll_back(std::size_t items, std::size_t bytes) {
    batch_->items.resize(items);
    batch_->bytes.resize(bytes);
    if (items == 0) batch_ = nullptr;
  }

  void send() {
    if (!batch_) return;
    if (!batch_->bytes.empty()) last_size_ = batch_->bytes.size();
    port_.publish_outstanding(flow_.outstanding());
    commit_.send(boxed<request_batch>{std::exchange(batch_, nullptr)});
  }

 private:
  port_context& port_;
  flow_control& flow_;
  commit_inbox commit_;
  std::shared_ptr<request_batch> batch_;
  std::size_t last_size_ = 0;  ///< in bytes; the next batch reserves as much
};

}  // namespace troupe::gateway
