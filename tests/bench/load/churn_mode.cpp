/// Mode ephemeral-churn: open a session, make an ephemeral znode, close the session, again.

#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"

namespace zkload {
namespace {

class churner : public session_loop {
 public:
  using session_loop::session_loop;
  histogram connects, creates, closes;
  std::uint64_t cycles = 0, end = 0;

 private:
  /// That of the slot, so that what the slot's last session has left would be in the way.
  std::string name(const session& s) const { return opt.base + "/e" + std::to_string(s.id); }

  void on_up(session& s) override {
    connects.add(now_ns() - s.dialed);
    create(s, name(s), s.id, ++s.next, opt.size, true);
  }

  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override {
    if (request.kind == close_kind) {
      expect_ok(request, error, "closeSession");
      closes.add(now - request.began);
      ++cycles;
      s.done = 1;
      return drop(s);
    }
    if (expect_ok(request, error, "create of an ephemeral node") && body.text() != name(s)) {
      violation("create: another path");
    }
    creates.add(now - request.began);
    s.redial = false;
    close_session(s);
  }

  void on_down(session& s, bool /*lost_requests*/) override {
    if (s.redial) return;
    if (s.done == 0) violation("the server hung up without an answer to closeSession");
    s.done = 0;
    if (now < end) reopen(s);
  }
};

}  // namespace

int run_churn(options o) {
  o.base += format("-churn%llx", ull(now_ns()));
  maker base(o);
  base.make(o.base);
  base.run();
  churner c(o);
  meter m(o);
  c.end = now_ns() + to_ns(o.seconds);
  for (unsigned i = 0; i < o.clients; ++i) c.add(i);
  c.run_until([&] { return c.now >= c.end && c.up() == 0; }, o.seconds + 60, "the last sessions to close");
  m.stop();
  c.finish();
  std::int64_t left = count_children(o);
  if (left > 0) violation(format("%lld ephemeral nodes outlived their sessions", static_cast<long long>(left)));
  report r(o, m, c.cycles);
  r.times("connect", c.connects).times("create", c.creates).times("close", c.closes);
  return r.number("left", double(left)).done();
}

}  // namespace zkload
