#pragma once
/// ClickHouse Keeper's writes and checks. They make ordinary changes. One that succeeds without changing anything makes a
/// check, which holds the place of its result in a multi.

#include "cluster/commit/prepare_operation.hpp"

namespace troupe::commit {

bool decode_remove_recursive(jute::reader&, operation&);
bool decode_check_stat(jute::reader&, operation&);

/// NODEEXISTS if the znode exists with the version, or with any if that is -1.
zk::err prepare_check_not_exists(const operation&, const caller&, overlay&, transaction_builder&);
/// BADVERSION unless the version and each field of the Stat is -1 or that of the znode.
zk::err prepare_check_stat(const operation&, const caller&, overlay&, transaction_builder&);
zk::err prepare_create_if_not_exists(const operation&, const caller&, overlay&, transaction_builder&);
/// Succeeds also if the znode is absent, has another version, or has children.
zk::err prepare_try_remove(const operation&, const caller&, overlay&, transaction_builder&);
/// All or nothing. NOTEMPTY beyond the request's limit or max_removal_cost: ClickHouse then deletes in batches.
zk::err prepare_remove_recursive(const operation&, const caller&, overlay&, transaction_builder&);

}  // namespace troupe::commit
