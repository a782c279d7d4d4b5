#pragma once
/// Of a batch of requests or transactions, the znodes of the next few are fetched from memory together. It is a hint: a path that
/// is guessed wrongly costs time, and changes no result.

#include <algorithm>
#include <array>
#include <string_view>

#include "cluster/tree/database.hpp"
#include "schema/bytes.hpp"
#include "schema/jute.hpp"

namespace troupe::tree {

/// Most requests begin with it, behind their header.
inline std::string_view likely_path(std::string_view request, std::size_t header_bytes) {
  constexpr std::size_t length_bytes = 4;
  if (request.size() < header_bytes + length_bytes) return {};
  const auto length = static_cast<std::uint32_t>(jute::reader(request.substr(header_bytes)).i32());
  const auto rest = request.substr(header_bytes + length_bytes);
  return length <= rest.size() ? rest.substr(0, length) : std::string_view();
}

/// Of its first change, which is the first word that begins with a slash unless a number does. Decoding the transaction a second time
/// would cost more than the hint saves.
inline std::string_view likely_path(const shared_bytes& transaction) {
  constexpr std::size_t searched_bytes = 512;
  const auto start = transaction.view().substr(0, searched_bytes);
  for (std::size_t at = 0; at < start.size(); at += sizeof(std::uint64_t))
    if (start[at] == '/') return start.substr(at, start.find('\0', at) - at);
  return {};
}

/// To be called before the work on each item of the batch.
template <class Batch, class Item, class PathOf>
void look_ahead(const database& db, const Batch& batch, const Item& next, PathOf path_of) {
  constexpr auto step = database::prefetched_at_once;
  const auto at = static_cast<std::size_t>(&next - batch.data());
  const auto count = std::min(step, batch.size() - at);
  if (at % step != 0 || count < 2) return;
  std::array<std::string_view, step> paths;
  for (std::size_t i = 0; i < count; ++i) paths[i] = path_of(batch[at + i]);
  db.prefetch_paths({paths.data(), count});
}

}  // namespace troupe::tree
