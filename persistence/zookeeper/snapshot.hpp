#pragma once
/// ZooKeeper's snapshots (FileSnap), from and to bytes that are not compressed. Pure.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/progress.hpp"
#include "cluster/tree/database.hpp"
#include "persistence/zookeeper/image.hpp"

namespace troupe::zookeeper {

/// A snapshot of 3.4 to 3.9, checksums verified. Its zxid stands in the file's name only. Throws `damaged`.
image read_snapshot(std::string_view bytes, const persistence::progress& = persistence::no_progress);

/// The same form as ZooKeeper 3.4 writes, which later ones read too. Hands over pieces of about a megabyte.
void write_snapshot(const tree::database&, const std::function<void(std::string_view)>& piece,
                    const persistence::progress& = persistence::no_progress);

}  // namespace troupe::zookeeper
