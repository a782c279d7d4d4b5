#include "simulator/faults/fault_kinds.hpp"

#include <algorithm>
#include <iterator>
#include <stdexcept>
#include <utility>

namespace troupe::sim {

namespace {

struct kind {
  const char* name;
  int options::*rate;
  int most;  ///< that a seed draws; 0: options.cpp does it in a way of its own
};

constexpr kind kinds[] = {
    {"break-link", &options::break_link, 1500},
    {"partition", &options::partition, 800},
    {"one-way", &options::one_way, 800},
    {"clog", &options::clog, 1500},
    {"cut-client", &options::cut_client, 1500},
    {"repeat-vote", &options::repeat_vote, 3000},
    {"crash", &options::crash, 1200},
    {"crash-all", &options::crash_all, 200},
    {"stop", &options::stop, 500},
    {"rolling-restart", &options::rolling_restart, 200},
    {"upgrade", &options::upgrade, 0},
    {"pause", &options::pause, 800},
    {"crash-in-write", &options::crash_in_write, 1200},
    {"drift", &options::drift_percent, 0},
    {"wall-jump", &options::wall_jump, 500},
    {"freeze-clock", &options::freeze_clock, 400},
    {"stall", &options::stall, 500},
    {"slow-disk", &options::slow_disk, 400},
    {"io-error", &options::io_error, 400},
    {"disk-full", &options::disk_full, 200},
    {"small-disk", &options::small_disk, 0},
    {"small-memory", &options::small_memory, 0},
    {"rot", &options::rot, 300},
    {"wipe", &options::wipe, 150},
    {"lost-commit", &options::lost_commit, 200},
    {"freeze-leader", &options::freeze_leader, 400},
    {"move-client", &options::move_client, 3000},
    {"wipe-behind", &options::wipe_behind, 300},
    {"older-copy", &options::older_copy, 300},
    {"rot-apart", &options::rot_apart, 150},
    {"maroon", &options::maroon, 0},
    {"hide-elected", &options::hide_elected, 60},
    {"fail-truncation", &options::fail_truncation, 100},
    {"crash-in-copy", &options::crash_in_copy, 20},
    {"change-members", &options::change_members, 800},
    {"hand-over", &options::hand_over, 800},
    {"operator", &options::operate, 0},
    {"recovery", &options::recovery, 0},
};

constexpr std::pair<const char*, std::int64_t options::*> delays[] = {
    {"slow-frames", &options::slow_us},
    {"slow-sync", &options::slow_sync_us},
};

}  // namespace

const std::vector<std::string>& all_fault_kinds() {
  static const auto names = [] {
    std::vector<std::string> out;
    for (auto& k : kinds) out.emplace_back(k.name);
    for (auto& d : delays) out.emplace_back(d.first);
    return out;
  }();
  return names;
}

std::vector<std::string> fault_kinds(const options& o) {
  std::vector<std::string> out;
  for (auto& k : kinds)
    if (o.*k.rate) out.emplace_back(k.name);
  for (auto& d : delays)
    if (o.*d.second) out.emplace_back(d.first);
  return out;
}

void switch_off(options& o, const std::string& name) {
  for (auto& k : kinds)
    if (name == k.name) return void(o.*k.rate = 0);
  for (auto& d : delays)
    if (name == d.first) return void(o.*d.second = 0);
  throw std::invalid_argument("'" + name + "' is no kind of fault");
}

void draw_rates(options& o, bool few) {
  for (auto& k : kinds) {
    if (k.most == 0) continue;
    random_stream chance(o.seed, std::string("rate of ") + k.name);
    o.*k.rate = chance.one_in(few ? 5 : 2) ? chance.between<int>(k.most / 10 + 1, k.most) : 0;
  }
}

void divide_rates(options& o, int divisor) {
  for (auto& k : kinds)
    if (k.most != 0) o.*k.rate /= divisor;
}

fault::fault(const world& w, int options::*which)
    : chance(w.chance_of(
          std::find_if(std::begin(kinds), std::end(kinds), [&](auto& k) { return k.rate == which; })->name)),
      rate_(w.set.*which) {}

}  // namespace troupe::sim
