#pragma once
/// Looks for planted bugs with the simulator, on several processes.

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "simulator/campaign.hpp"
#include "tests/bugs/planted_bug.hpp"

namespace troupe::bugs {

struct search {
  planted_bug bug = planted_bug::none;
  std::string scenario;              ///< the selection of sim::draw_scenario
  std::uint64_t recorded_seed = 0;   ///< is tried first; 0: none
  std::uint64_t limit = 0;           ///< so many seeds follow
  std::filesystem::path file;        ///< in `planted/` of the sources, not of their copy
  std::set<std::string> disabled{};  ///< checks of the simulator, and rules of the history without their prefix

  std::uint64_t tried = 0;  ///< of `limit`
  std::optional<sim::finding> found{};

  std::string name() const { return file.stem(); }
};

struct bank_settings {
  std::uint64_t from = 1;  ///< the first seed of a search
  int jobs = 1;
  std::chrono::steady_clock::time_point until;  ///< no round of a search begins after this
  bool trace = false;                           ///< of the runs with a bug, to stderr
};

class bank {
 public:
  using listener = std::function<void(const search&)>;

  explicit bank(const bank_settings& settings) : settings_(settings) {}

  /// A seed finds a bug if it fails with the bug and passes without it. The searches advance together in rounds, so a lost
  /// bug takes no time from the others.
  void look_for(std::vector<search>&, const listener& on_found);

  /// Seeds that have failed without any bug. Each was printed.
  std::size_t failed_controls() const;

 private:
  using run_id = std::pair<std::string, std::uint64_t>;  ///< scenario and seed
  struct attempt {
    run_id id;
    search* of = nullptr;  ///< null: a control run, without a bug
  };

  void add_attempts(search&, std::vector<attempt>& round) const;
  void run_round(std::vector<attempt>, const listener& on_found);
  void run_controls(const std::set<run_id>&);
  std::vector<sim::report> run_all(const std::vector<attempt>&) const;

  bank_settings settings_;
  std::map<run_id, sim::report> controls_;  ///< their counts name the bugs whose plants were reached
};

}  // namespace troupe::bugs
