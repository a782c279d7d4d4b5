#pragma once
/// This node's copy of the tree, and what reads need beside the tree.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/commit/name_windows.hpp"
#include "cluster/commit/namespace_traffic.hpp"
#include "cluster/members/membership.hpp"
#include "cluster/tree/database.hpp"
#include "cluster/tree/hold.hpp"
#include "cluster/tree/tree_sum.hpp"

namespace troupe::commit {

class replica {
 public:
  /// `known`: the highest feature level of this release.
  replica(std::unique_ptr<tree::database> database, level_t known) : db_(std::move(database)), known_level_(known) {
    update_hold();
  }

  tree::database& db() { return *db_; }
  const tree::database& db() const { return *db_; }
  zxid_t zxid() const { return db_->zxid(); }
  name_windows& child_names() { return child_names_; }
  namespace_traffic& traffic() { return traffic_; }
  /// The data of /zookeeper/config as long as the membership was never changed. Empty if the tree has the data.
  /// A mirror lists no client addresses: Curator would adopt them, and could not return to ZooKeeper.
  /// During a hold, a list with client addresses also has ZooKeeper's, or Curator would never find those servers.
  std::string_view configured_members() const {
    if (mirrors_) return mirror_members_;
    return held_members_.empty() ? configured_members_ : held_members_;
  }
  const std::optional<tree::hold>& hold() const { return hold_; }
  bool has_returned() const { return hold_ && hold_->has_returned; }
  void set_mirroring(bool mirrors) { mirrors_ = mirrors; }

  /// Throws std::runtime_error if the transaction raises the ensemble to a feature level that this release lacks.
  void apply(zxid_t, wire::Transaction::Reader, std::vector<tree::tree_sum>& sums);
  /// What the last transaction did. The paths point into that transaction.
  const std::vector<tree::applied_change>& applied() const { return applied_; }
  bool applied_member_change() const;
  /// Installs a checkpoint. Throws like `apply`.
  void replace(std::unique_ptr<tree::database>);

  void on_members(const zab::membership&);
  /// Reports the checksum of the tree if the tree has changed since the last tick.
  void on_tick(std::vector<tree::tree_sum>& sums);

 private:
  void check_level() const;
  void update_child_names();
  void update_hold();

  std::unique_ptr<tree::database> db_;
  level_t known_level_;
  std::vector<tree::applied_change> applied_;
  name_windows child_names_;
  namespace_traffic traffic_;
  std::string configured_members_;
  std::string mirror_members_;
  std::optional<tree::hold> hold_;
  std::string held_members_;
  bool mirrors_ = false;
  zxid_t zxid_at_last_tick_ = 0;
};

}  // namespace troupe::commit
