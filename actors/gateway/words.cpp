/// Four-letter words on a connection: those that this actor can answer, and those for which it asks others.

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <map>

#include "actors/admin/four_letter_words.hpp"
#include "actors/gateway/gateway.hpp"

namespace troupe::gateway {

namespace {

constexpr std::size_t word_size = 4;
constexpr std::size_t mask_size = 8;             ///< what follows `stmk`
constexpr std::int64_t expiry_step_ms = 10'000;  ///< ZooKeeper's, for connections

}  // namespace

std::size_t gateway_actor::take_word(connection& c, std::string_view bytes) {
  const auto word = bytes.substr(0, word_size);
  const auto argument_size = word == "stmk" ? mask_size : 0;
  if (bytes.size() < word_size + argument_size) return 0;
  const bool counts = !c.every_word;  // as in ZooKeeper, where a word is a packet of its connection
  if (counts) {
    ++c.stats.received;
    numbers_.packets_received = numbers_.packets_received + 1;
  }
  answer_word(c, word, bytes.substr(word_size, argument_size));
  if (counts) numbers_.packets_sent = numbers_.packets_sent + 1;
  return bytes.size();
}

void gateway_actor::answer_word(connection& c, std::string_view word, std::string_view argument) {
  word_context w{options_, stats_, loop_.now_ms(), argument};
  w.every_word = c.every_word;
  if (word == "mntr") w.open_descriptors = descriptors_.now(stats_.connections);
  if (auto text = answer(std::string(word), w)) return say_and_close(c, std::move(*text));
  if (needs_connections(word)) return ask_connections(c, {c.id, std::string(word)});
  wait_for_others(c);
  msg::report wanted;
  wanted.asked_by = c.id;
  wanted.word = word;
  send(commit_, box(std::move(wanted)));
}

void gateway_actor::wait_for_others(connection& c) {
  c.state = connection::phase::asked;
  closings_.push_back({loop_.now_ms() + patience(c.state), c.id, c.state});
  arm(c);
}

void gateway_actor::on_report(msg::report& r) {
  auto* c = find(r.asked_by);
  if (!c || c->state != connection::phase::asked) return;  // it was too impatient
  if (r.word == "dump") return ask_connections(*c, {c->id, r.word, std::move(r.text)});
  say_and_close(*c, std::move(r.text));
}

void gateway_actor::ask_connections(connection& c, survey s) {
  look_into(s);
  if (!others_.empty() && c.state != connection::phase::asked) wait_for_others(c);
  on_survey(box(std::move(s)));
}

void gateway_actor::look_into(survey& s) {
  if (s.word == "srst") return numbers_.reset();
  for (auto& c : slots_) {
    if (!c || c->state > connection::phase::asked || c->every_word) continue;
    if (s.word == "crst") {
      c->stats = {};
      c->stats.last_op = zk::op::error;  // "NA"
    } else {
      s.connections.emplace_back(*c);
    }
  }
}

void gateway_actor::on_survey(boxed<survey> s) {
  if (!is_first()) {
    look_into(*s);
    return send(first_, std::move(s));
  }
  if (s->asked < others_.size()) {
    const auto& next = others_[s->asked++];
    return send(next, std::move(s));
  }
  auto* c = find(s->asked_by);
  if (!c || c->state > connection::phase::asked) return;  // it was too impatient
  if (s->word == "dump") return say_and_close(*c, s->text + connections_dump(s->connections));
  word_context w{options_, stats_, loop_.now_ms(), {}};
  w.every_word = c->every_word;
  w.connections = &s->connections;
  say_and_close(*c, answer(s->word, w).value());
}

void gateway_actor::say_and_close(connection& c, std::string text) {
  unsent_ += text.size();
  c.out = std::move(text);
  c.largest = c.out.size();
  close_after_flush(c);
}

/// The last part of `dump`: connections by the time at which they will be closed if nothing more comes from them.
std::string gateway_actor::connections_dump(const std::vector<connection_facts>& all) const {
  std::map<std::int64_t, std::vector<const connection_facts*>> by_expiry;
  for (auto& c : all) {
    const auto patience = c.session ? c.timeout_ms : options_.handshake_timeout_ms;
    by_expiry[((c.heard_ms + patience) / expiry_step_ms + 1) * expiry_step_ms].push_back(&c);
  }
  std::string out = fmt::format("Connections dump:\nConnections Sets ({})/({}):\n", by_expiry.size(), all.size());
  using namespace std::chrono;
  const auto wall_ms = duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
  for (auto& [at_ms, list] : by_expiry) {
    out += fmt::format("{} expire at {}:\n", list.size(), date_text(wall_ms + at_ms - loop_.now_ms()));
    for (auto* c : list)
      out += fmt::format("\tip: /{}:{} sessionId: {:#x}\n", c->peer.address, c->peer.port,
                         static_cast<std::uint64_t>(c->session));
  }
  return out;
}

}  // namespace troupe::gateway
