#pragma once
/// What each actor of a node accepts. messages.hpp defines most of the messages, and names their senders.

#include "actors/messages.hpp"
#include "base/net/io/inbox.hpp"

namespace troupe {

// Only the sender and the recipient need the definitions of these messages.
namespace io {
struct listener;
struct resolved;
}  // namespace io
namespace peer {
struct edited_host;
}
namespace tls {
struct shaken;
}
namespace mirror {
class tail_answers;
}
namespace status {
struct ensemble_status;
}
namespace gateway {
struct start;
struct adopted;
struct departed;
struct reloaded;
struct send_clients_away;
struct clients_left;
}  // namespace gateway
namespace msg {
struct subtree_wanted;
struct subtree_unwanted;
struct actor_progress;
}  // namespace msg

using election_inbox =
    io::inbox<msg::peer_frames, msg::link_state, msg::look, msg::members, msg::rest, msg::established, msg::tick>;

using broadcast_inbox =
    io::inbox<msg::proposals, msg::forwards, msg::peer_frames, msg::durable, msg::decided, msg::link_state,
              msg::send_queue, msg::joined_history, msg::receiving, msg::log_read_done, msg::records_read,
              msg::snapshot_chunk, msg::installed, msg::tree_sums, msg::touched, msg::hand_over, health::node_health,
              msg::progress_wanted, mirror::tail_answers, msg::take_over, msg::checkpointer_alive, msg::listed_members,
              msg::tick>;

using commit_inbox =
    io::inbox<request_batch, msg::requeued, msg::local, msg::turn, msg::expired, msg::replaced, msg::peer_release,
              msg::members, msg::checkpoint_accepted, msg::states_wanted, msg::read_past_records, msg::past_records,
              msg::committed_wanted, msg::progress_wanted, commit::kerberos_step, commit::mirror_order,
              commit::settings, msg::outcome, msg::report, msg::tenant_limits, msg::checkpoint_wanted,
              msg::delete_limit, msg::free_memory, msg::install, msg::members_files, msg::listed_members,
              msg::export_probe, msg::subtree_wanted, msg::subtree_unwanted, msg::refused_newcomers,
              doors::deployed_history, msg::tick>;

using tracker_inbox =
    io::inbox<msg::session_changes, msg::touched, msg::report, msg::role, msg::session_grace, msg::expiry_paused>;

using notifier_inbox = io::inbox<stream_batch, msg::past_records, msg::tenant_limits, msg::drained, msg::report,
                                 msg::watch_limits, msg::free_memory, msg::turn, msg::tick>;

using resources_inbox = io::inbox<msg::memory_used, msg::disk_space, msg::ensemble_memory, msg::tick>;

using log_writer_inbox =
    io::inbox<msg::persist, msg::turn, msg::sync_over, msg::ensemble_level, msg::log_read, msg::find_records,
              msg::read_past_records, msg::read_over, msg::flush_over, msg::log_scrubbed, msg::reached,
              msg::member_memories, msg::listed_fingerprint, msg::checkpoint, msg::commit_point, msg::checkpointed,
              msg::checkpoint_space, msg::backed_up, msg::give_up_data, msg::tick>;
using log_reader_inbox = io::inbox<msg::finish_read>;
using log_syncer_inbox = io::inbox<msg::run_sync>;
using log_flusher_inbox = io::inbox<msg::run_flush>;
using checkpointer_inbox = io::inbox<msg::checkpoint, msg::ensemble_level, msg::snapshot_read, msg::install, msg::role,
                                     msg::turn, msg::checkpoint_requested, msg::tick>;

using gateway_inbox = io::inbox<delivery_batch, msg::dealt_deliveries, msg::role, msg::throttled, msg::free_memory,
                                gateway::reloaded, gateway::adopted, gateway::departed, io::listener, msg::report,
                                gateway::start, gateway::send_clients_away, msg::tick>;

using links_inbox =
    io::inbox<msg::peer_send, msg::drop_link, msg::ensemble_level, msg::members, msg::role, msg::has_data, io::resolved,
              io::listener, msg::client_address, tls::shaken, peer::edited_host, status::ensemble_status, msg::tick>;

using mirror_inbox =
    io::inbox<msg::forwards, msg::durable, msg::log_read_done, msg::installed, msg::tree_sums, msg::touched,
              msg::ensemble_exists, msg::peer_frames, commit::mirror_order, status::ensemble_status, msg::tick>;

using supervisor_inbox = io::inbox<msg::fatal, msg::members, msg::shut_down, msg::actors_stopped, msg::handed_over,
                                   msg::role, status::ensemble_status, gateway::clients_left>;
using status_inbox = io::inbox<msg::replication_state, msg::peer_frames, msg::listed_members, msg::own_demands>;
using backup_inbox = io::inbox<msg::progress, msg::peer_frames>;
using port_mover_inbox = io::inbox<msg::members, msg::role, msg::expected_address, msg::tick>;
using kerberos_inbox = io::inbox<commit::kerberos_step>;
using zookeeper_probe_inbox = io::inbox<msg::export_probe>;
using feed_inbox = io::inbox<msg::committed, msg::past_records>;
using node_actors_inbox = io::inbox<msg::questions, msg::committed, msg::actor_progress, msg::restart_actor, msg::role,
                                    msg::shut_down, msg::tick>;

}  // namespace troupe
