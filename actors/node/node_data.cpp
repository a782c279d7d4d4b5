#include "actors/node/node_data.hpp"

#include <spdlog/spdlog.h>

#include "actors/node/startup.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/older_copies.hpp"

namespace troupe::actors {

node_data open_node_data(const node_config& file, const node_config& config) {
  node_data data;
  data.client_address = persistence::read_client_address(config.data_dir);
  const auto opening = std::chrono::steady_clock::now();
  data.storage = persistence::open_storage(storage_of(config));
  data.load_time = std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - opening);
  auto& storage = data.storage;
  if (!storage.warning.empty()) spdlog::warn(storage.warning);
  if (const auto remark = persistence::warn_of_network(config.data_dir); !remark.empty()) spdlog::warn(remark);
  if (!storage.healing.empty()) spdlog::warn(storage.healing);
  if (storage.copied && !storage_of(config).decides_alone) spdlog::warn(persistence::advice_on_copy(config.data_dir));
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
