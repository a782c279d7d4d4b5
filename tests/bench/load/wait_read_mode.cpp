/// Mode wait-read: tries until one znode can be read.

#include "modes.hpp"
#include "report.hpp"
#include "session_loop.hpp"

namespace zkload {
namespace {

class first_read : public session_loop {
 public:
  using session_loop::session_loop;
  bool done = false;

 private:
  void on_up(session& s) override { get(s, opt.path, 0); }
  void on_reply(session& s, const pending& /*request*/, std::int32_t error, decoder& body) override {
    if (error != ok) return drop(s);
    body.text();
    body.stat();
    done = true;
  }
};

}  // namespace

int run_wait_read(options o) {
  o.clients = 1;
  meter m(o);
  first_read r(o);
  r.add(0);
  r.run_until([&] { return r.done; }, o.seconds, "the first successful read");
  m.stop();
  r.finish();
  return report(o, m, 1).number("wait_s", m.seconds, 3).done();
}

}  // namespace zkload
