#include "server/node/core_settings.hpp"

#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <stdexcept>

#include "actors/extension/node_actor_options.hpp"
#include "actors/peer/secret.hpp"
#include "cluster/extension/types/shipped.hpp"
#include "cluster/members/member_lines.hpp"
#include "persistence/backup/worker/lease.hpp"
#include "server/config/credentials.hpp"
#include "server/config/deployed_history.hpp"
#include "server/config/door_table.hpp"
#include "server/config/memory_limit.hpp"
#include "server/node/disk_usage_meter.hpp"

namespace troupe::actors {

namespace {

zab::zab_settings zab_settings_of(const node_config& c, zab::instance_id instance) {
  zab::zab_settings s;
  s.self = c.id;
  s.instance = instance;
  s.ensemble = c.membership();
  s.file = c.file_members;
  s.ping_ms = c.ping_interval_ms;
  s.init_timeout_ms = c.init_timeout_ms;
  s.sync_timeout_ms = c.sync_timeout_ms;
  s.window_bytes = c.window_bytes;
  s.chunk_bytes = c.chunk_bytes;
  s.max_counter = c.max_counter;
  s.answer_timeout_ms = c.answer_timeout_ms;
  s.gather_timeout_ms = c.gather_timeout_ms;
  s.fenced = c.fenced_by != 0;
  s.auto_bootstrap = c.auto_bootstrap;
  // Without a quorum, a node in read-only mode must find on its own disk all that it has served before a restart.
  s.delivers_before_sync = !c.read_only_mode;
  s.max_unsynced_bytes = c.max_unsynced_bytes != 0 ? c.max_unsynced_bytes : max_unsynced_bytes(c.memory_bytes);
  s.max_request_bytes = c.max_request_bytes;
  s.memory_bytes = c.memory_bytes;
  s.slow_disk_ms = c.slow_disk_ms;
  s.slow_sync_us = c.slow_sync_us.value_or(s.slow_sync_us);
  s.leader_priority = static_cast<std::uint8_t>(c.leader_priority);
  return s;
}

/// So many changed entries are copied in one turn of the I/O thread.
constexpr std::size_t max_delta_entries = 20'000;
/// A disk takes so much in some milliseconds.
constexpr std::uint64_t max_growth_mib = 2;
/// A restart replays so much in a fraction of a second.
constexpr std::uint64_t usual_log_bytes = std::uint64_t{32} << 20;
/// Each part of a spool is taken in one step of the I/O thread, so the parts are small.
constexpr std::size_t chunks_per_spool_part = 8;

persistence::checkpoint_limits limits_of(const node_config& c, std::size_t page_bytes) {
  // Each changed entry can make LMDB copy a page.
  const auto transient_bytes = max_transient_bytes(c.memory_bytes);
  return {.max_transactions = c.snapshot_distance,
          .max_bytes = c.snapshot_distance_bytes,
          .bytes = std::min<std::uint64_t>(usual_log_bytes, transient_bytes),
          .entries = std::min(max_delta_entries, transient_bytes / page_bytes),
          .growth = max_growth_mib * c.disk_unit_bytes,
          .page_bytes = page_bytes};
}

/// The least is the cost of a checkpoint that begins in time. It depends on the chunks so that the simulator's small trees have parts too.
persistence::part_limit part_limit_of(const node_config& c) {
  return {std::max(16 * c.chunk_bytes, c.memory_bytes / 8), c.memory_bytes};
}

/// As ZooKeeper: so long a search for a leader is no election any more.
constexpr std::int64_t shortest_search_ms = 2'000;

/// ZooKeeper's clients leave a server that is silent for two thirds of their timeout, of which 4 s is the shortest.
constexpr std::int64_t patience_without_leader_ms = 2'500;

std::string random_bytes() {
  std::array<unsigned char, 32> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    throw std::runtime_error("OpenSSL has no random bytes for SASL");
  return {bytes.begin(), bytes.end()};
}

void read_accounts(const node_config& c, commit::settings& to) {
  auto server = sasl_credentials_of(c);
  to.users = std::move(server.users);
  to.accepts_kerberos = !server.keytab.empty();
  to.super_digest = c.super_digest;
  to.x509_super_user = c.x509_super_user;
  to.sasl_super_users = c.more_sasl_super_users;
  if (!c.sasl_super_user.empty()) to.sasl_super_users.push_back(c.sasl_super_user);
}

commit::settings processor_settings_of(const node_config& c, zxid_t committed) {
  commit::settings s;
  s.committed_at_start = committed;
  s.self = c.id;
  s.tick_ms = static_cast<std::int32_t>(c.tick_ms);
  s.min_session_timeout_ms = static_cast<std::int32_t>(c.min_session_timeout_ms);
  s.max_session_timeout_ms = static_cast<std::int32_t>(c.max_session_timeout_ms);
  s.max_request = static_cast<std::int32_t>(c.max_request_bytes);
  if (c.has_container_check_interval()) {
    s.container_check_interval_ms = c.container_check_interval_ms;
    s.empty_container_ms = 0;
  }
  s.unused_container_timeout_ms = c.unused_container_timeout_ms;
  s.max_ephemeral_bytes = c.max_ephemeral_bytes;
  s.closing_bytes = c.closing_bytes;
  // Waiting writes count as outstanding, and must not keep out the deletes that make room.
  s.max_refused_writes = std::min<std::size_t>(s.max_refused_writes, c.max_outstanding / 4);
  s.fails_refused_writes = c.fails_refused_writes;
  s.enforces_quotas = c.enforces_quotas;
  s.patience_without_leader_ms = patience_without_leader_ms;
  s.enforced_schemes = c.enforced_schemes;
  s.demands_certificates = c.demands_certificates();
  s.binds_sessions = binds_sessions(c);
  s.audits = !c.audit_file.empty();
  s.digest_algorithm = c.digest_algorithm;
  s.accepts_digest = c.digest_auth;
  s.skips_acls = c.skips_acls;
  s.bootstrap_acls = c.bootstrap_acls;
  s.ensemble_names = c.ensemble_auth_names;
  s.allows_failed_sasl = c.allows_failed_sasl;
  s.allows_reconfig = c.reconfig;
  read_accounts(c, s);
  s.nonce_secret = random_bytes();
  if (c.read_only_mode && c.fenced_by == 0) s.read_only_after_ms = std::max(c.tick_ms, shortest_search_ms);
  for (const auto& actor : c.actors)
    if (is_leader_only(actor)) s.leader_only_actors.push_back(actor.name);
  s.linearizable_reads = c.linearizable_reads;
  s.local_sessions = c.local_sessions;
  s.upgrades_local_sessions = c.upgrades_local_sessions;
  s.known = c.known_level;
  s.max_identities = c.max_identities;
  s.listed_members = c.listed_ports();
  s.clickhouse_keeper = c.clickhouse_keeper;
  s.limits = c.limits;
  if (c.write_window_bytes != 0) s.write_window_bytes = c.write_window_bytes;
  if (c.memory_bytes != 0) s.max_queued_write_bytes = std::min(s.max_queued_write_bytes, c.memory_bytes / 4);
  s.alone = c.alone();
  s.takes_mirror_orders = c.mirrors();
  s.deployed = deployed_history_of(c);
  for (const auto& secret : operator_secrets_of(c))
    s.operator_tokens.push_back(peer::operator_token(secret, c.ensemble));
  if (c.http_port != 0) s.http_token = http_port_token();
  return s;
}

commit::setup_settings setup_settings_of(const node_config& c, const zab::log_state& log) {
  commit::setup_settings s{.self = c.id,
                           .release = {c.known_level, c.max_level},
                           .has_peer_port = c.peer_address.has_value(),
                           .is_standalone = c.alone(),
                           .marked_new = log.is_new && log.current_epoch == 0,
                           .is_lone_clone = c.is_lone_clone};
  for (const auto& member : c.members) s.members.push_back(member.id);
  return s;
}

}  // namespace

zab::election_settings election_settings_of(const node_config& c) {
  zab::election_settings s;
  s.self = c.id;
  s.ensemble = c.membership();
  s.finalize_ms = c.election_finalize_ms;
  return s;
}

broadcast_settings broadcast_settings_of(const node_config& c, zab::instance_id instance, bool starts_as_mirror) {
  // A running member dials again within a second, and then has peer-timeout for its Hello.
  return {.zab = zab_settings_of(c, instance),
          .callers_expected_ms = c.peer_address ? std::optional(c.link_timeout_ms) : std::nullopt,
          .data_dir = c.data_dir.string(),
          .read_only_mode = c.read_only_mode,
          .starts_as_mirror = starts_as_mirror};
}

health::disk_budget disk_budget_of(const node_config& c) {
  return health::disk_budget(c.min_free_bytes, c.disk_unit_bytes);
}

log_writer_settings log_writer_settings_of(const node_config& c, zab::instance_id instance) {
  return {.data_dir = c.data_dir.string(),
          .instance = instance,
          .retention = {.records = c.log_retain,
                        .bytes = c.log_retain_bytes,
                        .step = c.trim_step,
                        .is_archived = c.backup.on()},
          .disk = disk_budget_of(c),
          .chunk_bytes = c.chunk_bytes,
          .scrub_bytes = c.scrub_bytes,
          .slow_sync_us = c.slow_sync_us.value_or(zab::zab_settings{}.slow_sync_us)};
}

commit_settings commit_settings_of(const node_config& c, const zab::log_state& log,
                                   std::shared_ptr<const extension::request_types> types, std::size_t page_bytes) {
  if (!types) types = extension::shipped_types();
  return {.processor = processor_settings_of(c, log.committed),
          .types = std::move(types),
          .setup = setup_settings_of(c, log),
          .checkpoints = {.limits = limits_of(c, page_bytes),
                          .parts = part_limit_of(c),
                          .disk = disk_budget_of(c),
                          .spool_part_bytes = chunks_per_spool_part * c.chunk_bytes},
          .clients = c.clients(),
          .step_work = c.step_work,
          .chunk_bytes = c.chunk_bytes,
          .max_transient_bytes = 4 * c.chunk_bytes};  // so that the small trees of the simulator are released too
}

commit::settings accounts_of(const node_config& c) {
  commit::settings accounts;
  read_accounts(c, accounts);
  return accounts;
}

bool binds_sessions(const node_config& c) {
  return c.tls.of_clients == tls::demand::need || std::ranges::count(c.enforced_schemes, "x509") != 0;
}

msg::listed_members listed_members_of(const node_config& file) {
  return {members::with_listed_ports(file.membership(), file.listed_ports())};
}

status_settings status_settings_of(const node_config& c) {
  const auto with_secret = c.link_secret_required ? status::secret_use::required : status::secret_use::optional;
  return {.self = c.id,
          .ensemble = c.ensemble,
          .known_level = c.known_level,
          .max_level = c.max_level,
          .fenced_by = c.fenced_by,
          .http_address = {c.http_address, c.http_port},
          .http_tls = c.http_tls,
          .peer_secret = c.link_secret.empty() ? status::secret_use::none : with_secret,
          .repository_directory = repository_directory_of(c),
          .demands = demands_of(c)};
}

backup_settings backup_settings_of(const node_config& c) {
  return {.self = c.id,
          .archive_every_ms = c.backup.log_every_ms,
          .key_file = c.backup.key_file,
          .process = {.backup_key = print_backup(c.backup),
                      .data_dir = c.data_dir,
                      .reserve_bytes = c.min_free_bytes,
                      .memory_bytes = c.memory_bytes != 0 ? c.memory_bytes : find_memory_limit().bytes,
                      .addresses = backup::addresses_of(c.membership())}};
}

}  // namespace troupe::actors
