/// Mode sessions: many that do nothing but ping. With --hang-up there can be more of them than a process may have files.

#include <sys/socket.h>

#include "modes.hpp"
#include "report.hpp"
#include "session_loop.hpp"

namespace zkload {
namespace {

class idle_sessions : public session_loop {
 public:
  using session_loop::session_loop;
  histogram connects, pings;

  /// How many still have the session that they began with.
  std::uint64_t count_staying() {
    if (!opt.hang_up) return up();
    for (session& s : sessions) come_back(s);
    run_until([&] { return connects.count() == 2 * opt.n; }, 600, "coming back to the sessions");
    return opt.n - counted.expired;
  }

 private:
  void on_up(session& s) override {
    connects.add(now_ns() - s.dialed);
    if (!opt.hang_up) return;
    // By a reset, which leaves no port in TIME_WAIT: to look for a free one would take longer than the session.
    const linger at_once{1, 0};
    setsockopt(s.fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    s.redial = false;
    drop(s);
  }
  void on_reply(session& /*s*/, const pending& /*request*/, std::int32_t /*error*/, decoder& /*body*/) override {}
  void on_ping(session& /*s*/, std::uint64_t ns) override { pings.add(ns); }
};

}  // namespace

int run_sessions(options o) {
  o.clients = unsigned(o.n);
  idle_sessions s(o);
  meter opening(o);
  for (unsigned i = 0; i < o.clients; ++i) s.add(i);
  s.run_until([&] { return (o.hang_up ? s.connects.count() : s.up()) == o.n; }, 600, "opening the sessions");
  opening.stop();
  meter m(o);
  while (m.seconds_so_far() < o.seconds) s.poll();
  m.stop();
  const auto staying = s.count_staying();
  report r(o, m, s.pings.count());
  r.number("stay", double(staying)).number("open_s", opening.seconds, 3);
  if (!o.pids.empty()) r.number("open_server_cpu_s", opening.servers_cpu, 2);
  int status = r.times("connect", s.connects).times("ping", s.pings).done();
  s.finish();
  return status;
}

}  // namespace zkload
