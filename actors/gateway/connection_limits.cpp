#include "actors/gateway/connection_limits.hpp"

#include <spdlog/fmt/fmt.h>

namespace troupe::gateway {

std::string connection_limits::refusal(const std::string& address) const {
  if (count_ >= opts_.max_connections)
    return fmt::format("the port is at its limit of {} connections (max-connections)", opts_.max_connections);
  const auto found = per_address_.find(address);
  const auto from_address = found == per_address_.end() ? 0 : found->second;
  if (opts_.max_connections_per_address == 0 || from_address < opts_.max_connections_per_address) return {};
  return fmt::format("that address already has {} connections (max-client-connections)", from_address);
}

bool connection_limits::has_room_for_word() const {
  return opts_.spoken == protocol::zookeeper && only_word_count_ < opts_.connections_for_words;
}

void connection_limits::add(const std::string& address, bool only_word) {
  ++stats_.connections;
  if (only_word) {
    ++only_word_count_;
    return;
  }
  ++per_address_[address];
  ++count_;
}

void connection_limits::remove(const std::string& address, bool only_word) {
  --stats_.connections;
  if (only_word) {
    --only_word_count_;
    return;
  }
  const auto found = per_address_.find(address);
  if (--found->second == 0) per_address_.erase(found);
  --count_;
}

void connection_limits::clear() {
  stats_.connections -= count_ + only_word_count_;
  per_address_.clear();
  count_ = 0;
  only_word_count_ = 0;
}

}  // namespace troupe::gateway
