#pragma once
/// ZooKeeper's four-letter words: text for operators and their tools, on the client port. The forms are ZooKeeper's
/// (server/command/*.java), because tools parse them.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "actors/admin/node_stats.hpp"
#include "actors/gateway/connection.hpp"
#include "actors/gateway/options.hpp"

namespace troupe::gateway {

struct word_context {
  const options& opts;
  node_stats& stats;
  std::int64_t now_ms;               ///< monotonic
  std::string_view argument;         ///< of `stmk`: the mask, 8 bytes
  std::size_t open_descriptors = 0;  ///< for `mntr`
  bool every_word = false;           ///< asked by the node itself: whatever `opts.words` allows to others
  const std::vector<connection_facts>* connections = nullptr;  ///< for those that need_connections
};

/// True for every word ZooKeeper knows, whether we answer it or not: anything else is the length of a frame.
bool is_four_letter_word(std::string_view);

/// Those that tell of all connections, or change something about each.
bool needs_connections(std::string_view word);

/// The whole answer, after which the connection is closed. Nothing: it needs the connections, or other actors know it (msg::report).
std::optional<std::string> answer(const std::string& word, const word_context&);

/// Milliseconds since 1970 as Java prints a date: "Fri Dec 18 18:04:08 UTC 2026".
std::string date_text(std::int64_t wall_ms);

}  // namespace troupe::gateway
