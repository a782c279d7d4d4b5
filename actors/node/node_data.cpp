#include "actors/node/node_data.hpp"

#include <spdlog/spdlog.h>

#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/small_files.hpp"

namespace troupe::actors {

node_data open_node_data(const node_config& file, const start_plan& plan) {
  const auto& config = plan.config;
  node_data data;
  data.client_address = *persistence::read_directory(config.data_dir).client_address;
  const auto opening = std::chrono::steady_clock::now();
  data.storage = persistence::open_storage(plan.storage);
  data.load_time = std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - opening);
  auto& storage = data.storage;
  if (!storage.warning.empty()) spdlog::warn(storage.warning);
  if (const auto remark = persistence::warn_of_network(config.data_dir); !remark.empty()) spdlog::warn(remark);
  if (!storage.healing.empty()) spdlog::warn(storage.healing);
  if (storage.copied && !plan.storage.decides_alone)
    spdlog::warn(config.data_dir.string() +
                 ": these files are a copy, which may lack writes that this node has acknowledged, so the node serves "
                 "only once every other voter is present. If a voter cannot come back, and this node never ran on "
                 "later data, erase the original, delete " +
                 (config.data_dir / persistence::original_file).string() + " and restart the node");
  if (config.moved)
    spdlog::warn(
        "`members` names only other addresses than the transaction log, so this data belongs to a clone or to an "
        "ensemble that has moved. The node uses only the addresses in its configuration file");
  auto log_state = persistence::state_of(storage);
  auto applied = storage.database->zxid();
  data.mirror = mirror_start_of(config, storage);
  data.links = links_of(file, config, storage);
  spdlog::info(fmt::format("data of {}: checkpoint at {:#x} with {} znodes, log from {:#x} to {:#x}, epoch {}",
                           config.data_dir.string(), applied, storage.database->node_count(), log_state.base,
                           log_state.last, log_state.current_epoch));
  if (config.peer_address)
    spdlog::info("the instance id of the data directory is " + zab::instance_text(storage.instance));
  return data;
}

}  // namespace troupe::actors
