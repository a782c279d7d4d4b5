#pragma once
/// The two transactions of a change of members, as a leader prepares them.

#include "cluster/commit/transaction_builder.hpp"
#include "cluster/members/member_lines.hpp"
#include "cluster/members/members_record.hpp"

namespace troupe::zab {

struct prepared_change {
  shared_bytes begin, end;
};

/// For members without addresses, which have none in these tests.
inline std::vector<member> with_addresses(std::vector<member> list) {
  for (auto& m : list) m.address = {"node" + std::to_string(m.id), 1};
  return list;
}

inline shared_bytes founding_record(const std::vector<member>& list, const ensemble_identity& identity) {
  commit::transaction_builder txn;
  txn.changes.push_back({commit::change_draft::kind::check, zk::op::reconfig, members::config_path, {}, {}, 0, 0});
  txn.result = members::founding_result({with_addresses(list)}, identity);
  return txn.build(0, 1, 0, 0);
}

inline prepared_change change_of_members(const membership& before, const std::vector<member>& after) {
  commit::transaction_builder txn;
  const auto text = members::to_text({with_addresses(after), {}, before.version + 1});
  txn.changes.push_back({commit::change_draft::kind::set_data, zk::op::reconfig, members::config_path, text, {}, 0, 1});
  prepared_change out;
  txn.result = members::identity_result(before.identity);
  out.end = txn.build(0, 1, 0, 0);
  txn.clear();
  txn.changes.push_back({commit::change_draft::kind::check, zk::op::reconfig, members::config_path, {}, {}, 0, 0});
  txn.result = members::begin_members({with_addresses(before.members), {}, before.version}, out.end);
  out.begin = txn.build(0, 1, 0, 0);
  return out;
}

}  // namespace troupe::zab
