#include "tools/commands/data/migrate_back.hpp"

#include <algorithm>
#include <iostream>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "migration/zookeeper/layout.hpp"
#include "migration/zookeeper/server_fence.hpp"
#include "persistence/store/medium.hpp"
#include "persistence/store/new_file.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/data/local_export_site.hpp"
#include "tools/commands/data/way_back_text.hpp"
#include "tools/commands/data/zookeeper_export.hpp"
#include "tools/migration/system_environment.hpp"

namespace troupe::tools {

namespace {

constexpr auto has_returned_text =
    "ZooKeeper serves the export, and the nodes have released their clients. They will serve none again; stop them.";

void print_step(const std::string& line) { std::cout << line << std::endl; }

void cancel_way_back(migration::way_back& steps, commit::way_back_answer now, const way_back_options& o) {
  const auto held = now.hold;
  std::optional<local_export_site> site;
  if (!o.zookeeper_dirs.empty() && zookeeper::read_export_mark(o.zookeeper_dirs.front())) {
    site.emplace(o.zookeeper_dirs);
    migration::require_no_later_writes(*site, now);
    if (!o.consent.is_dry_run) site->folders().lock();
  }
  if (held) {
    steps.check_cancel(*held);
    std::cout << (held->is_in_place() ? "No node was found replaced"
                                      : "No server accepts connections at " + held->servers)
              << ". Cancel only if ZooKeeper has never run on the export, and will not start by itself.\n";
    if (!o.consent.ask("Let Troupe accept writes again?")) return;
    now = steps.cancel(*held);
    std::cout
        << "The hold is cancelled, and Troupe accepts writes. "
        << (held->is_in_place()
                ? "Do not start ZooKeeper. Run this command beside every node that has the export, to remove it.\n"
                : "Delete the export and its copies: it is outdated.\n");
  } else {
    std::cout << "The ensemble has no hold.\n";
  }
  if (!site && (!held || held->is_in_place()))
    std::cout
        << "No export was found on this machine. If it has one, give the same `zookeeper-dirs` as for the export.\n";
  if (site && !o.consent.is_dry_run && migration::withdraw_outdated(*site, now))
    std::cout << "The outdated export is removed from " << site->name() << ", which is as it was before.\n";
}

/// Finds what would fail only after the writes have stopped. An earlier export of the same hold may be written again.
void check_export_directory(const way_back_options& o, const commit::way_back_answer& now) {
  const auto& held = now.hold;
  const bool is_own = held && zookeeper::newest_file_zxid(o.into, "snapshot.") == held->export_zxid() &&
                      zookeeper::newest_file_zxid(o.into, "log.") == 0;
  if (zookeeper::holds_zookeeper(o.into) && !is_own)
    throw usage_error(o.into.string() + ": already contains ZooKeeper data; name an empty directory");
  zookeeper::require_export_space(o.into, migration::export_bytes(now));
  if (o.consent.is_dry_run) return;
  std::filesystem::create_directories(o.into / "version-2");
  const persistence::new_file trial(o.into / "version-2" / "currentEpoch");
}

void check_export_site(local_export_site& site, const commit::way_back_answer& now, const way_back_options& o) {
  if (o.are_dirs_of_zoo_cfg && !site.folders().is_used())
    throw usage_error(site.name() +
                      " has no folder version-2, so ZooKeeper may look for its data elsewhere. Name its dataDir, and "
                      "its dataLogDir if it has one: --set='zookeeper-dirs=[\"DATA-DIR\", \"LOG-DIR\"]'");
  site.folders().check();
  migration::require_no_later_writes(site, now);
  const auto mark = site.mark();
  if (!mark || !now.hold || mark->hold != now.hold->began) {
    site.require_stopped();
    zookeeper::require_export_space(site.folders().data_dir(), migration::export_bytes(now));
  } else if (site.newest_log() != 0) {
    throw usage_error(
        "an earlier run has left ZooKeeper's old transaction log beside the export: move the log files out of " +
        (o.zookeeper_dirs.back() / "version-2").string());
  }
  if (!mark && site.newest_log() == 0 && zookeeper::holds_zookeeper(site.folders().data_dir()))
    complain("no transaction log was found for " + site.name() +
             ". If ZooKeeper has a dataLogDir that `zookeeper-dirs` lacks, move its version-2 away");
  if (!o.consent.is_dry_run) site.folders().lock();
}

/// Returns a warning for the swap, or an empty string.
std::string compare_voters(const way_back_options& o) {
  if (!migration::could_both_serve(o.listed_members, o.present_members)) return {};
  const auto problem = "zoo.cfg lists the servers " + zab::ids_text(o.listed_members) + ", but the members are now " +
                       zab::ids_text(o.present_members) +
                       ", so ZooKeeper and the nodes could both have a quorum during the swap. Put the present members "
                       "into zoo.cfg. Or ";
  const std::string stop = "stop all nodes before you start any ZooKeeper server";
  if (!o.swaps_at_once) throw usage_error(problem + "add --all-at-once, and " + stop);
  return problem + stop;
}

void require_same_demands(const way_back_options& o) {
  if (!o.dropped_demands || o.dropped_demands->empty() || o.accepts_open_access) return;
  throw usage_error(
      "this node demands " + joined(*o.dropped_demands, " and ") +
      " of its clients, but ZooKeeper's zoo.cfg and known system properties do not. Put the same demand into "
      "zoo.cfg or its files, or name ZooKeeper's properties with -D. To return to a more open ZooKeeper, add "
      "--accept-open-access");
}

/// If ZooKeeper has replaced the nodes' quorum, this machine's export shows whether it serves old data.
commit::way_back_answer survey_nodes(migration::way_back_environment& env, migration::way_back& steps,
                                     const way_back_options& o) try {
  return steps.survey();
} catch (const migration::refused& e) {
  // A node that serves has refused for another reason, such as a wrong password, and the fence must stay.
  const auto has_serving_node = [&](const std::string& address) {
    const auto server = env.ask_successor(address);
    return server.is_troupe && !server.mode.empty();
  };
  if (!o.zookeeper_dirs.empty() && zookeeper::read_fence(o.zookeeper_dirs.front()) &&
      std::ranges::none_of(env.node_addresses(), has_serving_node))
    throw usage_error(std::string(e.what()) +
                      "\nZooKeeper cannot start on this machine yet. Once it serves the export "
                      "on the others, remove the file version-2 from its dataDir and dataLogDir");
  const auto mark = o.zookeeper_dirs.empty() ? std::nullopt : zookeeper::read_export_mark(o.zookeeper_dirs.front());
  if (!mark) throw;
  for (const auto& address : env.node_addresses()) {
    const auto server = env.ask_successor(address);
    if (server.mode.empty() || server.is_troupe || server.zxid >= mark->zxid) continue;
    throw usage_error("ZooKeeper serves old data at " + address + ": its zxid " + to_hex(server.zxid) +
                      " is below the export " + to_hex(mark->zxid) +
                      ". Stop its servers at once, move all files out of their version-2 folders, start the nodes, and "
                      "run this command on every machine");
  }
  throw;
}

/// Returns nothing if the command has no more to do.
std::optional<tree::hold> hold_writes(migration::way_back& steps, const commit::way_back_answer& now,
                                      const way_back_options& o) {
  if (now.hold) print_step("The ensemble holds its writes already.");
  if ((!now.hold || o.consent.is_dry_run) && !o.consent.ask("Hold all writes now?")) return {};
  auto held = steps.hold(o.servers);
  if (held.has_returned) {
    print_step(has_returned_text);
    return {};
  }
  if (now.hold && now.hold->began != held.began)
    complain("the earlier hold was cancelled meanwhile, so its export is outdated");
  if (!now.hold) print_step("The ensemble holds its writes.");
  steps.await_reconnects(held);
  return held;
}

/// The errors of the nodes say this themselves, but those of the disk do not.
void with_hold_advice(const std::function<void()>& step) {
  const std::string advice =
      "\nAll writes are still held. Correct that and run this command again, or run it with --cancel to stay with "
      "Troupe";
  try {
    step();
  } catch (const persistence::storage_error& e) {
    throw std::runtime_error(e.what() + advice);
  } catch (const std::filesystem::filesystem_error& e) {
    throw std::runtime_error(e.what() + advice);
  }
}

void export_hold_into(const std::filesystem::path& directory, migration::way_back& steps, const tree::hold& held) {
  with_hold_advice([&] {
    const auto pages = steps.read_pages(held);
    write_zookeeper_files(directory, held.export_zxid(), held.export_epoch,
                          [&](const auto& piece) { return zookeeper::write_snapshot(pages, piece); });
  });
}

void go_back_in_place(migration::way_back_environment& env, migration::way_back& steps,
                      const commit::way_back_answer& now, const way_back_options& o) {
  const auto swap_warning = compare_voters(o);
  require_same_demands(o);
  o.ttls.require_for(now.ttl_znodes);
  std::optional<local_export_site> site;
  if (o.into.empty())
    check_export_site(site.emplace(o.zookeeper_dirs), now, o);
  else
    check_export_directory(o, now);
  if (!now.hold) print_in_place_plan(now, o);
  if (!swap_warning.empty()) complain(swap_warning);
  const auto held = hold_writes(steps, now, o);
  if (!held) return;
  const auto name = "The export " + to_hex(held->export_zxid());
  if (site) {
    with_hold_advice([&] { steps.export_to(*site, *held); });
    print_step(name + " is in place in " + site->name() + ". Its owner is " + site->owner() +
               "; ZooKeeper must be able to write there.");
  } else {
    export_hold_into(o.into, steps, *held);
    print_step(
        name +
        " is not in place yet: empty version-2 in ZooKeeper's dataDir and dataLogDir, and copy it into the first.");
  }
  print_in_place_steps(!o.lists_nodes && env.node_addresses().size() == 1, o.unit);
  if (!swap_warning.empty()) print_step("Do not swap one by one: " + swap_warning + ".");
}

void go_back_elsewhere(migration::way_back_environment& env, migration::way_back& steps,
                       const commit::way_back_answer& now, const way_back_options& o) {
  // The directory may be the dataDir of a server that has started meanwhile.
  const auto listens = [&](const endpoint& port) {
    return env.probe_port(port).is == migration::port_state::kind::listens;
  };
  const bool exports = !o.into.empty() && !(zookeeper::holds_zookeeper(o.into) && now.hold &&
                                            std::ranges::any_of(migration::parse_client_ports(o.servers), listens));
  if (exports) o.ttls.require_for(now.ttl_znodes);
  if (exports) check_export_directory(o, now);
  if (!now.hold) print_way_back_plan(now, o);
  const auto held = hold_writes(steps, now, o);
  if (!held) return;
  if (exports) {
    export_hold_into(o.into, steps, *held);
    print_start_commands(o.into, o.servers);
  }
  if (o.no_wait)
    return print_step("The hold lasts until ZooKeeper serves the export, or until you run this command with --cancel.");
  print_step("Waiting for ZooKeeper. The hold outlasts this command; to stay with Troupe, run it with --cancel.");
  steps.await_return(*held);
  print_step(has_returned_text);
}

}  // namespace

void migrate_back(migration::way_back_environment& env, way_back_options o) try {
  constexpr std::size_t max_list_bytes = 700;  // The order must fit the first frame of a connection.
  if (!o.servers.empty() && (migration::parse_client_ports(o.servers).empty() || o.servers.size() > max_list_bytes))
    throw usage_error(
        "migrate back: --zookeeper must be a list of HOST:PORT without blanks, of at most 700 characters");
  migration::system_timer clock;
  const migration::cut_over_options options{clock, std::chrono::seconds(o.timeout_s), false, print_step};
  migration::way_back steps(env, options, persistence::system_medium().fresh_id(), o.stopped);
  const auto now = survey_nodes(env, steps, o);
  if (o.cancels) return cancel_way_back(steps, now, o);
  if (now.hold && now.hold->has_returned) return print_step(has_returned_text);
  if (o.is_in_place || steps.names_the_nodes(o.servers)) o.servers = tree::servers_in_place;
  if (o.servers.empty() && now.hold) o.servers = now.hold->servers;
  steps.check(now, o.servers);
  if (o.servers == tree::servers_in_place) return go_back_in_place(env, steps, now, o);
  if (!now.hold && (o.servers.empty() || o.into.empty()))
    throw usage_error(
        "migrate back: the ensemble has no hold. To begin one, give --in-place if ZooKeeper is to take the nodes' "
        "addresses. Otherwise give its client ports in --zookeeper, and an empty directory for the export in --into");
  go_back_elsewhere(env, steps, now, o);
} catch (const migration::refused& e) {
  throw usage_error(e.what());
}

}  // namespace troupe::tools
