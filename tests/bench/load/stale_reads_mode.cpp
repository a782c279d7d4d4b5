/// Mode stale-reads: one session writes, and as soon as it has the reply, a session at another server reads without a
/// sync. The read is stale if it returns an older version. Each of --clients probes cycles through all pairs of servers.

#include "maker.hpp"
#include "modes.hpp"
#include "report.hpp"

namespace zkload {
namespace {

std::string probe_path(const options& settings, std::uint64_t probe) {
  return settings.base + "/probe" + std::to_string(probe);
}

class stale_read_counter : public session_loop {
 public:
  struct server_pair {
    std::size_t writer = 0;
    std::size_t reader = 0;
    std::uint64_t reads = 0;
    std::uint64_t stale = 0;
  };

  explicit stale_read_counter(const options& settings) : session_loop(settings), probes_(settings.clients) {
    const std::size_t servers = opt.servers.size();
    for (std::size_t writer = 0; writer < servers; ++writer)
      for (std::size_t reader = 0; reader < servers; ++reader)
        if (writer != reader) pairs_.push_back({writer, reader});
    for (std::size_t i = 0; i < probes_.size() * servers; ++i) add(unsigned(i)).pinned = true;
    run_until([&] { return synced_ == sessions.size(); }, 60, "connecting to every server");
  }

  const std::vector<server_pair>& measure() {
    end_ns_ = now_ns() + to_ns(opt.seconds);
    running_ = probes_.size();
    for (std::size_t probe = 0; probe < probes_.size(); ++probe) send_write(probe);
    run_until([&] { return running_ == 0; }, opt.seconds + 60, "the last reads");
    return pairs_;
  }

 private:
  struct probe_state {
    std::size_t pair = 0;
    std::int32_t written_version = 0;
  };

  session& session_at(std::size_t probe, std::size_t server) { return sessions[probe * opt.servers.size() + server]; }

  // After the sync, the server has the znodes of the probes.
  void on_up(session& connected) override { sync(connected); }

  void on_down(session& /*lost*/, bool /*lost_requests*/) override {
    if (running_ > 0) die("a connection was lost during the measurement");
  }

  void on_reply(session& /*from*/, const pending& request, std::int32_t error, decoder& body) override {
    if (error != ok) die(format("a request of a probe failed with error %d", error));
    if (request.kind == set_kind) return send_read(request.key, body.stat().version);
    body.text();
    if (request.kind == get_kind) return count_read(request.key, body.stat().version);
    ++synced_;
  }

  void send_write(std::size_t probe) {
    session& writer = session_at(probe, pairs_[probes_[probe].pair].writer);
    set(writer, probe_path(opt, probe), probe, 0, opt.size);
    flush(writer);
  }

  void send_read(std::size_t probe, std::int32_t written_version) {
    probes_[probe].written_version = written_version;
    session& reader = session_at(probe, pairs_[probes_[probe].pair].reader);
    get(reader, probe_path(opt, probe), probe);
    flush(reader);
  }

  void count_read(std::size_t probe, std::int32_t version) {
    probe_state& state = probes_[probe];
    ++pairs_[state.pair].reads;
    if (version < state.written_version) ++pairs_[state.pair].stale;
    state.pair = (state.pair + 1) % pairs_.size();
    if (state.pair != 0 || now < end_ns_) return send_write(probe);
    --running_;
  }

  std::vector<probe_state> probes_;
  std::vector<server_pair> pairs_;
  std::size_t synced_ = 0;
  std::size_t running_ = 0;
  std::uint64_t end_ns_ = 0;
};

}  // namespace

int run_stale_reads(options o) {
  if (o.servers.size() < 2) die("--stale-reads needs at least two servers");
  o.base += "-stale";
  maker znodes(o);
  znodes.make(o.base);
  for (unsigned probe = 0; probe < o.clients; ++probe) znodes.make(probe_path(o, probe));
  znodes.run();

  stale_read_counter counter(o);
  meter usage(o);
  std::string pairs;
  std::uint64_t reads = 0;
  for (const auto& pair : counter.measure()) {
    if (!pairs.empty()) pairs += ',';
    pairs += format(R"({"writer":%zu,"reader":%zu,"reads":%llu,"stale":%llu})", pair.writer, pair.reader,
                    ull(pair.reads), ull(pair.stale));
    reads += pair.reads;
  }
  usage.stop();
  counter.finish();
  return report(o, usage, reads).json("pairs", "[" + pairs + "]").done();
}

}  // namespace zkload
