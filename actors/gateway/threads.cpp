/// How several I/O threads serve one port: each has a gateway. Connections come in at the first, which counts them and passes them on
/// with the first bytes that they say: so it answers the four-letter words itself.

#include <algorithm>
#include <caf/send.hpp>
#include <numeric>
#include <utility>

#include "actors/gateway/gateway.hpp"

namespace troupe::gateway {

namespace {

/// The first thread also has the tree and all else of the node. That takes about as much of it as this part of all connections would:
/// tests/bench/README.md, "Many cores".
constexpr std::size_t tree_costs_as_one_in = 3;

}  // namespace

/// Where the newest connection is served best.
std::size_t gateway_actor::next_thread() const {
  if (others_.empty()) return 0;
  const auto least = std::min_element(passed_on_.begin(), passed_on_.end());
  const auto ours = connections_ - std::accumulate(passed_on_.begin(), passed_on_.end(), std::size_t{1});
  if (*least >= ours + connections_ / tree_costs_as_one_in) return 0;
  return static_cast<std::size_t>(least - passed_on_.begin()) + 1;
}

/// True: another gateway has it now. What it has said is no four-letter word.
bool gateway_actor::hand_over(connection& c, std::string_view said) {
  const auto thread = next_thread();
  if (thread == 0) return false;
  ++passed_on_[thread - 1];
  adopted given{{}, c.peer, c.every_word, c.certificate, std::string(said), std::move(c.secured)};
  given.fd = forget(c);
  send(others_[thread - 1], box(std::move(given)));
  return true;
}

void gateway_actor::adopt(adopted& a) {
  auto* c = admit(std::move(a.fd), a.peer, a.every_word, std::move(a.certificate));
  if (!c && !is_first()) return send(first_, box(departed{place_.thread, a.peer.address}));
  if (!c) return;
  c->secured = std::move(a.secured);
  arm(*c);
  if (!a.said.empty()) return take_in(*c, a.said);
  if (c->secured) receive(*c);  // what came with the end of the handshake has left the socket already
}

void gateway_actor::on_departed(const departed& d) {
  --passed_on_[d.thread - 1];
  forget_address(d.address);
}

void gateway_actor::look_at_others() { elsewhere_ = place_.load->of_others(place_.thread); }

void gateway_actor::tell_others() {
  place_.load->tell(place_.thread, {outstanding_, outstanding_bytes_, partial_, unsent_, !waiting_.empty()});
  if (elsewhere_.waits && !no_room()) place_.load->wake_waiting(place_.thread);
}

std::vector<caf::actor> spawn_gateways(caf::actor_system& system, const std::vector<io::io_thread*>& loops,
                                       io::listener listener, const options& o, node_stats& stats) {
  const auto load = loops.size() > 1 ? std::make_shared<port_load>(loops) : nullptr;
  std::vector<caf::actor> all;
  for (std::size_t i = 0; i < loops.size(); ++i) {
    auto of_first = std::exchange(listener, {});
    all.push_back(system.spawn<gateway_actor>(loops[i], std::move(of_first), o, &stats, gateway_place{i, load}));
  }
  return all;
}

void start_gateways(const std::vector<caf::actor>& all, const caf::actor& commit) {
  const auto& first = all.front();
  for (std::size_t i = 1; i < all.size(); ++i) caf::anon_send(all[i], box(start{commit, {}, first}));
  caf::anon_send(first, box(start{commit, {all.begin() + 1, all.end()}, {}}));
}

}  // namespace troupe::gateway
