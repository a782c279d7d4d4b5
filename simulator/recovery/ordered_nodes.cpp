#include "simulator/recovery/ordered_nodes.hpp"

#include "actors/node/order_desk.hpp"
#include "persistence/backup/operations/node_orders.hpp"
#include "simulator/recovery/oracle.hpp"

namespace troupe::sim {

backup::node_channel::answer ordered_nodes::ask(const orders::order& given) {
  auto& n = nodes_.at(given.to);
  if (!n.up || !n.port) return {.problem = "down"};
  auto& own = machines_[n.id];
  if (!own.gate || own.boot != n.boot) {
    own.boot = n.boot;
    own.past.done = backup::read_last_order(small_storage(n.id).directory, n.on_disk.medium());
    if (auto& folder = own.past.done.expected.set_aside; folder.empty()) folder = own.last_set_aside;
    own.gate.emplace(std::exchange(own.past, {}), world_.now_ms());
  }
  const auto observed = actors::observed_state(n.stats->status, n.port->rules().settings());
  const auto state = own.gate->on_order(orders::decode_order(encode(given)), observed, world_.now_ms());
  if (own.gate->accepted()) own.stored = own.gate->accepted();
  return {orders::decode_state(encode(state))};
}

void ordered_nodes::advance() {
  for (const auto id : nodes_.ids()) {
    auto& n = nodes_.at(id);
    auto& own = machines_[id];
    if (!chance_.one_in(8)) continue;
    if (const auto given = std::exchange(own.stored, std::nullopt); given && n.up) {
      nodes_.crash(id, false);
      carry_out(n, *given);
    } else if (!n.up) {
      nodes_.start(id);
    }
  }
}

void ordered_nodes::carry_out(node& n, const orders::order& given) {
  auto& own = machines_[n.id];
  own.past = orders::past_orders();
  own.past.attempted = given;
  const bool from_repository = given.target.last != 0;
  const std::filesystem::path old = "old";
  const auto old_files = n.on_disk.live_snapshot();
  command_machine host(world_, chance_());
  if (from_repository) host.store = backups_->repository().inspect();
  if (backups_ != nullptr) host.records[old] = backups_->recorded_by(n.id);
  host.mount_copy(old, old_files);
  for (const auto& [name, files] : own.set_aside) host.mount_copy(old / name, files);
  const auto staged = host.directory_for(n.id);
  auto& device = host.stage(n.id);
  try {
    backup::carry_out(host, given, {old, {n.file.members}, [&](const auto& write) { write(staged, device.medium()); }});
  } catch (const std::runtime_error& e) {
    own.past.failure = e.what();
    return host.warn(e.what());
  }
  own.last_set_aside = "before-" + std::to_string(own.set_aside.size());
  own.set_aside[own.last_set_aside] = old_files;
  if (backups_ != nullptr) backups_->set_record(n.id, host.records[staged]);
  if (given.what == orders::verb::follow) {
    nodes_.wipe(n.id);
    return n.on_disk.restore(device.snapshot());
  }
  if (from_repository) world_.count("online recovery from the repository");
  if (!given.expected.set_aside.empty()) world_.count("online recovery from data that was set aside");
  auto history =
      oracle(world_, nodes_).require_created(host, from_repository ? given.target.last : given.expected.last);
  if (backups_ != nullptr) backups_->before_new_ensemble();
  nodes_.begin_lineage(std::move(history), host.created(), given.members.members);
  adopt_empty_nodes();
}

/// They may join the new ensemble without an order, so its observer has to know their disks.
void ordered_nodes::adopt_empty_nodes() {
  for (const auto id : nodes_.ids()) {
    if (nodes_.at(id).on_disk.durable().state().last != 0) continue;
    nodes_.crash(id, false);
    auto same = nodes_.machine_of(id);
    same.lineage = nodes_.lineage();
    nodes_.switch_to(same);
  }
}

}  // namespace troupe::sim
