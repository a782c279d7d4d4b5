/// Mode failover: every session creates znode after znode, one at a time, wherever it can connect, while something else ends
/// servers. Then every acknowledged one is read from every server.

#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"
#include "values.hpp"

namespace zkload {
namespace {

constexpr unsigned session_shift = 40;

std::uint64_t key_of(unsigned session, std::uint64_t number) {
  return std::uint64_t(session) << session_shift | number;
}

std::string path_of(const options& o, std::uint64_t key) {
  std::uint64_t number = key & ((std::uint64_t(1) << session_shift) - 1);
  return o.base + format("/s%u/n%llu", unsigned(key >> session_shift), ull(number));
}

class steady_writers : public session_loop {
 public:
  explicit steady_writers(const options& o) : session_loop(o) {
    for (unsigned i = 0; i < o.clients; ++i) add(i);
  }

  histogram times;
  std::vector<std::uint64_t> acknowledged;
  std::uint64_t refused = 0;
  std::uint64_t longest_of_session = 0;
  double longest_ms = 0;
  std::string gaps;  ///< without an acknowledged write anywhere, as JSON

  void run() {
    start_ = last_ = now = now_ns();
    end_ = start_ + to_ns(opt.seconds);
    for (session& s : sessions) s.done = start_;
    while (now < end_) poll(20 * ns_per_ms);
    note_gap();
  }

 private:
  void on_up(session& s) override { write(s); }

  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override {
    if (error != ok) {  // the write may have an effect or not; each has a name of its own, so that none can exist
      if (refused++ < 5) std::fprintf(stderr, "zkload: note: a write was refused with error %d\n", error);
      if (error == node_exists) violation("a write was applied twice");
      return drop(s);
    }
    if (body.text() != path_of(opt, request.key)) violation("create answered with another path");
    times.add(now - request.began);
    acknowledged.push_back(request.key);
    longest_of_session = std::max(longest_of_session, now - s.done);
    s.done = now;
    note_gap();
    last_ = now;
    write(s);
  }

  void write(session& s) {
    if (now >= end_) return;
    std::uint64_t key = key_of(s.id, s.next++);
    create(s, path_of(opt, key), key, 1, opt.size);
  }

  void note_gap() {
    if (now - last_ < opt.gap_ms * ns_per_ms) return;
    double ms = double(now - last_) / 1e6;
    longest_ms = std::max(longest_ms, ms);
    gaps += format("%s{\"at_s\":%.3f,\"ms\":%.1f}", gaps.empty() ? "" : ",", double(last_ - start_) / 1e9, ms);
  }

  std::uint64_t start_ = 0, end_ = 0, last_ = 0;
};

/// One session per server.
class back_reader : public session_loop {
 public:
  back_reader(const options& o, const std::vector<std::uint64_t>& keys) : session_loop(o), keys_(keys) {
    for (unsigned i = 0; i < o.servers.size(); ++i) add(i).pinned = true;
  }

  std::uint64_t lost = 0;

  std::size_t complete() const {
    return std::size_t(std::count_if(sessions.begin(), sessions.end(),
                                     [&](const session& s) { return s.ready && s.done == keys_.size(); }));
  }

 private:
  void on_up(session& s) override {
    s.next = s.done = 0;
    sync(s, ready_kind);
  }

  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override {
    if (request.kind == ready_kind) {
      if (error != ok) return drop(s);
      body.text();
      s.ready = true;
    } else {
      std::uint64_t tag = 0;
      if (error != ok || !check_value(body.text(), opt.size, request.key, tag)) {
        ++lost;
        violation(format("server %u lost the acknowledged write %s (error %d)", s.server + 1,
                         path_of(opt, request.key).c_str(), error));
      }
      body.stat();
      ++s.done;
    }
    for (; s.requests.size() < 64 && s.next < keys_.size(); ++s.next) {
      get(s, path_of(opt, keys_[s.next]), keys_[s.next]);
    }
  }

  const std::vector<std::uint64_t>& keys_;
};

}  // namespace

int run_failover(options o) {
  o.base += format("-failover%llx", ull(now_ns()));
  maker directories(o);
  directories.make(o.base);
  for (unsigned i = 0; i < o.clients; ++i) directories.make(o.base + format("/s%u", i));
  directories.run();
  steady_writers w(o);
  meter m(o);
  w.run();
  m.stop();
  back_reader r(o, w.acknowledged);
  std::uint64_t end = now_ns() + 60 * ns_per_s;
  while (now_ns() < end && r.complete() < o.servers.size()) r.poll();
  std::size_t read_back = r.complete();
  if (read_back == 0) violation("no server could be read back");
  r.finish();
  w.finish();
  report out(o, m, w.acknowledged.size());
  out.number("acked", double(w.acknowledged.size())).number("lost_acked", double(r.lost));
  out.number("refused", double(w.refused)).number("servers_read_back", double(read_back));
  out.number("longest_gap_ms", w.longest_ms, 1);
  out.number("worst_session_gap_ms", double(w.longest_of_session) / 1e6, 1).json("gaps", "[" + w.gaps + "]");
  return out.times("create", w.times).done();
}

}  // namespace zkload
