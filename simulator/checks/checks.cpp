#include "simulator/checks/checks.hpp"

#include <array>

namespace troupe::sim {

namespace {

constexpr std::array list{
    check_info{
        "one_leader_per_epoch",
        "No epoch has two leaders to whom a quorum promised it, nor two established ones (I-1; ZOOKEEPER-2959)."},
    check_info{"founders_lead",
               "Until members change, only a voter of the bootstrap leads, whatever the configuration files list."},
    check_info{"ensembles_apart",
               "No node synchronises a node of another ensemble, and what is left of an ensemble that was recovered "
               "serves again only at its member's address."},
    check_info{"copies_serve", "Clones and snapshots of all nodes serve, and an earlier directory rejoins."},
    check_info{"clones_stay_apart",
               "A clone uses only the addresses in its files. A fork is reported, and disturbs no quorum."},
    check_info{
        "old_site_fenced",
        "Nodes that reach a recovered member stop serving and keep their data. A drill or a clone fences nobody."},
    check_info{
        "one_side_writes",
        "ZooKeeper starts on an export of `migrate back` that has every committed write, and Troupe commits none "
        "after it."},
    check_info{"retired_stays_out", "A machine whose replacement is committed never serves again."},
    check_info{"one_content_per_zxid",
               "A zxid never stands for two contents, on whatever disk: nothing is delivered that "
               "no leader broadcast (I-2)."},
    check_info{"total_order", "The sequences that nodes deliver are prefixes of one another (I-3, I-4)."},
    check_info{"no_gap", "Committed zxids grow by one within an epoch, which starts at 1 (I-5, I-6; ZOOKEEPER-4925)."},
    check_info{"leader_completeness",
               "An established leader has delivered or holds all that was committed before (I-7, "
               "I-9)."},
    check_info{"initial_history",
               "Whoever enters an epoch on disk has all of its initial history there, up to what NewLeader closes; and "
               "that of each later epoch begins with one that a quorum has (I-8, I-10; ZOOKEEPER-4643)."},
    check_info{"ack_durable",
               "An acknowledgement leaves only when its records are on that node's disk (ZOOKEEPER-4646)."},
    check_info{"durable_image",
               "What a node has written, and may acknowledge, a power cut would leave on its device: records, epochs, "
               "and a checkpoint to start from."},
    check_info{"epoch_durable",
               "AckEpoch, LeaderInfo and AckNewLeader leave only when the epoch is on disk "
               "(ZOOKEEPER-3023)."},
    check_info{
        "commit_quorum",
        "What is decided to be committed, the initial history of an established leader too, is on the disks of a "
        "quorum."},
    check_info{"commit_logged", "A node that serves has logged all that it takes for committed."},
    check_info{"epochs_grow", "On disk the current epoch is at most the accepted one, and neither falls."},
    check_info{"log_rules", "Records follow on one another, and truncation spares what was delivered."},
    check_info{"delivery_durable",
               "A node delivers only what is on its own disk, or continues the log there in the epoch that its disk is "
               "in and is on another node's disk (ZOOKEEPER-4712, 4882)."},
    check_info{"checkpoint_logged",
               "A node writes a checkpoint only of transactions that the log on its own disk has reached."},
    check_info{"memory_limit", "Apart from sessions, the tree never outgrows the largest memory limit of the nodes."},
    check_info{"bad_disk_costs_nothing",
               "While only the leader's disk is stalled, slow or nearly full, writes are committed and applied."},
    check_info{
        "leaves_bad_disk",
        "A leader whose disk stays slow or nearly full hands leadership to a healthy node, and does not get it back."},
    check_info{
        "writes_never_fill_disks",
        "On equal disks that only the ensemble fills, writes are refused before a node runs out of space, but not "
        "while much is free."},
    check_info{
        "deletes_lead_out",
        "On full disks, deletes are committed and a lagging node returns. Once all is deleted, writes resume and "
        "no node warns."},
    check_info{"grants_locks_or_stops",
               "While another program has filled disks, the ensemble grants locks or does not serve. It accepts all "
               "writes again once there is room."},
    check_info{"recovery",
               "After a crash a disk holds what was written before, or that and all of the write under way."},
    check_info{
        "rot_is_noticed",
        "Damage never passes for a torn write: the node recovers all or refuses to start; only of the newest write "
        "nothing tells if a power cut took its high-water mark."},
    check_info{"checkpoint_committed", "A checkpoint stands for committed transactions only, of its node's own past."},
    check_info{
        "same_tree",
        "Trees at the same zxid are the same, on all nodes (at every eighth zxid of an epoch, at checkpoints, starts "
        "and the end)."},
    check_info{"read_only_restart",
               "After a stop or kill -9, a node without a quorum serves read-only clients no older tree than before."},
    check_info{"no_accusation", "Nobody is accused of what no honest peer sends (ZOOKEEPER-4685)."},
    check_info{"failed_write_stops", "A node whose disk failed a write or a sync stops (ZOOKEEPER-2247, 4882)."},
    check_info{"no_error_of_ours",
               "A node stops only by an error of its storage, and only after a fault or damage hit its disk."},
    check_info{"starts_again",
               "A node starts again unless damage hit its disk, and since then no start has found it whole."},
    check_info{"whole_frames", "What is delivered to a client is whole frames."},
    check_info{"persistent_watches",
               "A persistent watch is told of every change, in order, over all connections of its session. Some may "
               "come again."},
    check_info{"subscriptions_complete",
               "A subscription is told of each committed transaction that concerns it, once and in order, over all "
               "connections; it begins anew only where the log is trimmed."},
    check_info{
        "backups_restore",
        "Backups are taken while nodes die and others take over; they lead to committed transactions only, and restore "
        "to the tree that the history has there."},
    check_info{"backups_current",
               "The leader replaces a dead backup worker in time, no node understates the lag, a lost file is reported "
               "at the next listing, and without faults every node comes to report healthy, complete backups."},
    check_info{"loss_as_announced", "A command that reports success has lost exactly what its plan announced."},
    check_info{"listed_is_restorable",
               "Every moment that is listed as restorable restores to the tree of that moment."},
    check_info{"intact_inputs_suffice", "A command neither fails nor gives up data while its inputs are intact."},
    check_info{"check_agrees_with_start",
               "A node starts without a repair on files that `troupe check` passes, and intact files pass."},
    check_info{
        "status_is_true",
        "While no node serves, every node reports that there is no quorum. A leader never does, and a converged "
        "node names its leader. Lasting failures of writes, and a lasting loss of fault tolerance, are reported."},
    check_info{"connected_majority_serves",
               "A majority in which every voter reaches every other commits writes, whatever else is cut."},
    check_info{
        "safe_to_stop",
        "Writes go on after the stop of a node that any node's status calls safe to stop, and that node returns."},
    check_info{"remedies_work", "The first remedy of a finding ends that finding, and loses no data."},
    check_info{
        "orders_from_members",
        "A node that serves gives up its data only for a command at the data directory of a node of its quorum."},
    check_info{"one_history_serves",
               "No careless command gives two histories a leader, or recovers beside a quorum that renews its lease."},
    check_info{"advice_never_harms", "While a quorum serves, no first remedy gives up the data of that quorum."},
    check_info{"protocol", "Every call is answered once, in order, with the body that belongs to it."},
    check_info{"outcomes_true",
               "No write of the library is applied twice, out of order, or after an error that means it was not "
               "applied. None is sent behind one that has ended as unknown or as not applied."},
    check_info{"calm",
               "While nothing fails and no role changes, a client that re-attached elsewhere keeps its connection "
               "and its session (ZOOKEEPER-710)."},
    check_info{
        "full_timeout",
        "A leader ends a session by its deadline only when it has heard nothing of it for the whole timeout, by its "
        "own clock: no frame at its own port, nothing that a follower reports or forwards."},
    check_info{"answers_in_epoch", "Nodes that lead or follow answer clients only in the epoch that their disk is in."},
    check_info{"sessions_end", "Sessions whose clients are gone end, and their ephemerals with them (ZOOKEEPER-1367)."},
    check_info{"linearizable",
               "Writes, and reads behind a sync, can be put into one order that explains them all; found by "
               "search, without trust in zxids (at the end of a seed)."},
    check_info{"queues_bounded",
               "No queue of a node grows without end, whatever is stalled, cut off or asked: mailboxes, requests that "
               "wait for the leader, proposals that wait for followers."},
    check_info{"work_budget",
               "No step of the commit actor or the watch notifier exceeds its budget of work by more than one request "
               "or transaction can take."},
    check_info{"comes_to_rest",
               "The actors of a node run out of work at every moment: no loop of messages has no end."},
    check_info{"leads_in_time",
               "Once faults end, and what they began is over, a quorum follows a leader within ten times the longest "
               "silence that anyone bears, and the time to synchronise it."},
    check_info{"converges",
               "Once faults end, a leader is found, every node gets all transactions, and every call ends."},
};

}  // namespace

std::span<const check_info> checks() { return list; }

}  // namespace troupe::sim
