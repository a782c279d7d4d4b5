#include "maker.hpp"

namespace zkload {

void maker::make(const std::string& path, std::uint64_t key, std::size_t size) { todo_.push_back({path, key, size}); }

void maker::run() {
  add(0);
  run_until([&] { return done_ == todo_.size(); }, 120, "making the nodes");
  finish();
}

void maker::on_up(session& s) {
  next_ = done_ = 0;
  more(s);
}

void maker::on_reply(session& s, const pending& request, std::int32_t error, decoder& body) {
  const znode& z = todo_[request.tag];
  if (request.kind == create_kind && error == node_exists && z.size > 0) {
    set(s, z.path, z.key, 0, z.size);
    s.requests.back().tag = request.tag;
    return;
  }
  if (request.kind == set_kind) {
    body.stat();
  } else if (error == ok && body.text() != z.path) {
    violation("create answered with another path than " + z.path);
  }
  if (error != node_exists) expect_ok(request, error, "setup");
  ++done_;
  more(s);
}

void maker::more(session& s) {
  for (; next_ < todo_.size() && s.requests.size() < 256; ++next_) {
    const znode& z = todo_[next_];
    create(s, z.path, z.key, 0, z.size);
    s.requests.back().tag = next_;  // the data has none
  }
}

namespace {

class child_counter : public session_loop {
 public:
  using session_loop::session_loop;
  std::int64_t found = -1;

 private:
  void on_up(session& s) override {
    sync(s);
    exists(s, opt.base, 0);
  }
  void on_reply(session& /*s*/, const pending& request, std::int32_t error, decoder& body) override {
    expect_ok(request, error, "sync or exists");
    if (request.kind == sync_kind) {
      body.text();
    } else {
      found = body.stat().children;
    }
  }
};

}  // namespace

std::int64_t count_children(const options& o) {
  child_counter c(o);
  c.add(0);
  c.run_until([&] { return c.found >= 0; }, 60, "counting what is left");
  c.finish();
  return c.found;
}

}  // namespace zkload
