/// Looks for every planted bug with the simulator. Exit code 1: a bug was missed, or a seed fails without any bug.

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <thread>

#include "tests/bugs/bank.hpp"

namespace troupe::bugs {

namespace {

struct arguments {
  bank_settings settings{.jobs = static_cast<int>(std::max(1U, std::thread::hardware_concurrency())), .until = {}};
  std::vector<std::string> bugs;
  std::string scenario;
  std::optional<std::uint64_t> limit;
  unsigned minutes = 10;
  bool records = false;
  bool matrix = false;
};

void add_options(CLI::App& command, arguments& to) {
  command.add_flag("--check")->description("tries each bug's recorded seed, and searches if that passes (the default)");
  command.add_flag("--record", to.records, "writes the scenario and the seed that found a bug into the bug's file");
  command.add_flag("--matrix", to.matrix, "looks twice more for each bug, without the checks that have found it");
  command.add_option("--bug", to.bugs, "looks only for these bugs");
  command.add_option("--scenario", to.scenario, "searches in this scenario instead of the bug's own; `any`: in all");
  command.add_option("--from", to.settings.from, "first seed of a search (default: 1)")->check(CLI::PositiveNumber);
  command.add_option("--limit", to.limit, "number of seeds of a search (default: the bug's own)");
  command.add_option("--minutes", to.minutes, "ends the searches after this time (default: 10)");
  command.add_option("--jobs", to.settings.jobs, "number of processes (default: all CPUs)")->check(CLI::Range(1, 1024));
  command.add_flag("--trace", to.settings.trace, "prints each step of the runs with a bug to standard error");
}

std::vector<search> searches_of(const arguments& given) {
  std::vector<search> all{
#include "tests/bugs/searches.inc"
  };
  for (const auto& name : given.bugs)
    if (std::ranges::count(all, name, &search::name) == 0)
      throw std::invalid_argument("no planted bug has the name " + name);
  if (!given.bugs.empty())
    std::erase_if(all, [&](const search& one) { return std::ranges::count(given.bugs, one.name()) == 0; });
  for (auto& one : all) {
    one.limit = given.limit.value_or(one.limit);
    if (!given.scenario.empty()) one.scenario = given.scenario == "any" ? "" : given.scenario;
    sim::draw_scenario(1, one.scenario);  // An unknown name throws here, and not in each worker process.
  }
  return all;
}

std::string scenario_found_in(const search& one) { return sim::draw_scenario(one.found->seed, one.scenario).name(); }

void print_row(const search& one) {
  constexpr std::size_t width = 150;
  const auto& [seed, check, what] = *one.found;
  std::cout << fmt::format("| {} | `{}` | {} | {}{} | {} |", one.name(), check, scenario_found_in(one), seed,
                           seed == one.recorded_seed ? "" : " (new)", what.substr(0, std::min(what.find('\n'), width)))
            << std::endl;
}

void record_seed(const search& one) {
  std::ifstream in(one.file);
  std::string text;
  for (std::string line; std::getline(in, line); text += line + '\n') {
    if (line.starts_with("scenario = ")) line = fmt::format("scenario = \"{}\"", scenario_found_in(one));
    if (line.starts_with("seed = ")) line = fmt::format("seed = {}", one.found->seed);
  }
  if (!in.eof() || !(std::ofstream(one.file) << text << std::flush))
    throw std::runtime_error("cannot rewrite " + one.file.string());
}

void look_with_other_checks(bank& runs, std::vector<search>& all) {
  std::erase_if(all, [](const search& one) { return !one.found; });
  for (auto& one : all) {
    const auto found = *std::exchange(one.found, {});
    one.disabled.insert(found.check.substr(found.check.find('/') + 1));
    one.recorded_seed = found.seed;
    one.tried = 0;
  }
  std::cout << "\nWithout the checks above:\n";
  runs.look_for(all, print_row);
}

int look(arguments given) {
  auto all = searches_of(given);
  given.settings.until = std::chrono::steady_clock::now() + std::chrono::minutes(given.minutes);
  bank runs(given.settings);
  std::cout << "| bug | found by | scenario | seed | |\n|--|--|--|--|--|" << std::endl;
  runs.look_for(all, [&](const search& one) {
    print_row(one);
    if (given.records) record_seed(one);
  });
  int missed = 0;
  for (const auto& one : all) {
    if (one.found) continue;
    ++missed;
    std::cout << fmt::format("{} was not found in {} of {} seeds; go on with --bug {} --from {}\n", one.name(),
                             one.tried, one.limit, one.name(), given.settings.from + one.tried);
  }
  const auto has_moved = [](const search& one) { return one.found && one.found->seed != one.recorded_seed; };
  if (!given.records && std::ranges::any_of(all, has_moved)) std::cout << "To keep the new seeds, add --record.\n";
  for (int left = given.matrix ? 2 : 0; left > 0; --left) look_with_other_checks(runs, all);
  std::cout << missed << " bugs were missed; " << runs.failed_controls() << " seeds fail without any bug\n";
  return missed != 0 || runs.failed_controls() != 0 ? 1 : 0;
}

}  // namespace

}  // namespace troupe::bugs

int main(int argc, char** argv) try {
  CLI::App command("Looks for the bugs of tests/bugs/planted with the simulator.");
  troupe::bugs::arguments given;
  troupe::bugs::add_options(command, given);
  try {
    command.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return command.exit(error) == 0 ? 0 : 2;
  }
  return troupe::bugs::look(given);
} catch (const std::exception& error) {
  std::cerr << "bug_bank: " << error.what() << "\n";
  return 2;
}
