#pragma once
/// The body of the reply to a write, from what its transaction did.

#include <span>

#include "cluster/tree/database.hpp"

namespace troupe::commit {

/// The op of a change that is only a part of an operation, and has no result of its own.
inline constexpr auto without_result = zk::op::notification;

/// The result of the one change; of a multi, that of each behind its MultiHeader.
void write_result(jute::writer&, zk::op request, std::span<const tree::applied_change>);

// The forms of results.
void write_path(jute::writer&, const tree::applied_change&);
void write_path_and_stat(jute::writer&, const tree::applied_change&);
void write_stat(jute::writer&, const tree::applied_change&);
void write_nothing(jute::writer&, const tree::applied_change&);

}  // namespace troupe::commit
