#include "actors/node/startup.hpp"

#include <spdlog/spdlog.h>

#include "actors/peer/admission.hpp"
#include "cluster/zab/member_history.hpp"
#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/directory/fence_file.hpp"
#include "persistence/directory/history_file.hpp"
#include "persistence/directory/known_members.hpp"
#include "persistence/directory/origin.hpp"

namespace troupe::actors {

node_config with_known_members(node_config config, persistence::medium& on) {
  if (const auto known = persistence::read_usable_members(config.data_dir, config.membership(), on))
    config.take_members(*known);
  config.fenced_by = persistence::read_fence(config.data_dir, on);
  return config;
}

zab::membership addresses_in_file(const node_config& file, const node_config& config) {
  auto listed = file.membership();
  listed.moved = config.moved;
  return listed;
}

void accept_data_shared_with_observers(const node_config& config, persistence::medium& on) {
  const auto listed = config.membership();
  if (listed.members.size() > 1 && listed.quorum({config.id})) persistence::release_shared_origin(config.data_dir, on);
}

persistence::storage_settings storage_of(const node_config& c) {
  persistence::storage_settings s;
  s.directory = c.data_dir;
  s.ensemble = c.ensemble;
  s.self = c.id;
  s.decides_alone = c.membership().quorum({c.id}) && c.fenced_by == 0;
  s.standalone = !c.peer_address && !c.moved;
  s.heals = !s.decides_alone;
  s.map_size_bytes = c.map_size_bytes;
  s.min_free_bytes = c.min_free_bytes;
  s.ballast = c.ballast;
  return s;
}

peer::options links_of(const node_config& file, const node_config& c, const persistence::storage& opened,
                       persistence::medium& on) {
  peer::options o;
  o.self = c.id;
  o.ensemble = c.ensemble;
  o.release = {c.known_level, c.max_level};
  o.clients = c.clients();
  for (auto& m : file.members) o.configured.push_back({m.id, m.address.host, m.address.port});
  o.secret_required = c.link_secret_required;
  o.verifies_names = c.link_verifies_names;
  o.tls_required = c.link_tls_required;
  o.heartbeat_ms = c.link_heartbeat_ms;
  o.timeout_ms = c.link_timeout_ms;
  o.ensemble_level = opened.database->level();
  // The links say their first Hello before the broadcast actor has announced the membership.
  zab::member_history history(c.membership(), opened.log->state().members);
  history.committed(opened.database->zxid());
  o.instance = opened.instance;
  o.mark = persistence::read_mark(c.data_dir, on);
  o.fresh = opened.database->zxid() == 0 && opened.log->state().last == 0;
  try {
    o.history = persistence::history_of(c.data_dir, history.kept(), opened.committed, on);
  } catch (const persistence::storage_error& e) {
    if (!o.fresh && !opened.lost) throw;
    spdlog::warn(fmt::format("{}. This node copies its data from its peers, and starts without that file", e.what()));
  }
  peer::take_membership(o, history.now());
  o.joined = [directory = c.data_dir, &on](const std::string& mark, const zab::history_identity& joined) {
    // After a crash in between, the node is still free to leave for any descendant.
    persistence::write_mark(directory, mark, on);
    persistence::write_history_file(directory, joined, on);
  };
  if (c.fenced_by == 0 || o.fresh)
    o.store_fence = [directory = c.data_dir, &on](std::uint64_t ensemble_id, node_id recovered) {
      persistence::write_fence(directory, ensemble_id, recovered, on);
    };
  return o;
}

}  // namespace troupe::actors
