#include "tools/commands/backup/restore_ensemble.hpp"

#include <algorithm>
#include <iostream>

#include "base/hex.hpp"
#include "cluster/members/members_file.hpp"
#include "persistence/backup/operations/node_orders.hpp"
#include "persistence/backup/ownership/lineage.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/store/moving.hpp"
#include "tools/commands/backup/restore_directory.hpp"
#include "tools/commands/backup/restore_text.hpp"
#include "tools/commands/backup/running_nodes.hpp"
#include "tools/commands/common/common_options.hpp"

namespace troupe::tools {

namespace {

class restore_procedure {
 public:
  restore_procedure(backup::environment& env, const backup_place& place, restore_consent consent)
      : env_(env), place_(place), node_(*place.node), consent_(consent), channel_(node_), nodes_(env, channel_) {}

  void run(backup::restore_request request) {
    survey();
    require_no_foreign_node();
    request.drill = persistence::read_directory(node_.data_dir).is_drill();
    request.into = {node_.data_dir};
    request.replace = true;
    request.logs = with_earlier_data(request.into);
    request.node_runs = runs_;
    for (const auto& one : nodes_.states())
      request.epoch_of_peers = std::max(request.epoch_of_peers, one.accepted_epoch);
    const backup::ensemble_restore operation(env_, request);
    auto plan = while_reading("reading the backup", [&](const auto& told) { return operation.plan(told); });
    plan.restored.reset();
    if (plan.point.archive_ends_early && !request.when.allow_gap)
      require_no_peer_ahead(operation.source(), plan.point.zxid);
    choose_members();
    print_nodes(plan);
    print_plan(plan, operation.source());
    if (consent_.dry_run) {
      std::cout << "Nothing was changed.\n";
      return;
    }
    require_consent();
    finish(replace_data(operation));
  }

 private:
  std::string own_name() const { return backup::node_list_text({node_.id}); }
  std::string name_of(node_id id) const {
    return backup::node_list_text({id}) + " (" + nodes_.address_of(id).text() + ")";
  }
  bool is_standalone() const { return !node_.peer_address; }

  void survey() {
    if (!is_standalone()) nodes_.survey(channel_.members());
    runs_ = persistence::is_used_by_node(node_.data_dir);
    const bool answers = nodes_.find(node_.id) != nullptr;
    if (answers && !runs_)
      throw usage_error(own_name() + " runs, but not on " + node_.data_dir.string() +
                        " of this machine. Nothing was changed; run this command beside that node, or make a copy with "
                        "--into=DATA-DIR --drill");
    if (runs_ && !answers && !is_standalone())
      throw std::runtime_error(
          own_name() +
          " does not answer at its peer port. Nothing was changed; wait until it has loaded its data, or stop it");
    for (const auto& one : nodes_.states())
      for (const auto peer : one.connected)
        if (nodes_.absent().contains(peer))
          throw std::runtime_error(
              backup::node_list_text({peer}) +
              " runs, but does not answer this command. Nothing was changed; check the firewall, or stop that node");
  }

  /// The file of a drill or a clone may still list a node of production, which would follow and so fence production.
  void require_no_foreign_node() const {
    const auto* own = nodes_.find(node_.id);
    const auto ours = own != nullptr ? own->members : node_.membership();
    const auto* here = ours.find(node_.id);
    for (const auto& one : nodes_.states()) {
      if (!one.serving || &one == own || (own != nullptr && std::ranges::count(own->connected, one.id) != 0)) continue;
      const auto* there = one.members.find(node_.id);
      if (here != nullptr && there != nullptr && here->address.text() == there->address.text()) continue;
      throw usage_error(
          name_of(one.id) + " serves in an ensemble that does not have " + own_name() +
          " at this address. Nothing was changed; remove that node from this ensemble's members, or stop it");
    }
  }

  void require_no_peer_ahead(const backup::lineage& source, zxid_t reached) const {
    for (const auto& one : nodes_.states())
      if (one.data.last > reached && backup::same_timeline(source, {one.data.history, one.data.mark}))
        throw backup::archive_gap("only " + to_hex(reached) + " can be reached here, but " +
                                  backup::node_list_text({one.id}) + " has transactions up to " +
                                  to_hex(one.data.last) +
                                  " that may be from before that moment; run this command on its machine");
  }

  /// The first epoch needs every voter, so those that are down begin as observers, as in a recovery. Without that epoch nothing would
  /// fence their old data.
  void choose_members() {
    const auto* own = nodes_.find(node_.id);
    const auto before = own != nullptr ? own->members : node_.membership();
    if (!before.votes(node_.id))
      throw usage_error(own_name() +
                        " is not a voter. Nothing was changed; run this command on the machine of a voter, or run "
                        "`troupe recover` first");
    if (is_standalone()) return;
    const auto is_missing = [&](const zab::member& one) {
      return !one.observer && one.id != node_.id && nodes_.find(one.id) == nullptr;
    };
    const bool lacks_voters = std::ranges::any_of(before.members, is_missing);
    founding_.members.version = before.version;
    if (lacks_voters) founding_.wanted_voters = static_cast<std::uint8_t>(before.voters());
    if (own != nullptr) founding_.wanted_voters = std::max(founding_.wanted_voters, own->wanted_voters);
    for (auto one : before.members) {
      if (nodes_.find(one.id) == nullptr && !nodes_.absent().contains(one.id)) continue;
      if (!members::names_host(one.address)) one.address = nodes_.address_of(one.id);
      if (lacks_voters) one = {.id = one.id, .observer = one.observer || is_missing(one), .address = one.address};
      founding_.members.members.push_back(one);
    }
  }

  void print_nodes(const backup::restore_plan& plan) const {
    const auto extent = [](zxid_t last) {
      return last == 0 ? " has no data\n" : " has a history up to " + to_hex(last) + "\n";
    };
    for (const auto& one : nodes_.states())
      std::cout << name_of(one.id) << (one.serving ? " serves, and" : "") << extent(one.data.last);
    for (const auto& [id, why] : nodes_.absent())
      std::cout << backup::node_list_text({id}) << " is unreachable: " << why << "\n";
    if (nodes_.find(node_.id) != nullptr) return;
    for (const auto& old : plan.replaced)
      std::cout << old.directory.string() << (old.last ? extent(*old.last) : " cannot be read: " + old.problem + "\n");
  }

  void print_plan(const backup::restore_plan& plan, const backup::lineage& source) const {
    const auto& point = plan.point;
    auto newest = point.left_out_until;
    std::vector<node_id> of_other_history;
    for (const auto& one : nodes_.states()) {
      if (backup::same_timeline(source, {one.data.history, one.data.mark}))
        newest = std::max(newest, one.data.last);
      else if (one.data.last != 0)
        of_other_history.push_back(one.id);
    }
    if (nodes_.find(node_.id) == nullptr)
      for (const auto& old : plan.replaced) newest = std::max(newest, old.last.value_or(0));
    std::cout << "\nPlan: restore " << counted(point.znodes, "znode") << " into " << node_.data_dir.string()
              << (is_standalone() ? ".\n" : ", and let the reachable nodes copy them.\n");
    print_restore_point(point);
    std::cout << "Lost: "
              << (newest > point.zxid ? "the later transactions, at least up to " + to_hex(newest) : "any later write");
    if (!of_other_history.empty())
      std::cout << "; the different history of " << backup::node_list_text(of_other_history);
    if (nodes_.find(node_.id) == nullptr && !plan.replaced.empty())
      std::cout << "; anything else that only the present data of " << own_name() << " has";
    std::cout << "; all sessions and ephemeral znodes.\nThe present files move to DATA-DIR/before-TIME.\n";
    if (of_other_history.empty() && point.left_out_until == 0 && point.continued_from.empty() && newest > point.zxid)
      std::cout << "To keep what only the nodes have, name a later moment, such as --to-zxid=" << to_hex(newest)
                << ".\n";
    if (nodes_.absent().size() > nodes_.absent().count(node_.id))
      std::cout
          << "Make sure that the unreachable nodes are down: behind a network partition they may go on serving.\n"
             "They join when they start without data, or after `touch DATA-DIR/resync`. Otherwise they are fenced.\n";
  }

  void require_consent() const {
    const bool serves = is_standalone() ? runs_ : std::ranges::any_of(nodes_.states(), &orders::node_state::serving);
    if (serves && !consent_.replaces_serving)
      throw usage_error(
          "the ensemble still serves. Nothing was changed; add --replace to give up its present tree, or bring back "
          "single znodes with `troupe undelete`");
    if (consent_.yes) return;
    std::cout << "Restore? [y/N] " << std::flush;
    std::string answer;
    if (!std::getline(std::cin, answer) || (answer != "y" && answer != "yes"))
      throw std::runtime_error("nothing was changed; --yes carries out the plan without asking");
  }

  /// Restored data fences the old nodes, so a quorum that has formed while the operator read the plan must stop the restore.
  void require_still_no_quorum() {
    backup::reachable_nodes now(env_, channel_);
    now.survey(channel_.members());
    if (std::ranges::any_of(now.states(), &orders::node_state::serving))
      throw std::runtime_error("the ensemble serves again. Nothing was changed; see `troupe status`");
  }

  /// Returns the mark of the new ensemble. This node stays paused until the others have let go of the old one.
  std::string replace_data(const backup::ensemble_restore& operation) {
    std::cout.flush();
    if (!is_standalone() && !consent_.replaces_serving) require_still_no_quorum();
    nodes_.claim(node_.id);
    const paused_node paused(node_.data_dir);
    if (paused.was_running() != runs_)
      throw std::runtime_error(own_name() +
                               " has started or stopped meanwhile. Nothing was changed; run this command again");
    bool is_new = false;
    const auto on_written = [&](const backup::written_directory& made, const auto&) {
      is_new = made.set_aside.empty();
    };
    const auto result =
        with_progress("restoring", [&](const auto& told) { return operation.execute(told, on_written); });
    if (is_new) give_to_service_user(node_.data_dir, place_);
    if (!is_standalone()) record_members(make_zxid(backup::parse_restore_id(result.mark).epoch.value(), 1));
    nodes_.make_follow(node_.id, {result.history, result.mark}, founding_.members, true, founding_.wanted_voters);
    return result.mark;
  }

  void record_members(zxid_t origin) const {
    const auto& data = node_.data_dir;
    auto& disk = persistence::system_medium();
    if (founding_.members.voters() > 1) persistence::write_origin(data, {origin, true}, disk);
    backup::record_order(founding_, data, node_.membership(), disk);
    for (const auto* name : {persistence::origin_file, persistence::members_file, persistence::last_order_file})
      if (disk.exists(data / name)) persistence::inherit_owner(data / name, data);
  }

  /// A standalone node has no peer port. A new session is a write.
  void await_session() const {
    ensemble_options own;
    own.node = place_.source;
    const auto options = own.connection();
    const auto due_ms = env_.now_ms() + backup::reachable_nodes::default_timeout_ms / 5;
    for (;;) {
      try {
        const client connected(options);
        return;
      } catch (const std::runtime_error& e) {
        if (env_.now_ms() > due_ms)
          throw std::runtime_error(std::string("the data is restored, but the node opens no session: ") + e.what() +
                                   "; see its server log");
      }
      env_.sleep_ms(backup::reachable_nodes::poll_ms);
    }
  }

  void finish(const std::string& mark) {
    if (!runs_) {
      std::cout << "Restored. Start " << own_name()
                << (is_standalone() ? ".\n" : " first, and then the other nodes.\n");
      return;
    }
    if (is_standalone())
      await_session();
    else
      nodes_.await_write(mark);
    std::cout << "Restored: the ensemble serves, and has committed a write.\n";
  }

  backup::environment& env_;
  const backup_place& place_;
  const node_config& node_;
  restore_consent consent_;
  running_nodes channel_;
  backup::reachable_nodes nodes_;
  bool runs_ = false;
  orders::order founding_{.what = orders::verb::found};
};

}  // namespace

void restore_ensemble(backup::environment& env, const backup_place& place, backup::restore_request request,
                      restore_consent consent) {
  require_owner_rights(*place.node);
  restore_procedure(env, place, consent).run(std::move(request));
}

}  // namespace troupe::tools
