// Seeds reach every scenario, fault, procedure and remedy. Each search ends once it has seen its events; the soak runs further seeds.

#include <doctest/doctest.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <set>
#include <thread>

#include "simulator/campaign.hpp"

namespace troupe::sim {

namespace {

using event_names = std::set<std::string>;

event_names fault_events() {
  return {"link broken",
          "partition",
          "one-way partition",
          "clog",
          "clog released",
          "client cut off",
          "repeated vote",
          "crash",
          "crash of all",
          "crash in a write",
          "crash in recovery",
          "stop",
          "rolling restart",
          "pause",
          "clock that drifts",
          "wall clock jump",
          "clock stands still",
          "input that waits for answers",
          "read that waits for memory",
          "request that waits for memory",
          "disk stalled",
          "slow disk",
          "delivered ahead of the disk",
          "committed before the leader",
          "disk: write error",
          "disk: sync error",
          "disk: disk full",
          "disk low on space",
          "disk filled by its node",
          "refused: no space",
          "refused: no permission",
          "request too large",
          "disk: commit lost",
          "disk: sector lost",
          "disk: sector kept",
          "disk: sector of an older write",
          "error of the disk in recovery",
          "rot",
          "rot on every node",
          "records mended",
          "damage healed at start",
          "damaged records wanted",
          "lost commit",
          "wipe",
          "wipe while another lags",
          "older copy put back",
          "older copy up to date",
          "minority left dead",
          "leader frozen",
          "client moved",
          "elected leader hidden",
          "crash in a copy",
          "truncation failed",
          "slow frame",
          "slow sync",
          "write during a flush",
          "session expired",
          "session re-attached",
          "watch event",
          "subscription told of a transaction",
          "subscription begun anew",
          "tree compared under way",
          "identity proved",
          "session overdue",
          "start of this release",
          "feature level raised",
          "feature level not raised",
          "subscription judged",
          "write settled as applied",
          "write sent again",
          "write reported as not applied",
          "persistent watch left again",
          "watch removed",
          "refused: quota",
          "logged in by SASL",
          "refused: wrong password",
          "node marooned",
          "marooned node restarted",
          "refused: no quorum",
          "session opened without a quorum",
          "session leaves orphans",
          "transaction without a session",
          "members in groups",
          "backups taken over",
          "repository loses an object"};
}

event_names command_events() {
  return {"command: backup now",
          "command: verify",
          "command: prune",
          "command: undelete",
          "command: check",
          "command: restore",
          "command: recover",
          "command killed",
          "undelete writes",
          "restore of a path",
          "check finds corrupt members",
          "time passes in a step of the worker",
          "log archived at a graceful stop",
          "worker of a replaced ensemble writes",
          "backup key changed",
          "backup of another ensemble kept apart",
          "ensemble replaced again",
          "fork starts a timeline",
          "faulty operation reported",
          "two writers report each other",
          "moment restored"};
}

event_names procedure_events() {
  return {"operator: add members",
          "operator: give a standalone node an address",
          "operator: remove a member",
          "operator: replace a member",
          "operator: shrink to one node",
          "operator: scale by member sync",
          "operator: promote or demote",
          "operator: move to another machine",
          "operator: move to another port",
          "operator: update files",
          "operator: change members by files",
          "operator: stop members",
          "operator: replace a disk",
          "operator: replace a disk in calm",
          "operator: lose a majority",
          "operator: auto-bootstrap = false",
          "operator: stop halfway",
          "operator: move by edited files",
          "operator: replace two machines",
          "retired machine booted",
          "earlier directory put back",
          "stray followed",
          "stray gave way",
          "recovered with a loss"};
}

event_names remedy_events() {
  return {"remedy: start nodes",       "remedy: repair network",    "remedy: check disk and connection",
          "remedy: free disk space",   "remedy: repair disk",       "remedy: repair checkpoint volume",
          "remedy: raise memory",      "remedy: renew certificate", "remedy: update members file",
          "remedy: promote observer",  "remedy: add voter",         "remedy: equalize votes",
          "remedy: repair repository", "remedy: repair files"};
}

/// The outcomes of the last phases, by their names.
std::map<std::string, event_names> phase_events() {
  return {
      {"bad-disk",
       {"writes beside a stalled leader's disk", "leadership left a slow disk", "leadership left a nearly full disk"}},
      {"gray-failure", {"lasting partial partition", "leader left with one peer", "stopped on the advice of status"}},
      {"clones",
       {"service after new addresses", "service after a move", "service after a rollback",
        "service after the return of the disk", "service after the remedy for a fork"}},
      {"lost-quorum",
       {"command: recover online", "two operators recover at once", "online recovery killed",
        "node dies in an online recovery", "online recovery starts a timeline"}},
      {"careless",
       {"careless restore", "careless restore refused", "careless recover refused", "careless restore without guards",
        "careless restore --into", "careless recover --in-place refused"}},
      {"full-disks",
       {"full disks: one volume", "full disks: the log has its own volume", "full disks: writes refused",
        "outdated data gave way to a snapshot", "full disks: follower returned", "disk: file compacted",
        "full disks: space returned", "full disks: locks granted beside another program",
        "full disks: service stopped"}},
      {"way-back", {"way back: returned", "way back: returned in place", "way back: cancelled"}}};
}

class seen_events {
 public:
  void run_seeds(const std::string& selection, std::uint64_t first, std::uint64_t last) {
    campaign seeds;
    seeds.scenario = selection;
    seeds.first = first;
    seeds.last = last;
    seeds.jobs = static_cast<int>(std::max(1U, std::thread::hardware_concurrency()));
    const auto result = run(seeds);
    print(std::cout, seeds, result);
    for (const auto& found : result.findings)
      FAIL_CHECK("--seed " << found.seed << " --scenario " << draw_scenario(found.seed, selection).name() << " broke "
                           << found.what);
    if (!result.findings.empty()) explain(std::cout, seeds, result.findings.front());
    for (const auto& [what, times] : result.counts)
      if (times != 0) seen_.insert(what);
  }

  /// Runs more seeds, up to `last`, only while an event is missing.
  void require(const event_names& wanted, const std::string& selection, std::uint64_t last, std::uint64_t first = 1) {
    constexpr std::uint64_t batch = 10;
    for (; first <= last && !std::ranges::includes(seen_, wanted); first += batch)
      run_seeds(selection, first, first + batch - 1);
    for (const auto& what : wanted) CHECK_MESSAGE(seen_.contains(what), what, " never happened");
  }

 private:
  event_names seen_;
};

TEST_CASE("the seeds pass, and every scenario, fault, procedure and remedy occurs" * doctest::test_suite("seeds")) {
  seen_events seen;
  for (const auto& [phase, outcomes] : phase_events()) seen.require(outcomes, phase, 500);
  seen.require(command_events(), "commands", 500);
  seen.require(procedure_events(), "procedures+none", 500);
  seen.require(remedy_events(), "remedies", 600);
  // A seed counts for its scenario only if its last phase has run.
  for (const auto& one : scenarios()) seen.require({"scenario " + one.name()}, one.name(), 100);
  seen.require(fault_events(), "", 2000, 201);  // The test sim/first_seeds runs those before.
}

}  // namespace

}  // namespace troupe::sim
