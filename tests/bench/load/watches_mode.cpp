/// Mode watch-fanout. A session has one data watch on a znode at most, so W watchers over S sessions take W / S znodes. In a round
/// every watch is set again, then one more session writes to all znodes; the round ends with the last of the W events.

#include <cstdlib>

#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"
#include "values.hpp"

namespace zkload {
namespace {

std::string watched(const options& o, std::uint64_t number) { return o.base + "/w" + std::to_string(number); }

class watchers : public session_loop {
 public:
  watchers(const options& o, std::uint64_t znodes) : session_loop(o), znodes_(znodes) {}

  std::uint64_t ready = 0, last_event = 0, last_reply = 0;

  void arm() {
    armed_ = fired_ = written_ = 0;
    events_.assign(opt.clients * znodes_, 0);
    for (unsigned i = 0; i < opt.clients; ++i) {
      session& s = sessions[i];
      for (std::uint64_t j = 0; j < watches(s); ++j) get(s, watched(opt, j), j, true);
      flush(s);
    }
    run_until([&] { return armed_ == opt.n; }, 120, "arming the watches");
  }

  /// By the session that follows the watching ones.
  void write(std::uint64_t round) {
    round_ = round;
    now = now_ns();
    session& writer = sessions.back();
    for (std::uint64_t j = 0; j < znodes_; ++j) set(writer, watched(opt, j), j, round, opt.size);
    flush(writer);
    run_until([&] { return fired_ >= opt.n && written_ == znodes_; }, 120, "awaiting the notifications");
  }

  /// A follower may still be a write behind what its event said; what the next round reads must not be.
  void catch_up() {
    std::uint64_t wanted = ready + opt.clients;
    for (unsigned i = 0; i < opt.clients; ++i) {
      sync(sessions[i], ready_kind);
      flush(sessions[i]);
    }
    run_until([&] { return ready == wanted; }, 60, "the sync after a round");
  }

 private:
  std::uint64_t watches(const session& s) const {
    std::uint64_t before = s.id * znodes_;
    return before >= opt.n ? 0 : std::min(znodes_, opt.n - before);
  }

  void on_up(session& s) override { sync(s, ready_kind); }
  void on_down(session& /*s*/, bool /*lost_requests*/) override { die("a session dropped"); }

  void on_reply(session& /*s*/, const pending& request, std::int32_t error, decoder& body) override {
    if (!expect_ok(request, error, "watch-fanout")) return;
    if (request.kind == ready_kind) {
      body.text();
      ++ready;
    } else if (request.kind == set_kind) {
      body.stat();
      if (++written_ == znodes_) last_reply = now;
    } else {
      std::uint64_t tag = 0;
      bool good = check_value(body.text(), opt.size, request.key, tag);
      if (!good || tag != round_) violation("a watch was armed on an old value");
      body.stat();
      ++armed_;
    }
  }

  void on_event(session& s, std::int32_t type, std::int32_t state, std::string_view path) override {
    constexpr std::int32_t data_changed = 3;
    constexpr std::int32_t connected = 3;
    std::string name(path.substr(std::min(path.size(), opt.base.size() + 2)));
    std::uint64_t j = std::strtoull(name.c_str(), nullptr, 10);
    if (type != data_changed || state != connected || j >= watches(s) || path != watched(opt, j)) {
      return violation("a wrong watch event");
    }
    if (events_[s.id * znodes_ + j]++ > 0) violation("a watch fired twice");
    ++fired_;
    last_event = now;
  }

  std::uint64_t znodes_, round_ = 0;
  std::uint64_t armed_ = 0, fired_ = 0, written_ = 0;
  std::vector<std::uint8_t> events_;  ///< of this round, by watch
};

}  // namespace

int run_watches(options o) {
  std::uint64_t znodes = (o.n + o.clients - 1) / o.clients;
  {
    maker m(o);
    m.make(o.base);
    for (std::uint64_t j = 0; j < znodes; ++j) m.make(watched(o, j), j, o.size);
    m.run();
  }
  watchers w(o, znodes);
  for (unsigned i = 0; i <= o.clients; ++i) w.add(i);
  w.run_until([&] { return w.ready == o.clients + 1U; }, 600, "opening the sessions");
  meter m(o);
  histogram replies;
  std::vector<double> ms;
  double arming = 0;
  double armed_mb = 0;
  for (unsigned round = 1; round <= o.rounds; ++round) {
    meter arm(o);
    w.arm();
    arming += arm.stop();
    if (round == 1) armed_mb = servers_memory_mb(o);
    std::uint64_t began = now_ns();
    w.write(round);
    replies.add(w.last_reply - began);
    ms.push_back(double(w.last_event - began) / 1e6);
    w.catch_up();
  }
  std::sort(ms.begin(), ms.end());
  m.stop();
  w.finish();
  report r(o, m, o.n * o.rounds);
  r.number("watchers", double(o.n)).number("nodes", double(znodes)).number("rounds", o.rounds);
  r.number("median_ms", ms[ms.size() / 2], 3).number("min_ms", ms.front(), 3).number("max_ms", ms.back(), 3);
  r.number("last_set_acked_ms", replies.us(.5) / 1e3, 3).number("arm_s", arming / o.rounds, 3);
  if (!o.pids.empty()) r.number("armed_rss_mb", armed_mb);
  return r.done();
}

}  // namespace zkload
