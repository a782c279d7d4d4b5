#include "tests/simulator/scripts/script.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <cstdlib>
#include <stdexcept>

#include "persistence/directory/small_files.hpp"
#include "persistence/lmdb/read_only_medium.hpp"
#include "server/node/start_data.hpp"
#include "tests/support/repeats.hpp"

namespace troupe::sim {

namespace {

constexpr int script_machines = 6;
constexpr std::int64_t supervision_interval_ms = 50;
constexpr std::size_t reported_lines = 60;

stage& script_stage() {
  static auto* system = new stage_system;  // It is never destroyed, because CAF would wait for the actors.
  static auto* one = new stage(system->system);
  return *one;
}

options options_of(const script_setup& setup, std::uint64_t seed) {
  options result;
  result.seed = seed;
  result.voters = setup.voters;
  result.spares = script_machines - setup.voters;
  // The script is the operator, so there are spare machines, and empty nodes wait before they bootstrap.
  result.operate = 1;
  result.upgrade = setup.is_upgraded ? 100 : 0;
  result.trace = std::getenv("TROUPE_SCRIPT_TRACE") != nullptr;
  return result;
}

/// Votes and connection attempts repeat many times a second, and would hide the steps.
std::string end_of_trace(const std::deque<std::string>& trace) {
  std::vector<std::string> lines;
  for (auto line = trace.rbegin(); line != trace.rend() && lines.size() < reported_lines; ++line)
    if (line->find(" ms vote ") == std::string::npos && line->find(" ms link ") == std::string::npos)
      lines.push_back(*line);
  return fmt::format("{}", fmt::join(lines.rbegin(), lines.rend(), "\n"));
}

}  // namespace

std::string node_list::text() const { return fmt::format("{}", fmt::join(begin(), end(), ", ")); }

std::string script::run(const script_setup& setup, const std::function<void(script&)>& steps) {
  const char* chosen = std::getenv("TROUPE_SCRIPT_SEED");
  const std::uint64_t first = chosen != nullptr ? std::stoull(chosen) : 1;
  const std::uint64_t last = chosen != nullptr ? first : repeats(3, 100);
  for (auto seed = first; seed <= last; ++seed) {
    script one(script_stage(), setup, seed);
    try {
      steps(one);
      one.judge_histories();
    } catch (const std::exception& error) {
      // An actor that has thrown a violation has also stopped its node, so the first violation is the cause.
      const auto& broken = one.world_.broken();
      return fmt::format(
          "{}\nThe trace ends with:\n{}\nFor the full trace, set TROUPE_SCRIPT_SEED={} TROUPE_SCRIPT_TRACE=1",
          broken ? broken->what() : error.what(), end_of_trace(one.world_.lines()), seed);
    }
  }
  return {};
}

script::script(stage& actors, const script_setup& setup, std::uint64_t seed)
    : world_(options_of(setup, seed)), nodes_(actors, world_) {
  world_.keep_trace(true);
  server_log_.emplace(world_, [this](const std::string& line) { log_lines_.push_back(line); });
  nodes_.clients_reach_strays = true;
  for (const auto id : nodes_.ids()) {
    at(id).in_service = false;
    at(id).file.members_from_file = setup.members_from_file;
  }
  // The world needs an event even while no node runs.
  world_.after(std::int64_t{1} << 50, [] {});
}

void script::step() {
  nodes_.step();
  status_.poll();
  if (world_.broken()) throw *world_.broken();  // NOLINT(bugprone-exception-copy-constructor-throws)
  if (world_.now_ms() < next_supervision_ms_) return;
  next_supervision_ms_ = world_.now_ms() + supervision_interval_ms;
  for (const auto id : nodes_.ids())
    if (at(id).in_service && !at(id).up) try_to_start(id);
}

void script::announce(const std::string& step) {
  world_.trace([&] { return "---- " + step; });
}

void script::pass(std::int64_t ms) {
  const auto end_us = world_.now_us() + 1000 * ms;
  world_.at(end_us, [] {});
  while (world_.now_us() < end_us) step();
}

// ---- processes

void script::try_to_start(node_id id) {
  auto& files = at(id).on_disk.medium();
  try {
    const auto plan = actors::survey_start(nodes_.config_of(id), files, *persistence::only_read(files));
    if (plan.data == actors::data_change::start_empty) nodes_.expect_empty_start(id);
  } catch (const persistence::storage_error&) {  // The start meets the same error, and the checks judge it there.
  }
  // The simulator corrects a file that a node has refused, which is up to the script here.
  const auto file = at(id).file;
  nodes_.start(id);
  at(id).file = file;
}

void script::start(const node_list& ids) {
  for (const auto id : ids) {
    at(id).in_service = true;
    if (!at(id).up) try_to_start(id);
    if (!at(id).up) throw std::runtime_error(fmt::format("node {} has refused to start", id));
  }
}

void script::stop(const node_list& ids) {
  for (const auto id : ids) {
    at(id).in_service = false;
    nodes_.stop(id);
  }
}

void script::kill(const node_list& ids) {
  for (const auto id : ids) {
    at(id).in_service = false;
    nodes_.crash(id, false);
  }
}

void script::restart(const node_list& ids) {
  for (const auto id : ids) {
    stop(id);
    start(id);
    pass(chance_.between(10, 300));
  }
}

void script::reload(const node_list& ids) {
  announce("reload of nodes " + ids.text());
  for (const auto id : ids) nodes_.reload(id);
}

void script::await_exit(const node_list& ids) {
  for (const auto id : ids) at(id).in_service = false;
  expect(fmt::format("nodes {} exit", ids.text()),
         [&] { return std::ranges::none_of(ids, [&](node_id id) { return at(id).up; }); });
}

node_list script::running() {
  node_list ids;
  std::ranges::copy_if(nodes_.ids(), std::back_inserter(ids), [&](node_id id) { return at(id).in_service; });
  return ids;
}

void script::require_stopped(node_id id) {
  if (at(id).in_service) throw std::logic_error(fmt::format("stop node {} before this step", id));
}

// ---- configuration files and machines

zab::member script::entry_of(node_id id, bool is_observer) {
  auto entry = ensemble::member_of(id);
  entry.observer = is_observer;
  entry.address.host = at(id).host;
  if (ports_.contains(id)) entry.address.port = ports_.at(id);
  return entry;
}

void script::list(const node_list& files, const node_list& voters, const node_list& observers) {
  announce(fmt::format("the files of nodes {} list the voters [{}] and the observers [{}]", files.text(), voters.text(),
                       observers.text()));
  std::vector<zab::member> members;
  for (const auto id : voters) members.push_back(entry_of(id));
  for (const auto id : observers) members.push_back(entry_of(id, true));
  std::ranges::sort(members, {}, &zab::member::id);
  for (const auto id : files) at(id).file.members = members;
}

void script::move(node_id id, const std::string& host) {
  require_stopped(id);
  announce(fmt::format("node {} moves to {}", id, host));
  at(id).host = host;
}

void script::change_port(node_id id, std::uint16_t port) { ports_[id] = port; }

void script::expect_own_ensemble(const node_list& ids) {
  nodes_.expect_stray(ids.front());
  for (const auto id : ids) at(id).lineage = at(ids.front()).lineage;
}

// ---- disks

void script::fill_disks(const node_list& ids, std::uint64_t free_bytes) {
  announce(fmt::format("another program leaves {} bytes on the disks of nodes {}", free_bytes, ids.text()));
  for (const auto id : ids) at(id).on_disk.fill(free_bytes);
}

void script::free_disks(const node_list& ids) {
  announce(fmt::format("the other program frees the disks of nodes {}", ids.text()));
  for (const auto id : ids) at(id).on_disk.remove_filler();
}

// ---- data directories

void script::wipe(const node_list& ids) {
  for (const auto id : ids) {
    require_stopped(id);
    nodes_.wipe(id);
  }
}

script::machine script::snapshot(node_id id) {
  auto& one = at(id);
  if (!one.up) return nodes_.machine_of(id);
  return {id,           one.on_disk.live_snapshot(),          one.file, one.host, one.lineage,
          one.instance, nodes_.watch(one.lineage).view_of(id)};
}

script::machine script::switch_to(const machine& next) {
  require_stopped(next.id);
  announce(fmt::format("node {} gets the data directory of a snapshot, at {}", next.id, next.host));
  return nodes_.switch_to(next);
}

void script::roll_back(const machine& earlier) {
  auto next = earlier;
  next.file = at(next.id).file;
  next.host = at(next.id).host;
  allow_return(next);
  switch_to(next);
}

void script::copy(const machine& from, node_id to) {
  auto next = from;
  next.id = to;
  next.instance = 0;
  roll_back(next);
  at(to).on_disk.restore(from.files);
}

void script::rewind(const ensemble::branch& history, const std::vector<machine>& machines) {
  for (const auto& one : machines) require_stopped(one.id);
  announce("the ensemble goes back to its snapshots");
  inherited_.insert(history.lineage);
  nodes_.continue_on(history, machines);
}

void script::request_resync(node_id id) {
  require_stopped(id);
  at(id).on_disk.heal();
  at(id).on_disk.medium().replace(small_storage(id).directory / persistence::resync_file, "");
}

// ---- peer connections

void script::disconnect(const node_list& these, const node_list& those) {
  announce(fmt::format("nodes {} cannot reach nodes {}", these.text(), those.text()));
  for (const auto one : these)
    for (const auto other : those) nodes_.links().cut(one, other);
}

void script::connect(const node_list& these, const node_list& those) {
  announce(fmt::format("nodes {} can reach nodes {} again", these.text(), those.text()));
  for (const auto one : these)
    for (const auto other : those) nodes_.links().repair(one, other);
}

}  // namespace troupe::sim
