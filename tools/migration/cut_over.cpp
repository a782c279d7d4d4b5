/// What both kinds of cut-over share.

#include "tools/migration/cut_over.hpp"

#include <algorithm>
#include <thread>

#include "tools/migration/status_text.hpp"

namespace troupe::migration {

waiting::waiting(const cut_over_options& options) : options_(options), begun_(std::chrono::steady_clock::now()) {}

void waiting::because(const std::string& reason, const std::string& consequence) {
  using namespace std::chrono_literals;
  const auto waited = std::chrono::steady_clock::now() - begun_;
  if (waited >= options_.timeout)
    throw std::runtime_error("after " + std::to_string(options_.timeout.count()) + " s: " + reason + "\n" +
                             consequence);
  if (waited > 2s && reason != reported_) {
    reported_ = reason;
    options_.report("waiting: " + reason);
  }
  std::this_thread::sleep_for(waited > 2s ? 250ms : 50ms);
}

ensemble_view hold_clients(const mirror_nodes& nodes) {
  mirror::order hold;
  hold.what = mirror::order::kind::hold;
  hold.lease_ms = std::chrono::milliseconds(std::chrono::minutes(10)).count();
  return nodes.ask_all(hold);
}

void await_take_over(const mirror_nodes& nodes, const cut_over_options& options) {
  const auto has_seen_zookeeper_again = [](const node_answer& node) {
    return node.status && node.status->zookeeper_is_back;
  };
  for (waiting wait(options);;) {
    const auto view = nodes.ask_all();
    for (const auto& node : view.nodes) {
      if (!node.is_in(mirror::phase::taken_over) || !nodes.accepts_writes(node.address)) continue;
      for (const auto& other : view.nodes)
        if (!other.status) options.report(other.problem + "; that node joins the ensemble when it runs again");
      if (std::ranges::any_of(view.nodes, has_seen_zookeeper_again))
        throw std::runtime_error("Troupe has taken over, but " + problem_of(view));
      options.report("Troupe has taken over and accepts writes. Keep ZooKeeper's servers from ever starting again.");
      return;
    }
    wait.because(
        "Troupe has no leader yet",
        "ZooKeeper's history has ended, so do not go back to it. Start the nodes that are down, look at `troupe "
        "migrate status`, and run this command again. An interrupted guided cut-over needs --guided and "
        "--zookeeper-data again.");
  }
}

}  // namespace troupe::migration
