/// Mode ephemerals: one session makes many ephemeral znodes, and closes, which deletes them all.

#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"

namespace zkload {
namespace {

constexpr std::uint64_t orphans_patience_ns = 60'000'000'000;

class owner : public session_loop {
 public:
  using session_loop::session_loop;
  histogram creates;
  std::uint64_t closed_after = 0;
  bool closed = false;

  void close_now() {
    session& s = sessions.front();
    s.redial = false;
    now = now_ns();
    close_session(s);
    flush(s);
  }

 private:
  void on_up(session& s) override { more(s); }

  void on_down(session& /*s*/, bool /*lost_requests*/) override {
    if (!closed) die("the session dropped");
  }

  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override {
    if (request.kind == close_kind) {
      expect_ok(request, error, "closeSession");
      closed_after = now - request.began;
      closed = true;
      return drop(s);
    }
    if (expect_ok(request, error, "create of an ephemeral node")) body.text();
    creates.add(now - request.began);
    more(s);
  }

  void more(session& s) {
    for (; s.next < opt.n && s.requests.size() < opt.depth; ++s.next) {
      create(s, opt.base + format("/e%08llu", ull(s.next)), s.next, 0, opt.size, true);
    }
  }
};

}  // namespace

int run_ephemerals(options o) {
  o.base += format("-ephemerals%llx", ull(now_ns()));
  o.clients = 1;
  maker base(o);
  base.make(o.base);
  base.run();
  owner w(o);
  meter m(o);
  w.add(0);
  w.run_until([&] { return w.creates.count() == o.n; }, 3600, "making the ephemeral nodes");
  double create_s = m.stop();
  double full_mb = servers_memory_mb(o);
  w.close_now();
  w.run_until([&] { return w.closed; }, 600, "closing their session");
  const std::uint64_t closed_at = now_ns();
  std::int64_t left = count_children(o);
  // Those of a very large session go behind it.
  while (left != 0 && now_ns() - closed_at < orphans_patience_ns) left = count_children(o);
  const std::uint64_t gone_after = w.closed_after + now_ns() - closed_at;
  if (left != 0) violation(format("%lld ephemeral nodes outlived their session", static_cast<long long>(left)));
  report r(o, m, o.n);
  r.number("create_s", create_s, 3).number("close_ms", double(gone_after) / 1e6, 3);
  if (!o.pids.empty()) r.number("full_rss_mb", full_mb);
  return r.times("create", w.creates).done();
}

}  // namespace zkload
