#pragma once
/// What a table store on a real disk can do besides (a simulated one has no use for it): read before it is asked.

#include <cstddef>
#include <filesystem>
#include <stop_token>
#include <thread>

#include "persistence/store/tables.hpp"

namespace troupe::persistence {

class reads_ahead {
 public:
  virtual ~reads_ahead() = default;
  /// Whether what stands beside a page that is read will be read too, so that the disk is asked for it at once. Off at
  /// first: changes meet their pages anywhere.
  virtual void read_ahead(bool) = 0;
  /// All of it will be read, soon: the disk is asked for the first megabytes.
  virtual void prefetch() = 0;
};

inline void read_ahead(table_store& store, bool on) {
  if (auto* disk = dynamic_cast<reads_ahead*>(&store)) disk->read_ahead(on);
}

inline void prefetch(table_store& store) {
  if (auto* disk = dynamic_cast<reads_ahead*>(&store)) disk->prefetch();
}

/// Reads a file from its beginning, without a copy, and returns how far it came. Errors are left to those who need the bytes.
std::size_t read_into_cache(const std::filesystem::path& file, const std::stop_token&);

/// Does that with the file of the store for as long as the result lives. So the disk works in one sweep, and while those who read
/// the rows work too: their pages lie anywhere in a file that has seen many changes.
[[nodiscard]] std::jthread prefetch_whole(table_store&);

}  // namespace troupe::persistence
