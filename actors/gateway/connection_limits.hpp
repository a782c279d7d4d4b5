#pragma once
/// Counts the connections of a port against max-connections and max-client-connections. Only the first gateway of a
/// port counts, and it includes the connections that other threads serve.

#include <cstddef>
#include <string>
#include <unordered_map>

#include "actors/admin/node_stats.hpp"
#include "actors/gateway/options.hpp"

namespace troupe::gateway {

class connection_limits {
 public:
  connection_limits(const options& opts, node_stats& stats) : opts_(opts), stats_(stats) {}

  /// Why no further connection from this address is admitted; empty if there is room.
  std::string refusal(const std::string& address) const;
  /// Whether a connection past the limits may be admitted to ask a four-letter word.
  bool has_room_for_word() const;
  /// Without the connections that are past the limits.
  std::size_t count() const { return count_; }

  void add(const std::string& address, bool only_word);
  void remove(const std::string& address, bool only_word);
  void clear();

 private:
  const options& opts_;
  node_stats& stats_;
  std::unordered_map<std::string, std::size_t> per_address_;
  std::size_t count_ = 0;
  std::size_t only_word_count_ = 0;
};

}  // namespace troupe::gateway
