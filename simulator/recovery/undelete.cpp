/// `undelete`, which writes into the running ensemble beside its clients.

#include <algorithm>

#include "schema/flat_message.hpp"
#include "simulator/recovery/command_session.hpp"
#include "simulator/recovery/recovery_operator.hpp"

namespace troupe::sim {

namespace {

/// Stands in for the first session of `undelete`, with the last transaction of any client.
class observed_ensemble final : public backup::running_ensemble {
 public:
  observed_ensemble(const observer& seen, command_machine& machine) : seen_(seen), machine_(machine) {}
  zxid_t committed_zxid() override { return seen_.last_committed(); }
  backup::own_transaction log_own_transaction() override {
    const auto& all = seen_.committed();
    const auto session = wire::flat_message(all.back().payload).get<wire::Transaction>().getSession();
    if (session == 0) return {0, all.back().zxid, all.back().zxid};  // as for a client that may not write
    return {session, all[all.size() - 2].zxid, all.back().zxid};
  }
  void idle_ms(std::int64_t duration) override { machine_.sleep_ms(duration); }
  std::int64_t monotonic_ms() override { return machine_.now_ms(); }

 private:
  const observer& seen_;
  command_machine& machine_;
};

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

bool is_refused_write(const std::string& error) {
  const auto reasons = {zk::err::system_error, zk::err::quota_exceeded, zk::err::session_expired,
                        zk::err::no_children_for_ephemerals};
  return error.ends_with("read: " + zkclient::text_of(zk::err::no_auth)) ||
         std::ranges::any_of(reasons, [&](zk::err reason) { return error.ends_with(zkclient::text_of(reason)); });
}

}  // namespace

void recovery_operator::undelete() {
  const auto deletions = last_deletions(nodes_.watch().committed());
  if (deletions.empty() || nodes_.leader() == 0 || !owns_repository()) return;
  const auto deleted = *std::next(deletions.begin(), static_cast<std::ptrdiff_t>(chance_.draw(deletions.size())));
  command_machine machine(world_, chance_());
  machine.store = repository_.inspect();
  const auto& leader = nodes_.at(nodes_.leader());
  backup::undelete_request request;
  request.path = deleted.first;
  request.wait_ms = 500;
  if (chance_.one_in(2) && !leader.damaged) request.data = mount_node(machine, leader.id);
  const auto boot = leader.boot;
  const auto command = [&] {
    backup::undelete_history history(machine, request);
    observed_ensemble running(nodes_.watch(), machine);
    history.catch_up(running);
    const auto plan = history.plan();
    oracle_.require_deletion(plan, deleted.first, deleted.second);
    write_back(plan.earlier->tree(), deleted.first);
  };
  run("undelete", machine, command, [&](const std::string& error) {
    if (mentions(error, {"znodes in /zookeeper are not restored"})) return deleted.first.starts_with("/zookeeper/");
    if (mentions(error, {"has lost znodes since"}))
      return std::ranges::any_of(last_deletions(nodes_.watch().committed()), [&](const auto& later) {
        return later.first.starts_with(deleted.first + "/") && later.second >= deleted.second;
      });
    if (mentions(error, {"gap in the log archive"})) return saw_gap_;
    if (mentions(error, {"was not deleted since", "no backup reaches", "lacks transactions in between"}))
      return deleted.second <= backup::coverage_of(listing()).ranges.back().first;
    return is_refused_write(error) || !leader.up || leader.boot != boot ||
           mentions(error, {"the repository ends at", "trimmed meanwhile", "the connection is lost",
                            "beside another writer", "or was ephemeral", "an empty container", "would be overwritten",
                            "as an ephemeral znode", "ephemeral descendants", "its ACL does not give you"});
  });
}

void recovery_operator::write_back(const tree::database& earlier, const std::string& top) {
  command_session session(world_, nodes_.doors(), step_, [this] { count_request(); });
  subtrees::undelete_choices choices;
  choices.remove_later = chance_.one_in(4);
  choices.overwrite = chance_.one_in(2);
  subtrees::earlier_subtree subtree(earlier, top);
  const auto request = subtree.undelete_request(choices);
  session.connect(nodes_.any_node(chance_));
  session.exists("/", [](zk::err, const zk::stat&) {});
  const auto begun_at = session.last_zxid();
  try {
    const auto plan = subtrees::plan_write(session, session, request);
    subtree.require_no_conflict(plan, choices);
    subtrees::execute(plan, session);
    oracle_.require_undeleted({earlier, top, choices, plan, begun_at, session.written()});
    if (!session.written().empty()) world_.count("undelete writes");
  } catch (const std::runtime_error& e) {
    const auto root = top.substr(0, top.find('/', 1));
    const auto is_near = [&](const std::string& path) { return path.starts_with(root); };
    if (std::ranges::none_of(oracle_.changed_since(begun_at, session.written()), is_near)) throw;
    throw std::runtime_error(std::string("beside another writer: ") + e.what());
  }
}

}  // namespace troupe::sim
