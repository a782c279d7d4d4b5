/// Mode fill: many znodes, 1,000 to a directory; a directory and what is in it is one session's work.

#include "filled_paths.hpp"
#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"
#include "values.hpp"

namespace zkload {
namespace {

class filler : public session_loop {
 public:
  using session_loop::session_loop;
  histogram times;
  std::uint64_t done = 0;

 private:
  void on_up(session& s) override {
    if (opt.verify) {
      sync(s, ready_kind);
    } else {
      more(s);
    }
  }
  void on_down(session& /*s*/, bool /*lost_requests*/) override { die("a session dropped while filling"); }

  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override {
    switch (request.kind) {
      case ready_kind:
        body.text();
        break;
      case get_kind:
        check_leaf(request, error, body);
        break;
      case directory_kind:
        check_path(request, error, body, filled_directory(opt, request.key));
        break;
      default:
        check_path(request, error, body, filled_leaf(opt, request.key));
    }
    if (request.kind == create_kind || request.kind == get_kind) {
      times.add(now - request.began);
      ++done;
    }
    more(s);
  }

  void check_leaf(const pending& request, std::int32_t error, decoder& body) const {
    std::uint64_t tag = 0;
    std::string_view value = body.text();
    if (expect_ok(request, error, "get") && !check_value(value, opt.size, request.key, tag)) {
      violation("fill --verify: wrong data");
    }
    body.stat();
  }
  static void check_path(const pending& request, std::int32_t error, decoder& body, const std::string& path) {
    if (expect_ok(request, error, "create") && body.text() != path) violation("create answered with another path");
  }

  /// The leaves from `next` to `done` are the session's.
  void more(session& s) {
    while (s.requests.size() < opt.depth) {
      if (s.next == s.done && !next_directory(s)) return;
      if (opt.verify) {
        get(s, filled_leaf(opt, s.next), s.next);
      } else {
        create(s, filled_leaf(opt, s.next), s.next, 0, opt.size);
      }
      ++s.next;
    }
  }
  bool next_directory(session& s) {
    if (next_ * filled_per_directory >= opt.n) return false;
    s.next = next_ * filled_per_directory;
    s.done = std::min(opt.n, s.next + filled_per_directory);
    if (!opt.verify) create(s, filled_directory(opt, next_), next_, 0, 0, false, directory_kind);
    ++next_;
    return true;
  }

  std::uint64_t next_ = 0;
};

}  // namespace

int run_fill(options o) {
  if (!o.verify) {
    maker m(o);
    m.make(o.base);
    for (std::uint64_t a = 0; a * 1'000'000 < o.n; ++a) m.make(o.base + format("/a%llu", ull(a)));
    m.run();
  }
  filler f(o);
  meter m(o);
  for (unsigned i = 0; i < o.clients; ++i) f.add(i);
  f.run_until([&] { return f.done >= o.n; }, 3600, "filling");
  m.stop();
  f.finish();
  return report(o, m, f.done).number("verify", o.verify).times("all", f.times).done();
}

}  // namespace zkload
