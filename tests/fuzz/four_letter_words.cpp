/// Four-letter words, with any numbers in the statistics and any connections open. Every word has an answer, which is
/// text that ends.

#include "actors/admin/four_letter_words.hpp"
#include "tests/fuzz/fuzz.hpp"

namespace {

using namespace troupe;
using namespace troupe::gateway;

struct nobody : connection_owner {
  void on_connection_ready(connection&, std::uint32_t) override {}
};

void read_stats(fuzz::input& in, node_stats& s) {
  auto packed = in.u8();
  s.role = static_cast<node_stats::role_is>(packed % 3);
  auto& clients = s.of_clients.front();
  if (packed & 4)
    clients.latency_count = in.u64(), clients.latency_min_us = in.u64(), clients.latency_sum_us = in.u64();
  if (packed & 8) s.log_writes.add(in.u64()), s.log_records = in.u64();
  if (packed & 16) s.zxid = in.i64(), s.proposal_size_last = in.i64(), s.started_ms = in.i64() >> 1;
  if (packed & 32) s.connections = in.u64(), s.node_count = in.u64(), s.watch_count = in.u64();
}

void fuzz_one(std::string_view bytes) {
  fuzz::input in(bytes);
  const std::string word(in.bytes(4));
  node_stats stats;
  read_stats(in, stats);
  options opts;
  if (auto conf = in.string(); !conf.empty()) opts.conf = conf;
  if (auto allowed = in.string(); !allowed.empty()) opts.words = {std::string(allowed.substr(0, 4))};
  nobody owner;
  std::vector<connection_facts> open;
  for (auto n = in.u8() & 3; n; --n) {
    connection c(owner, n, io::descriptor{}, io::peer_name{std::string(in.string()), in.u16()});
    c.session = in.i64(), c.stats.last_op = static_cast<zk::op>(in.i32()), c.stats.latency_count = in.u8(),
    c.stats.last_zxid = in.i64();
    open.emplace_back(c);
  }
  const std::string argument(8, static_cast<char>(in.u8()));
  word_context w{opts, stats, 1000, argument, 7};
  w.connections = &open;
  // What is no word is the length of a frame, and never asked for.
  if (!is_four_letter_word(word)) return;
  const auto text = answer(word, w);
  FUZZ_CHECK(!text || !text->empty() || word == "hash");
}

}  // namespace

TROUPE_FUZZER(four_letter_words);
