#pragma once
/// The last phase of a seed with `way_back`: an operator runs the steps of `troupe migrate back`, cancels them, and starts ZooKeeper,
/// while writes arrive, nodes die or stand still, and the command is killed. ZooKeeper is only the export that it has loaded.

#include <optional>

#include "actors/operations/migration/way_back.hpp"
#include "persistence/zookeeper/image.hpp"
#include "simulator/checks/last_phase.hpp"
#include "simulator/suspendable.hpp"

namespace troupe::sim {

class way_back_check final : last_phase, migration::way_back_environment, migration::timer {
 public:
  way_back_check(world& w, ensemble& e, std::function<void()> step) : last_phase(w, e, std::move(step)) {}

  void run();

 private:
  struct exported {
    tree::hold hold;
    zookeeper::image data;
  };

  // ---- the command's environment
  std::vector<std::string> node_addresses() const override;
  commit::way_back_answer ask_node(const std::string& address, commit::way_back_order) override;
  std::optional<endpoint> find_listener(const std::string& servers) override;
  std::vector<migration::server_report> ask_zookeeper(const std::string& servers) override;
  std::chrono::milliseconds now() const override { return std::chrono::milliseconds(world_.now_ms()); }
  void pause(std::chrono::milliseconds) override;

  // ---- the operator
  void go_back();
  void cancel();
  /// False if the command was killed, or has failed.
  bool run_command(void (way_back_check::*command)(), bool with_faults);
  void start_zookeeper();

  void advance();
  void strike();
  void judge_transactions();
  void judge_return();
  migration::server_report zookeeper_report() const;

  random_stream chance_ = world_.chance_of("way back");
  const migration::cut_over_options options_{*this, std::chrono::seconds(30), false, [](const std::string&) {}};
  suspendable* command_ = nullptr;
  std::string step_name_;
  std::optional<exported> export_;     ///< that the operator may start ZooKeeper on
  std::optional<exported> zookeeper_;  ///< what ZooKeeper runs on, and accepts writes to
  bool nodes_probe_ = chance_.one_in(2);
  std::size_t judged_ = 0;  ///< committed transactions
};

}  // namespace troupe::sim
