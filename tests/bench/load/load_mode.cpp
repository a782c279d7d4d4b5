/// Mode load: sessions that keep --depth requests under way each, or together begin --rate requests a second.

#include <cstdlib>
#include <fstream>
#include <span>

#include "filled_paths.hpp"
#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"
#include "values.hpp"

namespace zkload {
namespace {

constexpr std::uint64_t keys_per_directory = 100;

/// Where the keys are, and a directory per session for what it creates.
struct layout {
  std::vector<std::string> keys, directories, own;
};

layout make_layout(const options& o) {
  layout paths;
  std::string run = o.base + format("/c%llx", ull(now_ns()));
  bool creates = o.mix[create_kind] > 0 || o.mix[delete_kind] > 0;
  maker m(o);
  m.make(o.base);
  for (std::uint64_t k = 0; !o.filled && k < o.keys; ++k) {
    if (k % keys_per_directory == 0) {
      paths.directories.push_back(o.base + format("/d%06llu", ull(k / keys_per_directory)));
      m.make(paths.directories.back());
    }
    paths.keys.push_back(paths.directories.back() + format("/k%08llu", ull(k)));
    m.make(paths.keys.back(), k, o.size);
  }
  if (creates) m.make(run);
  for (unsigned i = 0; i < o.clients; ++i) {
    paths.own.push_back(run + format("/s%05u", i));
    if (creates) m.make(paths.own.back());
  }
  m.run();
  return paths;
}

/// Within a session a key's version never goes back, and one version holds one value for everybody.
class version_check {
 public:
  explicit version_check(const options& o) : last_(o.keys) {
    bool fits = o.clients * o.keys <= (256U << 20);
    if (fits) seen_.assign(o.clients, std::vector<std::int32_t>(o.keys, -1));
  }

  void saw(unsigned session, std::uint64_t key, std::int32_t version) {
    if (seen_.empty()) return;
    std::int32_t& seen = seen_[session][key];
    if (version < seen) violation(format("version of key %llu went from %d to %d", ull(key), seen, version));
    seen = version;
  }
  void saw_value(unsigned session, std::uint64_t key, std::int32_t version, std::uint64_t tag) {
    saw(session, key, version);
    value& last = last_[key];
    if (version == last.version && tag != last.tag) violation(format("two values for version %d of one key", version));
    if (version > last.version) last = {version, tag};
  }

 private:
  struct value {
    std::int32_t version = -1;
    std::uint64_t tag = 0;
  };
  std::vector<std::vector<std::int32_t>> seen_;
  std::vector<value> last_;
};

class load_generator : public session_loop {
 public:
  load_generator(const options& o, const layout& paths)
      : session_loop(o), measured(o), paths_(paths), versions_(o), random_(o.seed) {}

  histogram all;
  std::array<histogram, kinds> by_kind;
  std::vector<std::array<std::uint64_t, 2>> latencies;  ///< for --latencies
  meter measured;

  void run() {
    for (unsigned i = 0; i < opt.clients; ++i) add(i);
    run_until([&] { return ready_ == opt.clients; }, 120, "opening the sessions");
    if (!opt.latencies.empty()) latencies.reserve(std::size_t(double(opt.rate) * (opt.seconds + 1)));
    due_ = now = now_ns();
    warm_ = now + to_ns(opt.warmup);
    end_ = warm_ + to_ns(opt.seconds);
    interval_ = opt.rate ? ns_per_s / opt.rate : 0;
    for (session& s : sessions) {
      fill(s);
      flush(s);
    }
    bool warm = false;
    while (now < end_ && answered_ < opt.requests) {
      if (!warm && now >= warm_) {
        warm = true;
        measured.restart();
      }
      if (interval_) pace();
      std::uint64_t until_due = due_ > now ? due_ - now : 0;
      poll(interval_ ? until_due : 20 * ns_per_ms);
    }
    measured.stop();
    if (now >= end_) measured.seconds = opt.seconds;
    finish();
  }

 private:
  void on_up(session& s) override { sync(s, ready_kind); }

  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override {
    if (request.kind == ready_kind) {
      body.text();
      if (!expect_ok(request, error, "sync")) return;
      if (!s.ready) ++ready_;
      s.ready = true;
      return fill(s);
    }
    ++answered_;
    if (now >= warm_ && now < end_) {
      by_kind[request.kind].add(now - request.began);
      all.add(now - request.began);
      if (!opt.latencies.empty()) latencies.push_back({request.began, now - request.began});
    }
    if (expect_ok(request, error, kind_names[request.kind])) check(s, request, body);
    fill(s);
  }

  bool can_issue(const session& s) const {
    return s.state == session::up && s.requests.size() < opt.depth && tags_ < opt.requests;
  }

  void fill(session& s) {
    while (!interval_ && now < end_ && s.ready && can_issue(s)) issue(s, 0);
  }

  /// An open loop: the time of a request counts from when it was due.
  void pace() {
    std::size_t busy = 0;
    while (due_ <= now && busy < sessions.size()) {
      session& s = sessions[turn_++ % sessions.size()];
      if (!can_issue(s)) {
        ++busy;
        continue;
      }
      busy = 0;
      issue(s, due_);
      flush(s);
      due_ += interval_;
    }
  }

  /// The result is valid until the next call.
  const std::string& path_of(std::uint64_t key) {
    if (!opt.filled) return paths_.keys[key];
    filled_path_ = filled_leaf(opt, key);
    return filled_path_;
  }

  std::string made(const session& s, std::uint64_t number) const {
    return paths_.own[s.id] + "/n" + std::to_string(number);
  }

  unsigned pick_kind(const session& s) const {
    std::uint64_t percent = random_ % 100;
    unsigned picked = 0;
    while (percent >= opt.mix[picked]) percent -= opt.mix[picked++];
    bool nothing_to_delete = picked == delete_kind && s.done >= s.next;
    return nothing_to_delete ? unsigned(create_kind) : picked;
  }

  void issue(session& s, std::uint64_t began) {
    random_ = scrambled(random_);
    std::uint64_t k = (random_ >> 20) % opt.keys;
    std::uint64_t tag = std::uint64_t(s.id + 1) << 40 | ++tags_;
    switch (pick_kind(s)) {
      case get_kind:
        return get(s, path_of(k), k, false, began);
      case set_kind:
        return set(s, path_of(k), k, tag, opt.size, began);
      case exists_kind:
        if (opt.plugin) return call(s, "bench.nothing", std::string(opt.size, 'x'), exists_kind, began);
        return exists(s, path_of(k), k, began);
      case children_kind:
        return children(s, paths_.directories[k / keys_per_directory], k / keys_per_directory, began);
      case sync_kind:
        return sync(s, sync_kind, began);
      case delete_kind:
        return remove(s, made(s, s.done++), 0, began);
      default:
        if (opt.plugin)
          return call(s, "bench.create", made(s, s.next++) + ' ' + std::string(opt.size, 'x'), create_kind, began);
        create(s, made(s, s.next), s.next, tag, opt.size, false, create_kind, began);
        ++s.next;
    }
  }

  void check(session& s, const pending& request, decoder& body) {
    if (opt.plugin && (request.kind == create_kind || request.kind == exists_kind)) {
      if (!body.text().starts_with("/zookeeper/call/bench.")) violation("a call answered with another path");
      return;
    }
    switch (request.kind) {
      case get_kind:
        return check_get(s, request.key, body);
      case set_kind:
        return versions_.saw_value(s.id, request.key, body.stat().version, request.tag);
      case exists_kind: {
        node_stat found = body.stat();
        if (found.data_length != std::int32_t(opt.size)) violation("exists: wrong data length");
        return versions_.saw(s.id, request.key, found.version);
      }
      case children_kind:
        return check_children(request.key, body);
      case create_kind:
        if (body.text() != made(s, request.key)) violation("create answered with another path");
        return;
      case sync_kind:
        if (body.text() != opt.base) violation("sync answered with another path");
        return;
      default:
        return;  // a deletion has no body
    }
  }

  void check_get(const session& s, std::uint64_t key, decoder& body) {
    std::string_view value = body.text();
    std::int32_t version = body.stat().version;
    if (!opt.check_data) return;
    std::uint64_t tag = 0;
    if (!check_value(value, opt.size, key, tag)) {
      violation(format("get of key %llu: %zu bytes that nobody wrote there", ull(key), value.size()));
    }
    versions_.saw_value(s.id, key, version, tag);
  }

  void check_children(std::uint64_t directory, decoder& body) const {
    std::uint64_t wanted = std::min(keys_per_directory, opt.keys - directory * keys_per_directory);
    auto count = std::uint64_t(body.i32());
    for (std::uint64_t i = 0; i < count && body.good(); ++i) {
      std::string name(body.text());
      std::uint64_t key = name.size() < 2 ? 0 : std::strtoull(name.c_str() + 1, nullptr, 10);
      if (name.empty() || name[0] != 'k' || key / keys_per_directory != directory) {
        violation("getChildren: a name that nobody made");
      }
    }
    if (count != wanted) violation(format("getChildren: %llu names", ull(count)));
  }

  const layout& paths_;
  version_check versions_;
  std::uint64_t random_, tags_ = 0, ready_ = 0;
  std::uint64_t warm_ = 0, end_ = 0, interval_ = 0, due_ = 0;
  std::size_t turn_ = 0;
  std::uint64_t answered_ = 0;
  std::string filled_path_;
};

}  // namespace

int run_load(options o) {
  layout paths = make_layout(o);
  load_generator l(o, paths);
  l.run();
  if (!o.latencies.empty()) {
    std::ofstream file(o.latencies, std::ios::binary);
    const auto bytes = std::as_bytes(std::span(l.latencies));
    file.write(reinterpret_cast<const char*>(bytes.data()), std::streamsize(bytes.size()));
    if (!file.flush()) die("can't write " + o.latencies);
  }
  report r(o, l.measured, l.all.count());
  r.number("keys", double(o.keys)).number("rate", double(o.rate)).times("all", l.all);
  for (unsigned k = 0; k < kinds; ++k) {
    if (l.by_kind[k].count() > 0) r.times(kind_names[k], l.by_kind[k]);
  }
  return r.done();
}

}  // namespace zkload
