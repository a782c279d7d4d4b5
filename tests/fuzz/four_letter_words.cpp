/// Four-letter words, with any numbers in the statistics and any connections open. Every word has an answer, which is
/// text that ends.

#include "actors/admin/four_letter_words.hpp"
#include "tests/fuzz/fuzz.hpp"

namespace {

using namespace troupe;
using namespace troupe::admin;

void read_stats(fuzz::input& in, node_stats& s) {
  auto packed = in.u8();
  s.role = static_cast<node_stats::role_is>(packed % 3);
  auto& clients = s.of_clients.front();
  if (packed & 4)
    clients.latency_count = in.u64(), clients.latency_min_us = in.u64(), clients.latency_sum_us = in.u64();
  if (packed & 8) s.log_writes.add(in.u64()), s.log_records = in.u64();
  if (packed & 16) s.zxid = in.i64(), s.proposal_size.last = in.i64(), s.started_ms = in.i64() >> 1;
  if (packed & 32) s.connections = in.u64(), s.node_count = in.u64(), s.watch_count = in.u64();
}

void fuzz_one(std::string_view bytes) {
  fuzz::input in(bytes);
  const std::string word(in.bytes(4));
  node_stats stats;
  read_stats(in, stats);
  settings config;
  config.conf.entries = {{"dataDir", std::string(in.string())}};
  if (auto allowed = in.string(); !allowed.empty()) config.words = {std::string(allowed.substr(0, 4))};
  report reported;
  for (auto n = in.u8() & 3; n; --n) {
    auto& conn = reported.connections.emplace_back();
    conn.address = in.string();
    conn.port = in.u16();
    conn.session = in.i64();
    conn.stats.last_op = static_cast<zk::op>(in.i32());
    conn.stats.latency_count = in.u8();
    conn.stats.last_zxid = in.i64();
    reported.watches.push_back({conn.session, conn.address});
  }
  // What is not a word is the length of a frame, and is never asked for.
  const auto* row = find_word(word);
  if (!row) return;
  const node_view node{config, stats, 1000, 7};
  const auto refusal = refusal_of(*row, node);
  const auto text = refusal ? *refusal : row->print({node, reported});
  FUZZ_CHECK(!text.empty() || word == "hash");
}

}  // namespace

TROUPE_FUZZER(four_letter_words);
