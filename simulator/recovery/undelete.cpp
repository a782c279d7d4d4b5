/// `undelete`, with and without --copy, which writes into the running ensemble beside its clients.

#include <algorithm>

#include "schema/flat_message.hpp"
#include "simulator/recovery/command_session.hpp"
#include "simulator/recovery/recovery_operator.hpp"
#include "simulator/recovery/undelete_oracle.hpp"

namespace troupe::sim {

namespace {

/// Stands in for the first session of `undelete`, with the last transaction of any client.
class observed_ensemble final : public backup::running_ensemble {
 public:
  observed_ensemble(const observer& seen, const node& leader, command_machine& machine, undelete_oracle& judge)
      : seen_(seen), leader_(leader), machine_(machine), judge_(judge) {}
  /// A real `sync` waits for all that the leader has proposed. That matters for a single voter, whose whole log `backup now` takes.
  zxid_t committed_zxid() override {
    const auto boot = leader_.boot;
    const auto proposed = leader_.up && leader_.decides_alone ? leader_.zab->last_logged() : 0;
    while (leader_.up && leader_.boot == boot && seen_.last_committed() < proposed) idle_ms(1);
    return seen_.last_committed();
  }
  backup::own_transaction log_own_transaction() override {
    judge_.on_catch_up();
    const auto& all = seen_.committed();
    const auto session = wire::flat_message(all.back().payload).get<wire::Transaction>().getSession();
    if (session == 0) return {0, all.back().zxid, all.back().zxid};  // as for a client that may not write
    return {session, all[all.size() - 2].zxid, all.back().zxid};
  }
  void idle_ms(std::int64_t duration) override {
    machine_.sleep_ms(duration);
    judge_.on_wait();
  }
  std::int64_t monotonic_ms() override { return machine_.now_ms(); }

 private:
  const observer& seen_;
  const node& leader_;
  command_machine& machine_;
  undelete_oracle& judge_;
};

/// Names a transaction since the start of the range, by zxid or by time, and returns it. The latest ones are not archived yet.
std::optional<zxid_t> choose_moment(const log_records& history, const backup::restorable_range& range,
                                    random_stream& chance, backup::moment& when) {
  const auto first = std::ranges::lower_bound(history, range.first, {}, &log_record::zxid);
  const auto count = static_cast<std::size_t>(history.end() - first);
  if (count < 2) return std::nullopt;
  const auto& chosen = history[history.size() - 2 - (chance.one_in(2) ? 0 : chance.draw(count - 1))];
  if (chance.one_in(3))
    when.zxid = chosen.zxid;
  else
    when.time_ms = std::max(range.first_ms, backup::time_of(chosen));
  return chosen.zxid;
}

/// Only a name that is in use again tests --overwrite, and few deleted names are.
void prefer_reused_names(std::map<std::string, zxid_t>& deletions, const tree::database& now) {
  const auto is_free = [&](const auto& deletion) { return now.find(deletion.first) == nullptr; };
  if (!std::ranges::all_of(deletions, is_free)) std::erase_if(deletions, is_free);
}

}  // namespace

void recovery_operator::undelete() {
  auto deletions = last_deletions(nodes_.watch().committed());
  if (deletions.empty() || nodes_.leader() == 0 || !owns_repository()) return;
  if (chance_.one_in(2)) prefer_reused_names(deletions, *oracle_.tree_at(nodes_.watch().last_committed()));
  const auto deleted = *std::next(deletions.begin(), static_cast<std::ptrdiff_t>(chance_.draw(deletions.size())));
  command_machine machine(world_, chance_());
  machine.store = repository_.inspect();
  auto& leader = nodes_.at(nodes_.leader());
  backup::undelete_request request;
  request.path = deleted.first;
  request.wait_ms = 500;
  if (chance_.one_in(2) && !leader.damaged) request.data = mount_node(machine, leader.id);
  std::optional<zxid_t> moment;
  if (chance_.one_in(2))
    moment =
        choose_moment(nodes_.watch().committed(), backup::coverage_of(listing()).ranges.back(), chance_, request.when);
  request.copies = moment && !chance_.one_in(3);
  undelete_oracle judge(world_, nodes_, repository_, request, moment.value_or(deleted.second), leader);
  const auto attempt = [&] {
    judge.on_start();
    backup::undelete_history history(machine, request);
    std::unique_ptr<tree::database> served;
    history.examine_target([&](const std::string& path) -> backup::served_znode {
      if (!served) served = oracle_.tree_at(nodes_.watch().last_committed());
      const auto* found = served->find(path);
      if (found == nullptr) return {zk::err::no_node};
      return {zk::err::ok, served->stat_of(*found)};
    });
    observed_ensemble running(nodes_.watch(), leader, machine, judge);
    history.catch_up(running);
    auto plan = history.plan();
    judge.require_state(plan);
    if (request.copies) world_.count("restore of a path");
    if (!plan.undone) return write_back(plan.earlier->tree(), request, judge);
    judge.require_own_deletes_return(history, plan);
    write_back(*oracle_.tree_at(plan.point.zxid), request, judge);
  };
  const auto command = [&] {
    try {
      attempt();
    } catch (const backup::unclear_beginning& refused) {
      if (!judge.has_deletion_below(0)) throw;
      world_.count("undelete with a chosen beginning");
      request.since = refused.earliest;
      attempt();
    }
  };
  run("undelete", machine, command,
      [&](const std::runtime_error&) { return judge.is_justified(std::current_exception(), saw_gap_); });
}

void recovery_operator::write_back(const tree::database& earlier, const backup::undelete_request& asked,
                                   undelete_oracle& judge) {
  const auto& top = asked.path;
  command_session session(world_, nodes_.doors(), step_, [this] { count_request(); });
  subtrees::undelete_choices choices;
  choices.remove_later = chance_.one_in(4);
  choices.overwrite = chance_.one_in(2) || asked.copies;
  choices.names_moment = asked.when.zxid || asked.when.time_ms;
  auto begun_at = earlier.zxid();
  try {
    subtrees::earlier_subtree subtree(earlier, top);
    const auto request = subtree.undelete_request(choices);
    const auto server = nodes_.any_node(chance_);
    judge.on_connect(nodes_.at(server));
    session.connect(server);
    session.exists("/", [](zk::err, const zk::stat&) {});
    begun_at = session.last_zxid();
    const auto plan = subtrees::plan_write(session, session, request);
    subtree.require_no_conflict(plan, choices);
    subtrees::execute(plan, session);
    oracle_.require_undeleted({earlier, top, choices, plan, begun_at, session.written()});
    if (!session.written().empty()) world_.count("undelete writes");
    if (!plan.name_conflicts(earlier.zxid()).empty()) world_.count("undelete overwrites newer znodes");
  } catch (const subtrees::refusal& refused) {
    judge.on_refusal(refused, earlier, choices, begun_at, session);
    throw;
  } catch (const zkclient::connection_lost&) {
    judge.on_connection_lost(session);
    throw;
  }
}

}  // namespace troupe::sim
