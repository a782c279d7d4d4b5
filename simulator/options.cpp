#include "simulator/options.hpp"

#include <algorithm>

#include "simulator/faults/fault_kinds.hpp"
#include "simulator/random_stream.hpp"

namespace troupe::sim {

namespace {

/// Within what the configuration allows. Silence that a slow frame or a slow disk makes is no reason to give a peer up, or
/// the ensemble would never come to rest; only the first answer in an epoch is waited for as briefly as it may take.
void random_timers(options& o, random_stream& r) {
  auto slow_ms = (o.slow_us + o.slow_sync_us) / 1000;
  auto round_trip_ms = 2 * (o.delay_us + o.jitter_us) / 1000;
  o.tick_ms = r.between(10, 200);
  o.sync_timeout_ms = r.between(150, 1000) + slow_ms;
  o.ping_interval_ms = r.between(10, 70);
  o.init_timeout_ms = r.between(500, 4000) + slow_ms;
  o.link_timeout_ms = r.between(100, 1500);
  o.election_finalize_ms = r.between(1, 100);
  const bool brief = r.one_in(2);
  o.answer_timeout_ms = r.between(round_trip_ms / 2 + 1, round_trip_ms + (brief ? 10 : 300));
  o.gather_timeout_ms = o.answer_timeout_ms + r.between(0, 1000);
}

/// A long, quiet seed with spare machines. The operator alone changes members and destroys data, because only the operator
/// knows which configuration files make that safe.
void add_operator(options& o, random_stream& r) {
  o.operate = r.between<int>(1000, 4000);
  o.voters = r.one_of({1, 1, 1, 2, 3, 3, 3, 3});
  o.observers = r.one_of({0, 0, 0, 0, 1});
  o.spares = r.between<int>(2, 3);
  o.last_weight = 1;
  o.faults_ms = r.between(8000, 14'000);
  o.clients = r.between<int>(2, 3);
  o.think_us = r.between(30'000, 100'000);
  o.zab_tick_ms = std::max<std::int64_t>(o.zab_tick_ms, 30);  // ticks are most of what such a seed costs
  o.readers = o.subscribers = o.watchers = 0;
  o.backups = o.read_only_mode = false;
  o.rot = o.rot_apart = o.lost_commit = o.wipe = o.wipe_behind = o.older_copy = 0;
  o.change_members = o.upgrade = o.maroon = o.small_disk = 0;
  o.wall_jump = 0;                        // the wall clock tells which of two ensembles is the older one
  divide_rates(o, r.between<int>(1, 6));  // so that procedures come to their end
  // A node without data waits this long for a call, which must not take longer on a healthy network.
  o.link_timeout_ms = std::max<std::int64_t>(o.link_timeout_ms, 600 + 4 * o.slow_us / 1000);
}

void add_recovery(options& o, random_stream& r) {
  o.recovery = r.between<int>(3000, 10'000);
  o.backups = true;
  o.faults_ms = r.between(6000, 10'000);
  o.clients = 3;
  o.think_us = r.between(30'000, 100'000);
  o.zab_tick_ms = std::max<std::int64_t>(o.zab_tick_ms, 30);
  // These clients and faults follow one ensemble over several seconds.
  o.readers = o.subscribers = o.watchers = 0;
  o.rot_apart = o.wipe_behind = o.older_copy = o.maroon = 0;
  o.read_only_mode = false;
  const auto drawn = o;
  divide_rates(o, r.between<int>(1, 4));
  o.wall_jump = 3 * drawn.wall_jump;
  o.rot = drawn.rot;
  o.change_members = drawn.change_members;
}

}  // namespace

options random_options(std::uint64_t seed, std::string_view selection) {
  if (seed >= variant_step) {
    auto variant = random_options(seed % variant_step, selection);
    variant.seed = seed;
    return variant;
  }
  // Each option draws from a stream of its own, which `of` begins, so that a new one changes none of the others.
  random_stream r(seed, "");
  auto of = [&](const char* option) -> random_stream& {
    return r = random_stream(seed, std::string("option ") + option);
  };

  options o;
  o.seed = seed;
  o.scenario = draw_scenario(seed, selection);
  const bool steady = o.scenario.needs_steady_leader();
  const bool redundant = o.scenario.needs_redundancy();
  o.voters = of("voters").one_of({3, 3, 3, 3, 3, 4, 5, 5, 1, 2});
  o.observers = of("observers").one_of({0, 0, 0, 0, 1, 1, 2});
  if (of("last weight").one_in(12) && o.voters > 2) o.last_weight = r.between<std::uint32_t>(0, 2);
  if (redundant) o.voters = std::max(o.voters, 3);
  o.clients = of("clients").between<int>(3, 6);
  o.zab_tick_ms = of("zab tick").between(10, 40);
  o.session_tick_ms = of("session tick").between(20, 80);
  o.snapshot_distance =
      of("snapshot distance").one_in(2) ? r.between<std::uint64_t>(3, 25) : r.between<std::uint64_t>(26, 200);
  o.log_retain = of("log retain").one_in(2) ? r.between<std::uint64_t>(0, 10) : r.between<std::uint64_t>(11, 200);
  o.window_bytes =
      of("window bytes").one_in(2) ? r.between<std::size_t>(300, 2000) : r.between<std::size_t>(2000, 60000);
  o.chunk_bytes = of("chunk bytes").between<std::size_t>(200, 4000);
  if (!steady && !redundant && of("max counter").one_in(10)) o.max_counter = r.between<std::uint32_t>(5, 60);
  o.faults_ms = of("time of faults").between(2000, 8000);
  o.keys = of("keys").between<int>(2, 8);
  o.think_us = of("think time").one_in(2) ? r.between(2000, 15000) : r.between(15000, 80000);
  o.depth = of("depth").between<int>(1, 5);
  o.delay_us = of("delay").between(50, 3000);
  o.jitter_us = of("jitter").one_in(3) ? r.between(50, 20000) : r.between(50, 2000);
  o.sync_us = of("time of a sync").between(50, 3000);
  o.down_ms = of("time down").between(50, 2500);
  o.pause_ms = of("time of a pause").between(50, 2500);
  o.stall_ms = of("time of a stall").between(50, 3000);
  o.power_cut_share = of("power cuts").between<int>(0, 100);

  // Each kind is on or off; in half of the seeds most are off.
  const bool few = of("few kinds").one_in(2);
  draw_rates(o, few);
  o.heal = of("heal").between<int>(100, 1500);
  if (of("drift").one_in(3)) o.drift_percent = r.between<int>(1, 10);
  if (!steady && of("slow frames").one_in(3)) o.slow_us = r.between(1000, 200'000);
  if (!steady && of("slow sync").one_in(3)) o.slow_sync_us = r.between(1000, 300'000);
  if (of("small disk").one_in(few ? 12 : 6)) o.small_disk = r.between<int>(120, 320);
  if (!redundant && of("small memory").one_in(few ? 16 : 8)) {
    o.small_memory = r.between<int>(4, 24);
    o.window_bytes = std::min<std::size_t>(o.window_bytes, 2000);  // it would take all of that memory
  }
  if (of("max unsynced bytes").one_in(2) && o.slow_disk) o.max_unsynced_bytes = r.between<std::size_t>(10'000, 60'000);

  // What is asked, and with which configuration.
  if (of("readers").one_in(2)) o.readers = r.between<int>(1, 2);
  if (of("max outstanding").one_in(4)) o.max_outstanding = r.between<std::size_t>(1, 4);
  if (of("max outstanding total").one_in(6)) o.max_outstanding_total = r.between<std::size_t>(1, 8);
  if (!of("data bytes").one_in(4)) o.data_bytes = r.between<std::size_t>(100, 8192);
  if (of("pool bytes").one_in(3)) o.pool_bytes = r.between<std::size_t>(200, 8000);
  if (of("client bandwidth").one_in(3) || o.pool_bytes != 0) o.client_bytes_per_ms = r.between(500, 5000);
  if (of("identities").one_in(2)) o.identities = r.between<int>(1, 3);
  if (of("snapshot distance bytes").one_in(3)) o.snapshot_distance_bytes = r.between<std::size_t>(1, 30'000);
  if (of("log retain bytes").one_in(3)) o.log_retain_bytes = r.between<std::size_t>(0, 30'000);
  if (of("max request bytes").one_in(8)) o.max_request_bytes = r.between<std::size_t>(1024, 8192);
  if (!steady && of("timers").one_in(2)) random_timers(o, r);
  if (of("subscribers").one_in(4)) o.subscribers = r.between<int>(1, 2);
  if (!of("subscription bytes").one_in(3) && o.subscribers) o.subscription_bytes = r.between<std::size_t>(1, 4000);
  if (of("upgrade").one_in(5)) o.upgrade = r.between<int>(20, 90);
  o.backups = of("backups").one_in(6);
  if (of("watchers").one_in(5)) o.watchers = r.between<int>(1, 2);
  o.rare_operations = of("rare operations").one_in(3);
  o.enforces_quotas = o.rare_operations && of("enforced quotas").one_in(2);
  o.local_sessions = of("local sessions").one_in(8);
  o.linearizable_reads = of("linearizable reads").one_in(8);
  o.linearizable_clients = of("linearizable clients").one_in(3);
  if (of("orphans").one_in(5)) o.closing_bytes = r.between<std::size_t>(1, 200);
  if (of("step work").one_in(2))
    o.step_work = r.one_in(2) ? r.between<std::uint64_t>(1, 8) : r.between<std::uint64_t>(9, 100);
  if (of("write window").one_in(3)) o.write_window_bytes = r.between<std::size_t>(1, 100);
  if (of("request rate").one_in(8)) o.requests_per_second = r.between<std::uint64_t>(5, 100);
  o.overlaps_batches = of("overlapping batches").one_in(2);
  o.leader_priorities = of("leader priorities").one_in(8);
  o.groups = of("groups").one_in(3);
  o.super_user = o.identities > 1 && of("super user").one_in(4);
  o.sasl = o.identities > 0 && of("sasl").one_in(3);
  o.read_only_mode = of("read-only mode").one_in(8);
  if (o.read_only_mode) {
    o.maroon = r.between<int>(300, 2000);
    o.faults_ms = r.between(6000, 8000);  // a node looks for a leader for some seconds first
  }

  if (o.voters < 3) o.wipe_behind = o.older_copy = o.change_members = 0;
  if (o.voters < 3) o.rot = o.wipe = o.lost_commit = 0;  // what one disk loses, the others must have
  if (o.scenario.first == opening::procedures) add_operator(o, of("operator"));
  if (o.scenario.first == opening::commands) add_recovery(o, of("recovery"));
  // A writer follows one ensemble, and leaves a znode that the last phases do not expect.
  if (o.scenario.first == opening::faults && o.scenario.last == ending::none)
    o.writers = of("writers").between<int>(0, 2);
  if (o.scenario.last == ending::way_back) o.super_user = true;  // `migrate back` logs in as the superuser.
  return o;
}

}  // namespace troupe::sim
