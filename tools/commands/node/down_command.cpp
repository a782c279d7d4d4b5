/// `troupe down`: stops the nodes of an ensemble directory, gracefully.

#include <signal.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <iostream>
#include <memory>
#include <thread>

#include "tools/commands/commands.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/commands/node/process.hpp"

namespace troupe::tools {
namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

constexpr auto graceful_patience = 30s;
constexpr auto kill_patience = 30s;

bool all_gone(const ensemble& nodes) {
  for (const auto& n : nodes) {
    if (n.state() != process_state::absent) return false;
  }
  return true;
}

bool wait_until_gone(const ensemble& nodes, steady::duration patience) {
  const progress_line waiting("waiting for the nodes to stop");
  const auto deadline = steady::now() + patience;
  while (!all_gone(nodes)) {
    if (steady::now() > deadline) return false;
    std::this_thread::sleep_for(poll_interval);
  }
  return true;
}

void tell(const ensemble& nodes, int what) {
  for (const auto& n : nodes) {
    const auto pid = n.pid();  // once: a node that writes its file just now has none, and 0 would be our own group
    if (pid <= 0 || n.state() != process_state::running) continue;
    ::kill(pid, what);
    if (what == SIGTERM) ::kill(pid, SIGCONT);  // a stopped process would not hear it
    if (what == SIGKILL) complain(n.name() + " (process " + std::to_string(pid) + ") did not stop in time: killed");
  }
}

int down_command(const std::filesystem::path& directory, int only_node) {
  ensemble nodes = read_ensemble(directory);
  if (only_node != 0) std::erase_if(nodes, [&](const ensemble_node& n) { return n.config.id != only_node; });
  if (nodes.empty()) throw usage_error(directory.string() + " has no node " + std::to_string(only_node));
  const directory_lock lock(directory);
  tell(nodes, SIGTERM);
  if (!wait_until_gone(nodes, graceful_patience)) {
    tell(nodes, SIGKILL);
    if (!wait_until_gone(nodes, kill_patience)) {
      complain("some processes did not exit after SIGKILL: check for a hung disk or network file system");
      return 1;
    }
  }
  for (const auto& n : nodes) std::filesystem::remove(n.pid_file());
  return 0;
}

}  // namespace

run_command add_down(CLI::App& app) {
  auto directory = std::make_shared<std::filesystem::path>();
  auto* command = app.add_subcommand("down", "Gracefully stops the nodes that `troupe up` started.");
  command->add_option("--dir", *directory, "the directory that was given to `troupe up`")->type_name("DIR")->required();
  auto node = std::make_shared<int>(0);
  command->add_option("--node", *node, "stops only this node")
      ->type_name("ID")
      ->check(CLI::Range(1, 255).description(""));
  return [directory, node] { return down_command(std::filesystem::absolute(*directory).lexically_normal(), *node); };
}

}  // namespace troupe::tools
