/// Mode directory: many znodes in one, made, and taken or deleted, by all sessions together, and listed in between.

#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"

namespace zkload {
namespace {

const char* name_of(std::uint32_t what) { return what == call_kind ? "take" : kind_names[what]; }

class directory_user : public session_loop {
 public:
  using session_loop::session_loop;

  /// Every znode of these once.
  histogram each(kind what, std::uint64_t first, std::uint64_t end) {
    what_ = what;
    next_ = done_ = first;
    end_ = end;
    times_ = histogram();
    now = now_ns();
    for (session& s : sessions) {
      more(s);
      flush(s);
    }
    run_until([&] { return done_ == end_; }, 3600, name_of(what));
    return times_;
  }

  /// By one session, which has seen every write.
  histogram list() {
    what_ = children_kind;
    times_ = histogram();
    session& s = sessions.front();
    for (unsigned round = 0; round < opt.rounds; ++round) {
      done_ = 0;
      now = now_ns();
      sync(s);
      flush(s);
      run_until([&] { return done_ > 0; }, 600, "listing");
    }
    return times_;
  }

 private:
  void on_down(session& /*s*/, bool /*lost_requests*/) override { die("a session dropped"); }

  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override {
    if (!expect_ok(request, error, name_of(request.kind))) die("a request failed");
    if (request.kind == sync_kind) {
      body.text();
      return children(s, opt.base, 0);
    }
    times_.add(now - request.began);
    ++done_;
    if (request.kind == children_kind) return check_names(body);
    if (request.kind != delete_kind) body.text();
    more(s);
  }

  void check_names(decoder& body) const {
    std::int32_t count = body.i32();
    for (std::int32_t i = 0; i < count && body.good(); ++i) body.text();
    if (std::uint64_t(count) != opt.n) violation(format("getChildren: %d names", count));
  }

  void more(session& s) {
    for (; next_ < end_ && s.requests.size() < opt.depth; ++next_) {
      std::string path = opt.base + format("/n%08llu", ull(next_));
      if (what_ == create_kind) {
        create(s, path, next_, 0, opt.size);
      } else if (what_ == call_kind) {
        call(s, "troupe.queue-take", format(R"({"path": "%s"})", opt.base.c_str()));
      } else {
        remove(s, path, next_);
      }
    }
  }

  kind what_ = create_kind;
  std::uint64_t next_ = 0, done_ = 0, end_ = 0;
  histogram times_;
};

}  // namespace

int run_directory(options o) {
  o.base += format("-directory%llx", ull(now_ns()));
  maker base(o);
  base.make(o.base);
  base.run();
  directory_user d(o);
  for (unsigned i = 0; i < o.clients; ++i) d.add(i);
  d.run_until([&] { return d.up() == o.clients; }, 120, "opening the sessions");
  meter all(o);
  meter m(o);
  histogram creates = d.each(create_kind, 0, o.n);
  double create_s = m.stop();
  double full_mb = servers_memory_mb(o);
  histogram lists = d.list();
  m.restart();
  const std::uint64_t taken = o.take ? o.n / 2 : 0;
  histogram takes = d.each(call_kind, 0, taken);
  double take_s = m.stop();
  m.restart();
  histogram deletes = d.each(delete_kind, taken, o.n);
  double delete_s = m.stop();
  all.stop();
  d.finish();
  std::int64_t left = count_children(o);
  if (left != 0) violation(format("%lld nodes outlived their deletion", static_cast<long long>(left)));
  report r(o, all, o.n * 2);
  r.number("create_s", create_s, 3).number("list_ms", lists.us(.5) / 1e3, 3).number("delete_s", delete_s, 3);
  if (o.take) r.number("take_s", take_s, 3).times("take", takes);
  if (!o.pids.empty()) r.number("full_rss_mb", full_mb);
  return r.times("create", creates).times("list", lists).times("delete", deletes).done();
}

}  // namespace zkload
