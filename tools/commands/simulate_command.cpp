/// `troupe simulate`: ensembles on virtual time, with faults drawn from seeds.

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <iostream>
#include <memory>
#include <stdexcept>

#include "simulator/campaign.hpp"
#include "simulator/checks.hpp"
#include "simulator/fault_kinds.hpp"
#include "simulator/history/check.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

namespace {

struct simulate_options {
  std::string seeds = "1..1000";  ///< "a..b" or "a"
  int jobs = 1;                   ///< processes
  double minutes = 0;             ///< 0: until all seeds are done
  std::vector<std::string> without, disable;
  std::string only;
  bool twice = false, trace = false, list = false;
};

constexpr std::size_t failures_explained = 3;

void list_checks() {
  std::cout << "Invariants, after every step:\n";
  for (auto& c : sim::checks()) std::cout << "  " << c.name << "\n      " << c.sentence << "\n";
  std::cout << "Checks of the client history, at the end:\n";
  for (auto& r : history::rules()) std::cout << "  " << r.name << "\n      " << r.sentence << "\n";
  std::cout << "Kinds of faults:\n ";
  for (auto& k : sim::all_fault_kinds()) std::cout << " " << k;
  std::cout << "\n";
}

void require_known(const simulate_options& o) {
  auto& kinds = sim::all_fault_kinds();
  for (auto& k : o.without)
    if (std::find(kinds.begin(), kinds.end(), k) == kinds.end())
      throw usage_error("--without: '" + k + "' is not a kind of fault (`troupe simulate --list` names them)");
  if (!o.only.empty() && std::find(kinds.begin(), kinds.end(), o.only) == kinds.end())
    throw usage_error("--only: '" + o.only + "' is not a kind of fault (`troupe simulate --list` names them)");
  for (auto& d : o.disable) {
    bool known = std::any_of(sim::checks().begin(), sim::checks().end(), [&](auto& c) { return d == c.name; }) ||
                 std::any_of(history::rules().begin(), history::rules().end(), [&](auto& r) { return d == r.name; });
    if (!known) throw usage_error("--disable: '" + d + "' is not a check (`troupe simulate --list` names them)");
  }
}

/// Exit code 1: a seed failed.
int simulate_command(const simulate_options& o) {
  if (o.list) return list_checks(), 0;
  require_known(o);
  sim::campaign c;
  if (!sim::parse_seeds(o.seeds, c.first, c.last))
    throw usage_error("seeds must be a number or an ascending range such as 1..1000, not '" + o.seeds + "'");
  if (o.jobs < 1 || o.jobs > 1024) throw usage_error("--jobs must be from 1 to 1024");
  if (!std::isfinite(o.minutes) || o.minutes < 0) throw usage_error("--minutes must be 0 (no limit) or more");
  c.jobs = c.first == c.last ? 0 : o.jobs;  // one seed: here, for a debugger
  c.minutes = o.minutes;
  c.without = o.without;
  c.only = o.only;
  c.disabled.insert(o.disable.begin(), o.disable.end());
  c.twice = o.twice, c.trace = o.trace;
  if (c.first != c.last && !c.trace) c.progress = isatty(STDERR_FILENO) ? sim::progress::bar : sim::progress::lines;
  auto r = sim::run(c);
  sim::print(std::cout, c, r);
  for (std::size_t i = 0; i < std::min(r.findings.size(), failures_explained); ++i)
    sim::explain(std::cout, c, r.findings[i]);
  for (auto i = failures_explained; i < r.findings.size(); ++i)
    std::cout << "seed " << r.findings[i].seed << " broke " << r.findings[i].check << "\n";
  if (r.seeds == 0 && !o.only.empty()) throw std::runtime_error("no seed with the fault '" + o.only + "' was run");
  if (r.seeds == 0) throw std::runtime_error("--minutes elapsed before the first seed: nothing was run");
  return r.findings.empty() ? 0 : 1;
}

}  // namespace

run_command add_simulate(CLI::App& app) {
  auto options = std::make_shared<simulate_options>();
  auto* command = app.add_subcommand(
      "simulate",
      "Simulates ensembles in this process on virtual time, with faults drawn from a seed, and checks\n"
      "every step and the client history. The same seed always gives the same run.");
  auto* one_seed = command->add_option("--seed", options->seeds, "runs this seed")->type_name("S");
  command->add_option("--seeds", options->seeds, "runs the seeds from A to B (default: 1..1000)")
      ->type_name("A..B")
      ->excludes(one_seed);
  command->add_option("--jobs", options->jobs, "number of worker processes (default: 1)")->type_name("N");
  command->add_option("--minutes", options->minutes, "starts no new seed after this many minutes")->type_name("M");
  command->add_option("--without", options->without, "disables a kind of fault; repeatable")
      ->type_name("KIND")
      ->allow_extra_args(false);
  command->add_option("--only", options->only, "skips the seeds without this kind of fault")->type_name("KIND");
  command->add_option("--disable", options->disable, "disables an invariant or rule; repeatable")
      ->type_name("CHECK")
      ->allow_extra_args(false);
  command->add_flag("--twice", options->twice, "runs each seed twice and compares the traces");
  command->add_flag("--trace", options->trace, "prints a trace of events to standard error");
  command->add_flag("--list", options->list, "lists the invariants, the rules and the kinds of faults");
  return [options] { return simulate_command(*options); };
}

}  // namespace troupe::tools
