#include "actors/extension/node_executor.hpp"

#include <spdlog/spdlog.h>
#include <time.h>

#include <chrono>
#include <stdexcept>
#include <utility>

#include "actors/extension/quarantine.hpp"

namespace troupe::actors {

namespace {

/// Of this thread: a handler does not answer for the time in which the machine did something else.
std::int64_t processor_us() {
  timespec t{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return std::int64_t{t.tv_sec} * 1'000'000 + t.tv_nsec / 1000;
}

std::uint64_t monotonic_us() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(duration_cast<microseconds>(steady_clock::now().time_since_epoch()).count());
}

request_type_stats& entry_of(node_stats& stats, const std::string& name) {
  for (auto& s : stats.request_types)
    if (s.name == name) return s;
  return stats.request_types.emplace_back(name);
}

}  // namespace

node_executor::node_executor(caf::actor_system& system, const extension::registry& known, node_stats& stats)
    : in_place_(processor_us), guarded_(system, known, &stats.extensions) {
  for (auto& type : known.list()) stats_.push_back(&entry_of(stats, type.about.name));
  failures_.resize(stats_.size());
  if (const auto last = recent_crashes({}).last)
    stats.plugin_crashed_ms = last->time_since_epoch() / std::chrono::milliseconds(1);
}

extension::outcome node_executor::run(const extension::registered& type, std::string_view request,
                                      extension::request_context& context) {
  if (!type.ours) throw std::logic_error("the request type " + type.about.name + " was called outside a batch");
  const auto began_us = monotonic_us();
  auto out = in_place_.run(type, request, context);
  count({type, request, context}, out, began_us);
  return out;
}

void node_executor::run_batch(const extension::call& first, const extension::continuation& proceed) {
  const auto* current = &first;
  auto began_us = monotonic_us();
  guarded_.run_batch(first, [&](extension::outcome out) {
    count(*current, out, began_us);
    current = proceed(std::move(out));
    began_us = monotonic_us();
    return current;
  });
}

void node_executor::count(const extension::call& call, const extension::outcome& out, std::uint64_t began_us) {
  const auto now_us = monotonic_us();
  auto& stats = *stats_.at(call.type.position);
  ++stats.calls;
  if (out.error != zk::err::ok) ++stats.failures;
  if (out.error == zk::err::request_timeout) ++stats.timeouts;
  stats.total_us += now_us - began_us;
  stats.max_us.raise(now_us - began_us);
  if (out.error == zk::err::system_error) log_failure(call.type, out, call.context, now_us);
}

/// ZooKeeper's clients are told a code alone: what went wrong in a handler, only this log says. A refusal that the handler means is
/// none of its business.
void node_executor::log_failure(const extension::registered& type, const extension::outcome& out,
                                const extension::request_context& context, std::uint64_t now_us) {
  auto& f = failures_.at(type.position);
  if (f.told_us != 0 && now_us - f.told_us < quiet_us) {
    ++f.untold;
    return;
  }
  const auto more = f.untold ? fmt::format(" ({} more failures since the last such line)", f.untold) : std::string();
  spdlog::warn(fmt::format("/zookeeper/call/{}@{}, called by session {:#x}: {}{}", type.about.name, type.about.version,
                           context.session(), out.text, more));
  f = {now_us, 0};
}

}  // namespace troupe::actors
