#include "tests/bugs/bank.hpp"

#include <algorithm>
#include <iostream>
#include <memory>

#include "simulator/workers.hpp"

namespace troupe::bugs {

namespace {

/// A control run shows which bugs a seed cannot find. That pays off if so many bugs would run the seed.
constexpr int bugs_worth_a_control = 3;

/// A rare bug needs certain options. A change of the product gives the recorded seed other events, but keeps those options.
std::uint64_t variant_of(std::uint64_t seed, std::uint64_t number) {
  constexpr std::uint64_t variants = 1'000'000;  // A seed has at most 18 digits.
  return seed % sim::variant_step + number % variants * sim::variant_step;
}

sim::report run_with(planted_bug bug, sim::stage& stage, const sim::options& options) {
  active_planted_bug = bug;
  for (auto& flag : reached_plants) flag = false;
  const auto result = sim::run(stage, options);
  sim::report report;
  if (!result.good) report.findings.push_back({options.seed, result.check, result.what});
  for (const auto& one : planted_bugs)
    if (reached_plants[static_cast<std::size_t>(one.bug)]) report.counts[std::string(one.name)] = 1;
  return report;
}

}  // namespace

void bank::look_for(std::vector<search>& all, const listener& on_found) {
  std::vector<attempt> round;
  for (auto& one : all)
    if (one.recorded_seed != 0) round.push_back({{one.scenario, one.recorded_seed}, &one});
  do {
    run_round(std::exchange(round, {}), on_found);
    if (std::chrono::steady_clock::now() >= settings_.until) return;
    for (auto& one : all)
      if (!one.found) add_attempts(one, round);
  } while (!round.empty());
}

void bank::add_attempts(search& one, std::vector<attempt>& round) const {
  // Most bugs need few seeds, so the rounds begin short.
  const auto length = settings_.jobs * std::min<std::uint64_t>(1 + one.tried / 20, 10);
  for (const auto end = std::min(one.limit, one.tried + length); one.tried < end; ++one.tried) {
    const auto number = settings_.from + one.tried;
    if (one.recorded_seed != 0) round.push_back({{one.scenario, variant_of(one.recorded_seed, number)}, &one});
    round.push_back({{one.scenario, number}, &one});
  }
}

void bank::run_round(std::vector<attempt> round, const listener& on_found) {
  std::map<run_id, int> bugs_of_run;
  std::set<run_id> shared;
  for (const auto& one : round)
    if (++bugs_of_run[one.id] == bugs_worth_a_control) shared.insert(one.id);
  run_controls(shared);
  std::erase_if(round, [&](const attempt& one) {
    return controls_.contains(one.id) && !controls_.at(one.id).counts.contains(one.of->name());
  });

  auto reports = run_all(round);
  std::set<run_id> failed;
  for (std::size_t i = 0; i < round.size(); ++i) {
    // A process may have been killed or starved from outside, so its end counts only if it repeats.
    const bool has_ended = !reports[i].findings.empty() && reports[i].findings.front().check == sim::process_check;
    if (has_ended) reports[i] = run_all({round[i]}).front();
    if (!reports[i].findings.empty()) failed.insert(round[i].id);
  }
  run_controls(failed);
  for (std::size_t i = 0; i < round.size(); ++i) {
    const auto& [id, of] = round[i];
    if (of->found || reports[i].findings.empty() || !controls_.at(id).findings.empty()) continue;
    of->found = reports[i].findings.front();
    of->found->seed = id.second;
    on_found(*of);
  }
}

void bank::run_controls(const std::set<run_id>& wanted) {
  std::vector<attempt> missing;
  for (const auto& id : wanted)
    if (!controls_.contains(id)) missing.push_back({id});
  const auto reports = run_all(missing);
  for (std::size_t i = 0; i < missing.size(); ++i) {
    const auto& [selection, seed] = missing[i].id;
    controls_[missing[i].id] = reports[i];
    for (const auto& failure : reports[i].findings)
      std::cout << "without any bug, --seed " << seed << " --scenario " << sim::draw_scenario(seed, selection).name()
                << " fails: " << failure.what << std::endl;
  }
}

std::vector<sim::report> bank::run_all(const std::vector<attempt>& all) const {
  std::vector<sim::report> reports(all.size());
  if (all.empty()) return reports;
  const auto make_runner = [&]() -> sim::seed_runner {
    auto system = std::make_shared<sim::stage_system>();
    auto stage = std::make_shared<sim::stage>(system->system);
    return [this, &all, system, stage](std::uint64_t index) {
      const auto& [id, of] = all[index];
      auto options = sim::random_options(id.second, id.first);
      if (of == nullptr) return run_with(planted_bug::none, *stage, options);
      options.trace = settings_.trace;
      options.disabled_checks = of->disabled;
      return run_with(of->bug, *stage, options);
    };
  };
  const auto keep = [&](std::uint64_t index, const sim::report& report) { reports[index] = report; };
  sim::run_on_processes({.first = 0, .last = all.size() - 1, .jobs = settings_.jobs}, make_runner, keep, [] {});
  return reports;
}

std::size_t bank::failed_controls() const {
  return std::ranges::count_if(controls_, [](const auto& one) { return !one.second.findings.empty(); });
}

}  // namespace troupe::bugs
