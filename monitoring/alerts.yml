# Alert rules for Prometheus, on the metrics that nodes serve at http-port (/metrics). One ensemble is one job of Prometheus; with
# several in one job, give each target a label and add it to every `by (job...)`.
groups:
  - name: troupe
    rules:
      # The findings of `troupe status`. Every node reports those of all nodes. Some of them also have a rule of their own below.
      - alert: TroupeFindingCritical
        expr: max by (job, finding, node_id) (troupe_finding{severity="critical"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has the finding {{ $labels.finding }}{{ if ne $labels.node_id "0" }} on node {{ $labels.node_id }}{{ end }}'
          action: "`troupe status` describes the finding and prints its remedies. See docs/troubleshooting.md, Findings."
      - alert: TroupeFindingWarning
        expr: max by (job, finding, node_id) (troupe_finding{severity="warning"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} has the finding {{ $labels.finding }}{{ if ne $labels.node_id "0" }} on node {{ $labels.node_id }}{{ end }}'
          action: "`troupe status` describes the finding and prints its remedies. See docs/troubleshooting.md, Findings."
      - alert: TroupeFindingInfo
        expr: max by (job, finding, node_id) (troupe_finding{severity="info"}) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.job }} has the finding {{ $labels.finding }}{{ if ne $labels.node_id "0" }} on node {{ $labels.node_id }}{{ end }}'
          action: "`troupe status` describes the finding and prints its remedies. See docs/troubleshooting.md, Findings."
      - alert: TroupeNodeDown
        expr: up{job=~".*troupe.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: "Run `troupe status` on another node: it shows whether a quorum is left. The server log of this node says why it stopped."
      - alert: TroupeNoLeader
        # A node that is down has no troupe_leading. It still has `up`, unless service discovery has removed the target.
        # No node leads while the nodes mirror ZooKeeper.
        expr: sum by (job) (troupe_mirror_in_sync == 1 or troupe_leading or up{job=~".*troupe.*"} == 0 or max_over_time(troupe_leading[15m]) * 0) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader, so no node serves clients"
          action: "Run `troupe status`: it gives the reason and the remedies. See docs/troubleshooting.md, No leader."
      - alert: TroupeNodeWithoutLeader
        expr: troupe_serving == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs, but has no leader"
          action: "`troupe status` on this node says which peers it cannot reach, and why."
      - alert: TroupeFollowerMissing
        expr: synced_followers < quorum_size - 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} followers of {{ $labels.job }} are in sync"
          action: "A node is down, cut off, catching up or lagging: `troupe status` names it. The next failure may cost the quorum."
      - alert: TroupeZooKeeperIsBack
        expr: troupe_mirror_zookeeper_is_back == 1
        labels: {severity: critical}
        annotations:
          summary: "ZooKeeper has had a leader since the cut-over, and its writes do not reach {{ $labels.job }}"
          action: "Run `troupe status`: its remedies say when to stop ZooKeeper, and when to stop the nodes. See docs/live-migration.md."
      - alert: TroupeMirrorDiffers
        expr: troupe_mirror_digest_differs == 1
        labels: {severity: critical}
        annotations:
          summary: "The tree of {{ $labels.instance }} does not match ZooKeeper's digest, even after a new copy"
          action: "`troupe migrate verify` names the znodes that differ. See docs/live-migration.md."
      - alert: TroupeMirrorInDoubt
        expr: troupe_mirror_in_doubt == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not know whether ZooKeeper is sealed, and neither side may accept writes"
          action: "Start all nodes, and run `troupe migrate cutover` again. See docs/live-migration.md."
      - alert: TroupeMigrationHold
        # The hold has no timeout. Nodes that have released their clients report 2.
        expr: max by (job) (troupe_migration_hold) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "`troupe migrate back` holds all writes and new sessions of {{ $labels.job }}"
          action: "Start ZooKeeper on the export, or cancel the hold: `troupe status` prints the commands. See docs/from-zookeeper.md."
      - alert: TroupeDiskNearlyFull
        expr: troupe_disk_free_bytes < 2 * troupe_disk_reserve_bytes
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left on its data disk"
          action: "The node stops when its disk is full, and writes are refused if it is needed for a quorum. See docs/resources.md, Full disks."
      - alert: TroupeDiskSlow
        expr: troupe_disk_speed_state == 2
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow"
          action: "Clients notice it once this node is needed for a quorum. See docs/resources.md, Slow disks."
      - alert: TroupeMemoryNearlyFull
        expr: troupe_memory_state == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 75% of its memory limit"
          action: "At 90% new znodes and watches are refused. See docs/resources.md, Memory."
      - alert: TroupeMemoryFull
        expr: troupe_memory_state == 2 or increase(troupe_watches_refused_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is at its memory limit: new znodes or watches are refused"
          action: "Delete znodes, find the client with the most watches, or raise `memory`. See docs/resources.md, Memory."
      - alert: TroupeBackupNotConfigured
        expr: max by (job) (troupe_backup_configured) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} takes no backups"
          action: "Set the key `backup` on every node (docs/backup.md). Remove this rule if the data needs none."
      - alert: TroupeBackupUnhealthy
        # A mirror of ZooKeeper takes no backups until the cut-over.
        expr: max by (job) (troupe_backup_healthy) == 0 unless on (job) min by (job) (troupe_mirror_active) == 1
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no current backup that is known to be restorable"
          action: "`troupe status` says why. See docs/troubleshooting.md, Backup messages."
      - alert: TroupeBackupRepositoryUnavailable
        expr: max by (job) (troupe_backup_repository_available) == 0 unless on (job) min by (job) (troupe_mirror_active) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The backup repository of {{ $labels.job }} is missing or unreadable"
          action: "Check its mount or its credentials. If it was never created, or is lost for good, run `troupe backup init`."
      - alert: TroupeBackupUnverified
        expr: min by (job) (troupe_backup_verified_age_seconds) > 172800 or min by (job) (troupe_backup_verified_age_seconds) < 0 unless on (job) min by (job) (troupe_mirror_active) == 1
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: "No backup of {{ $labels.job }} has passed a restore test for two days"
          action: "Run `troupe backup verify`. If troupe_backup_verify_skipped is 1, the test does not fit into `memory`."
      - alert: TroupeBackupLate
        expr: max by (job) (troupe_backup_late) == 1 unless on (job) min by (job) (troupe_mirror_active) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The newest transactions of {{ $labels.job }} are in no backup"
          action: "The repository hangs, or is slow, full or gone. The server log of node troupe_backup_node says what failed."
      - alert: TroupeTreesDiffer
        expr: increase(troupe_tree_differences_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The tree of a node of {{ $labels.job }} differed from the trees of its peers"
          action: "The node resynchronizes automatically, and keeps its old data in data/damaged. Check its memory and disk for corruption; if they are healthy, report a bug."
      - alert: TroupeLeadersLost
        expr: increase(looking_count[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost its leader {{ $value | humanize }} times within an hour"
          action: "Check for slow disks or network problems. The server log has the reason for each election."
      - alert: TroupeLogSlow
        expr: rate(fsynctime_sum[5m]) / rate(fsynctime_count[5m]) > 50
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanize }} ms to write its transaction log"
          action: "Writes that need this node wait that long. Check whether another process uses the disk, or the disk is failing."
      - alert: TroupeWritesSlow
        expr: rate(updatelatency_sum[5m]) / rate(updatelatency_count[5m]) > 500
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Writes at {{ $labels.instance }} take {{ $value | humanize }} ms"
          action: "`troupe why --slow` shows which stage of the writes is slow."
      - alert: TroupeRequestsWait
        expr: outstanding_requests > 5000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} outstanding requests"
          action: "The node cannot keep up with its clients. Find the busiest clients with `troupe top` or in the console."
      - alert: TroupeDescriptorsRunOut
        expr: open_file_descriptor_count / max_file_descriptor_count > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          action: "At the limit, connections are refused. Raise the limit of open files, or find the clients with the most connections."
      - alert: TroupeConnectionsRefused
        expr: increase(connection_rejected[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused {{ $value | humanize }} connections"
          action: "The server log names the client address and the limit: max-client-connections or max-connections."
      - alert: TroupeSessionsExpire
        expr: increase(stale_sessions_expired[10m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $value | humanize }} sessions of {{ $labels.job }} expired: their locks and ephemeral znodes are gone"
          action: "`troupe why` lists the sessions, and `troupe why SESSION` shows the events of one session. Killing a client also expires its session."
      - alert: TroupeClientsCutOff
        expr: increase(connection_drop_count[10m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} closed {{ $value | humanize }} connections that exceeded a limit or sent a malformed frame"
          action: "`troupe why` lists their sessions and the reasons. The server log also has the connections without a session."
      # A short-lived certificate raises the alert only in the last fifth of its lifetime.
      - alert: TroupeCertificateExpiring
        expr: troupe_certificate_days_left < 14 unless troupe_certificate_expiring == 0
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value }} days"
          action: "Renew the certificate, for example with `troupe certs`. The node reloads the files without a restart. See docs/security.md."
      - alert: TroupeHandshakesRefused
        expr: increase(troupe_handshakes_refused_total[10m]) > 20
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused {{ $value | humanize }} TLS handshakes"
          action: "The server log has the addresses and reasons, such as an expired certificate, an unknown CA, or a client without TLS."
      - alert: TroupeRequestTypeTimesOut
        expr: increase(troupe_request_type_timeouts_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The request type {{ $labels.type }} takes too long at {{ $labels.instance }}"
          action: "All writes wait while a request type runs. Fix the plug-in, or send it smaller requests."
      - alert: TroupePluginCrashed
        expr: troupe_plugin_crash_age_seconds >= 0 < 3600
        labels: {severity: warning}
        annotations:
          summary: "A plug-in has crashed and restarted {{ $labels.instance }} within the last hour"
          action: "The server log names the request type or plug-in, and has a backtrace. Fix the plug-in. See docs/request-types.md."
