#include "simulator/recovery/undelete_oracle.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "cluster/tree/path.hpp"
#include "persistence/log/log_replay.hpp"
#include "schema/expiring.hpp"
#include "schema/flat_message.hpp"

namespace troupe::sim {

namespace {

bool lies_below(const std::string& path, const std::string& top) { return path.starts_with(top + "/"); }

bool has_ephemeral_at(const tree::database& tree, const std::string& path) {
  const auto* found = tree.find(path);
  return found != nullptr && tree.stat_of(*found).ephemeral_owner != 0;
}

bool restricts_anonymous(const tree::database& tree, const std::string& path) {
  const auto* found = tree.find(path);
  return found != nullptr && !subtrees::line_of(tree, path, *found).acl.empty();
}

bool any_in_subtree(const tree::database& tree, const std::string& top,
                    const std::function<bool(const std::string&)>& holds) {
  bool found = false;
  tree::walk(tree, top, [&](const std::string& path, const tree::znode&) { found = found || holds(path); });
  return found;
}

/// The trees on which a refusal to write must be based.
struct write_facts {
  const tree::database& earlier;
  const tree::database& before;
  std::set<std::string> contested;  ///< other clients have changed these znodes since `before`
  bool has_lacked_room;
  bool enforces_quotas;
  bool session_has_ended;

  bool has_quota(const std::string& path) const {
    if (path == "/") return false;
    const auto limits = "/zookeeper/quota" + path + "/zookeeper_limits";
    return before.find(limits) != nullptr || contested.contains(limits) ||
           has_quota(std::string(tree::parent_of(path)));
  }

  bool is_contested_below(const std::string& top) const {
    return std::ranges::any_of(contested, [&](const std::string& path) { return lies_below(path, top); });
  }

  bool was_emptied_container(const std::string& top) const {
    const auto* found = earlier.find(top);
    const auto lasts = [&](const std::string& path) { return path != top && !has_ephemeral_at(earlier, path); };
    return found != nullptr && tree::database::owner_of(*found) == container_owner &&
           !any_in_subtree(earlier, top, lasts);
  }

  bool has_reused_name(const std::string& top) const {
    return any_in_subtree(earlier, top, [&](const std::string& path) {
      const auto* now = before.find(path);
      return contested.contains(path) || (now != nullptr && before.stat_of(*now).czxid > earlier.zxid());
    });
  }

  bool explains_error(const std::string& path, zk::err error) const {
    if (error == zk::err::system_error) return has_lacked_room;
    if (error == zk::err::quota_exceeded) return enforces_quotas && has_quota(path);
    if (error == zk::err::session_expired) return session_has_ended;
    const auto parent = path == "/" ? path : std::string(tree::parent_of(path));
    if (contested.contains(path) || contested.contains(parent)) return true;
    return error == zk::err::no_auth && (restricts_anonymous(before, path) || restricts_anonymous(earlier, path));
  }

  bool justify(const subtrees::refusal& refused, const subtrees::undelete_choices& choices) const {
    using cause = subtrees::refusal_cause;
    const auto& path = refused.path;
    switch (refused.cause) {
      case cause::kept_by_server:
        return lies_below(path, "/zookeeper");
      case cause::absent_then:
        return !choices.remove_later && (earlier.find(path) == nullptr || has_ephemeral_at(earlier, path));
      case cause::emptied_container:
        return !choices.names_moment && was_emptied_container(path);
      case cause::name_reused:
        return !choices.overwrite && !choices.remove_later && has_reused_name(path);
      case cause::taken_by_ephemeral:
        return has_ephemeral_at(before, path) || contested.contains(path);
      case cause::has_other_children:
        return choices.remove_later &&
               (is_contested_below(path) ||
                any_in_subtree(before, path, [&](const std::string& one) { return has_ephemeral_at(before, one); }));
      case cause::changed_meanwhile:
        return contested.contains(path);
      case cause::request_failed:
        return explains_error(path, refused.error);
    }
    return false;
  }
};

}  // namespace

std::map<std::string, zxid_t> last_deletions(const log_records& history) {
  std::map<std::string, zxid_t> found;
  for (const auto& record : history) {
    wire::flat_message message(record.payload);
    const auto transaction = message.get<wire::Transaction>();
    if (transaction.getTimeMs() == 0) continue;  // No log has the transaction that begins a restored ensemble.
    for (const auto change : transaction.getChanges())
      if (change.isDelete()) found[std::string(wire::view(change.getPath()))] = record.zxid;
  }
  return found;
}

undelete_oracle::undelete_oracle(world& w, ensemble& e, memory_repository& repository,
                                 const backup::undelete_request& request, zxid_t target, node& source)
    : world_(w),
      nodes_(e),
      repository_(repository),
      request_(request),
      target_(target),
      source_(source),
      source_boot_(source.boot) {}

void undelete_oracle::on_start() {
  committed_at_start_ = nodes_.watch().last_committed();
  archived_at_start_ = archive_end();
  low_disks_before_ = times_disk_was_low();
  began_with_low_disk_ = std::ranges::any_of(nodes_.ids(), [&](node_id id) {
    const auto& one = nodes_.at(id);
    return one.up && one.stats->disk_free < one.stats->disk_reserve;
  });
  server_ = nullptr;
  archive_lags_ = false;
  refusal_holds_ = false;
  loss_is_explained_ = false;
}

void undelete_oracle::on_catch_up() { needed_ = nodes_.watch().last_committed(); }

void undelete_oracle::on_wait() {
  archive_lags_ = archive_end() < (request_.when.zxid ? target_ + 1 : needed_);
  source_lags_ = request_.data.empty() || is_source_disturbed() || source_.on_disk.durable().state().last < needed_;
}

void undelete_oracle::on_refusal(const subtrees::refusal& refused, const tree::database& earlier,
                                 const subtrees::undelete_choices& choices, zxid_t begun_at,
                                 const command_session& session) {
  const auto before = oracle_.tree_at(nodes_.history_up_to(begun_at).empty() ? earlier.zxid() : begun_at);
  const write_facts facts{.earlier = earlier,
                          .before = *before,
                          .contested = oracle_.changed_since(before->zxid(), session.written()),
                          .has_lacked_room = has_lacked_room(),
                          .enforces_quotas = world_.set.enforces_quotas,
                          .session_has_ended = has_ended(session.id())};
  refusal_holds_ = facts.justify(refused, choices);
  // The earlier tree was verified, so no fault of the repository excuses this refusal.
  oracle_.on_failure("undelete", refused.what(), !refusal_holds_);
}

void undelete_oracle::on_connect(const node& server) {
  server_ = &server;
  connected_us_ = world_.now_us();
  cuts_before_ = world_.times("client cut off");
}

/// The session's timeout for a reply is shorter than many delays of the simulated network, so it proves nothing.
void undelete_oracle::on_connection_lost(const command_session& session) {
  loss_is_explained_ = session.has_timed_out() || (session.was_closed() && may_close(session));
  oracle_.on_failure("undelete", "a serving node has closed its connection", !loss_is_explained_);
}

void undelete_oracle::require_state(const backup::undelete_plan& plan) const {
  const auto& when = request_.when;
  if (!when.zxid && !when.time_ms) return oracle_.require_deletion(plan, request_.path, target_);
  oracle_.require_tree(plan.earlier->tree(), when.zxid.value_or(plan.point.zxid));
  if (when.zxid) return;
  const auto& history = nodes_.watch().committed();
  const auto next = std::ranges::upper_bound(history, plan.point.zxid, {}, &log_record::zxid);
  const auto ends = "the state of a subtree is that of " + to_hex(plan.point.zxid);
  if (next != history.end() && next->zxid <= committed_at_start_ && backup::time_of(*next) <= *when.time_ms &&
      !passes_for_other_ensemble(plan))
    world_.breach("loss_as_announced", ends + ", without " + to_hex(next->zxid) + " from before the requested time");
  if (plan.point.time_ms > *when.time_ms) world_.breach("loss_as_announced", ends + ", from after the requested time");
}

void undelete_oracle::require_own_deletes_return(const backup::undelete_history& history,
                                                 backup::undelete_plan& plan) const {
  std::map<std::pair<zxid_t, std::string>, std::string> returned;
  history.replay_deletion(plan, [&](const tree::database& before, const backup::deleted_znode& znode, bool returns) {
    if (returns) returned[{znode.zxid, znode.path}] = before.data_of(*before.find(znode.path));
  });
  const auto records = nodes_.history_up_to(plan.undone.value().last.zxid);
  const auto session = wire::flat_message(records.back().payload).get<wire::Transaction>().getSession();
  const auto tree = oracle_.tree_at(plan.point.zxid);
  std::vector<tree::applied_change> applied;
  for (const auto& record : records) {
    if (record.zxid <= plan.point.zxid) continue;
    wire::flat_message message(record.payload);
    const auto transaction = message.get<wire::Transaction>();
    for (const auto change : transaction.getChanges()) {
      const std::string path(wire::view(change.getPath()));
      const bool is_own = session != 0 && transaction.getSession() == session && lies_below(path, request_.path);
      const bool must_return = change.isDelete() && (is_own || path == request_.path);
      if (!must_return || tree->find(path) == nullptr || has_ephemeral_at(*tree, path)) continue;
      const auto found = returned.find({record.zxid, path});
      if (found == returned.end() || found->second != tree->data_of(*tree->find(path)))
        world_.breach("loss_as_announced", "undelete does not return " + path + " as of " + to_hex(record.zxid));
    }
    persistence::apply_record(*tree, record, applied);
  }
}

bool undelete_oracle::is_justified(const std::exception_ptr& failure, bool saw_gap) const try {
  std::rethrow_exception(failure);
} catch (const subtrees::refusal&) {
  return refusal_holds_;
} catch (const zkclient::connection_lost&) {
  return loss_is_explained_;
} catch (const backup::archive_lags&) {
  return archive_lags_ && (source_lags_ || has_source_trimmed());
} catch (const backup::node_log_trimmed&) {
  return has_source_trimmed();
} catch (const backup::archive_gap&) {
  return saw_gap || is_before_last_range();
} catch (const backup::no_deletion&) {
  return is_before_last_range();
} catch (const backup::unreachable_moment&) {
  return is_before_last_range();
} catch (const backup::ambiguous_deletion&) {
  return has_deletion_below(target_);
} catch (const backup::ambiguous_time&) {
  return oracle_.is_ambiguous(request_.when);
} catch (const backup::invalid_request&) {
  // The repository may have lost the chosen beginning since the first attempt.
  return request_.since != 0 && (saw_gap || is_before_last_range());
} catch (const persistence::storage_error&) {
  // The command reads the node's files only before it connects.
  return server_ == nullptr && !request_.data.empty() && is_source_disturbed();
} catch (const std::runtime_error&) {
  return false;
}

std::uint64_t undelete_oracle::times_disk_was_low() const {
  return world_.times("disk low on space") + world_.times("disk filled by its node");
}

bool undelete_oracle::has_lacked_room() const {
  return world_.set.small_memory != 0 || began_with_low_disk_ || times_disk_was_low() != low_disks_before_;
}

bool undelete_oracle::has_ended(session_id session) const {
  for (const auto& record : nodes_.watch().committed()) {
    wire::flat_message message(record.payload);
    for (const auto change : message.get<wire::Transaction>().getChanges())
      if (change.isCloseSession() && change.getCloseSession() == session) return true;
  }
  return false;
}

bool undelete_oracle::may_close(const command_session& session) const {
  const bool has_served = server_->up && server_->dying.empty() && server_->role != commit::role::looking &&
                          server_->turned_us < connected_us_;
  if (!has_served || world_.times("client cut off") != cuts_before_) return true;
  return session.last_request_bytes() > world_.set.max_request_bytes || has_lacked_room() || has_ended(session.id());
}

zxid_t undelete_oracle::archive_end() const {
  const auto all = repository_.inspect().list_readable();
  return all.bases.empty() ? 0 : all.end_of(all.bases.back());
}

bool undelete_oracle::is_before_last_range() const {
  const auto range = backup::coverage_of(repository_.inspect().list_readable()).ranges.back();
  const auto& when = request_.when;
  if (when.time_ms) return *when.time_ms < range.first_ms;
  if (request_.since != 0) return request_.since <= range.first;
  return when.zxid ? target_ < range.first : target_ <= range.first;
}

bool undelete_oracle::has_deletion_below(zxid_t from) const {
  const auto is_in = [&](const log_records& history) {
    return std::ranges::any_of(last_deletions(history), [&](const auto& later) {
      return lies_below(later.first, request_.path) && later.second >= from;
    });
  };
  // Nothing records where a restore has left a history without an id, so the command also sees what the restore has undone.
  const auto all = repository_.inspect().list_readable();
  const auto is_in_history_without_id = [&](const backup::manifest& base) {
    return base.history.id == 0 && is_in(nodes_.history_up_to(all.end_of(base)));
  };
  return is_in(nodes_.watch().committed()) || std::ranges::any_of(all.bases, is_in_history_without_id);
}

/// A copy may stop at the end of the archive if it says so, and if the ensemble has none of the archived znodes any more.
bool undelete_oracle::passes_for_other_ensemble(const backup::undelete_plan& plan) const {
  if (!request_.copies || !plan.point.archive_ends_early) return false;
  const auto now = oracle_.tree_at(nodes_.watch().last_committed());
  return !any_in_subtree(*now, "/", [&](const std::string& path) {
    const bool is_builtin = path == "/" || path == "/zookeeper" || lies_below(path, "/zookeeper");
    return !is_builtin && now->stat_of(*now->find(path)).czxid <= plan.point.zxid;
  });
}

bool undelete_oracle::is_source_disturbed() const {
  return !source_.up || source_.boot != source_boot_ || source_.damaged;
}

bool undelete_oracle::has_source_trimmed() const {
  return is_source_disturbed() || source_.on_disk.durable().state().base > archived_at_start_;
}

}  // namespace troupe::sim
