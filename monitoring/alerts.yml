# Alert rules for Prometheus, on the numbers that nodes give at http-port (/metrics). One ensemble is one job of Prometheus; with
# several in one job, give each target a label and add it to every `by (job)`.
groups:
  - name: troupe
    rules:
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
          summary: "No node of {{ $labels.job }} leads: nobody serves"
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
          summary: "{{ $value }} followers of {{ $labels.job }} have everything: one is missing"
          action: "A node is down, cut off, catching up or lagging: `troupe status` names it. The next failure may cost the quorum."
      - alert: TroupeZooKeeperIsBack
        expr: troupe_mirror_zookeeper_is_back == 1
        labels: {severity: critical}
        annotations:
          summary: "ZooKeeper has had a leader since the cut-over, and its writes do not reach {{ $labels.job }}"
          action: "Stop ZooKeeper's servers for good, then restart this node to clear the alert. See docs/live-migration.md."
      - alert: TroupeDiskNearlyFull
        expr: troupe_disk_free_bytes < 2 * troupe_disk_reserve_bytes
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left on the disk of its data"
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
        expr: troupe_memory_state == 2 or increase(troupe_watches_refused[5m]) > 0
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
        expr: max by (job) (troupe_backup_healthy) == 0
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no current backup that is known to be restorable"
          action: "The server log of node troupe_backup_node says why. See docs/backup.md, Troubleshooting."
      - alert: TroupeBackupRepositoryUnavailable
        expr: max by (job) (troupe_backup_repository_available) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The backup repository of {{ $labels.job }} is missing, unreadable, or belongs to another ensemble"
          action: "Check its mount or its credentials. If it is lost for good, run `troupe backup init`."
      - alert: TroupeBackupNotProven
        expr: min by (job) (troupe_backup_verified_age_seconds) > 172800 or min by (job) (troupe_backup_verified_age_seconds) < 0
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: "No backup of {{ $labels.job }} has passed a restore test for two days"
          action: "Run `troupe backup verify`. If troupe_backup_verify_skipped is 1, the test does not fit into `memory`."
      - alert: TroupeBackupLate
        expr: max by (job) (troupe_backup_late) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The newest transactions of {{ $labels.job }} are in no backup"
          action: "The repository hangs, or is slow, full or gone. The server log of node troupe_backup_node says what failed."
      - alert: TroupeTreesDiffer
        expr: increase(troupe_tree_differences[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A node of {{ $labels.job }} had another tree than the others"
          action: "It takes the others' by itself, and keeps its own in data/damaged. Look at its memory and disk; tell us."
      - alert: TroupeLeadersLost
        expr: increase(looking_count[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost its leader {{ $value | humanize }} times within an hour"
          action: "Slow disks or links: see the alerts beside this one, and what the logs say at each end of a role."
      - alert: TroupeLogSlow
        expr: rate(fsynctime_sum[5m]) / rate(fsynctime_count[5m]) > 50
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanize }} ms to write its log"
          action: "Every write waits so long. Something else uses the disk, or it is failing."
      - alert: TroupeWritesSlow
        expr: rate(updatelatency_sum[5m]) / rate(updatelatency_count[5m]) > 500
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Writes at {{ $labels.instance }} take {{ $value | humanize }} ms"
          action: "`troupe why --slow` says in which stage the time goes."
      - alert: TroupeRequestsWait
        expr: outstanding_requests > 5000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} requests wait at {{ $labels.instance }}"
          action: "It is behind its clients: see who sends so many, in the console or by the four-letter word cons."
      - alert: TroupeDescriptorsRunOut
        expr: open_file_descriptor_count / max_file_descriptor_count > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its descriptors"
          action: "Connections will be refused: raise the limit of open files, or find who keeps them."
      - alert: TroupeConnectionsRefused
        expr: increase(connection_rejected[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused {{ $value | humanize }} connections"
          action: "Its log names the bound and the address: max-client-connections, max-connections."
      - alert: TroupeSessionsExpire
        expr: increase(stale_sessions_expired[10m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $value | humanize }} sessions of {{ $labels.job }} expired: their locks and ephemeral znodes are gone"
          action: "`troupe why` names them, and `troupe why SESSION` tells each one's story. A client that is killed causes this, too."
      - alert: TroupeClientsCutOff
        expr: increase(connection_drop_count[10m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} closed {{ $value | humanize }} connections for a bound or a bad frame"
          action: "`troupe why` names their sessions and the reason; its log also those that had none."
      - alert: TroupeCertificateEnds
        expr: troupe_certificate_days_left < 14
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} ends in {{ $value }} days"
          action: "Replace its files, by `troupe certs` for instance: the node takes them over without a restart. See docs/security.md."
      - alert: TroupeHandshakesRefused
        expr: increase(troupe_handshakes_refused[10m]) > 20
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused {{ $value | humanize }} clients that showed no good certificate"
          action: "Its log names addresses and reasons: a certificate that has ended, another authority, or strangers."
      - alert: TroupeRequestTypeTimesOut
        expr: increase(troupe_request_type_timeouts_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The request type {{ $labels.type }} takes too long at {{ $labels.instance }}"
          action: "While it runs, all writes wait."
