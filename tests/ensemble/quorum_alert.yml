# For `promtool test rules`. Of these ensembles, only "troupe-serving" and "troupe-mirror" serve after two minutes.
rule_files: [../../monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="troupe-down", instance="a"}', values: "1 1 0x30"}
      - {series: 'up{job="troupe-down", instance="b"}', values: "1 1 0x30"}
      - {series: 'troupe_leading{job="troupe-down", instance="a"}', values: "1 1 stale"}
      - {series: 'troupe_leading{job="troupe-down", instance="b"}', values: "0 0 stale"}

      - {series: 'up{job="troupe-removed", instance="a"}', values: "1 1 stale"}
      - {series: 'troupe_leading{job="troupe-removed", instance="a"}', values: "1 1 stale"}

      - {series: 'up{job="troupe-minority", instance="a"}', values: "1x32"}
      - {series: 'troupe_leading{job="troupe-minority", instance="a"}', values: "1 1 0x30"}

      - {series: 'up{job="troupe-never-up", instance="a"}', values: "0x32"}

      - {series: 'up{job="troupe-serving", instance="a"}', values: "1 1 0x30"}
      - {series: 'up{job="troupe-serving", instance="b"}', values: "1x32"}
      - {series: 'troupe_leading{job="troupe-serving", instance="a"}', values: "1 1 stale"}
      - {series: 'troupe_leading{job="troupe-serving", instance="b"}', values: "0 0 1x30"}

      - {series: 'troupe_leading{job="troupe-mirror", instance="a"}', values: "0x32"}
      - {series: 'troupe_mirror_in_sync{job="troupe-mirror", instance="a"}', values: "1x32"}
      - {series: 'troupe_mirror_zookeeper_is_back{job="troupe-serving", instance="b"}', values: "0 0 1x30"}
    promql_expr_test:
      - expr: sum by (job) (ALERTS{alertname="TroupeZooKeeperIsBack", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{job="troupe-serving"}', value: 1}
      - expr: sum by (job) (ALERTS{alertname="TroupeNoLeader", alertstate="firing", severity="critical"})
        eval_time: 5m
        exp_samples:
          - {labels: '{job="troupe-down"}', value: 1}
          - {labels: '{job="troupe-removed"}', value: 1}
          - {labels: '{job="troupe-minority"}', value: 1}
          - {labels: '{job="troupe-never-up"}', value: 1}
      - expr: sum by (job) (ALERTS{alertname="TroupeNoLeader", alertstate="firing", severity="critical"})
        eval_time: 30m
        exp_samples:
          - {labels: '{job="troupe-down"}', value: 1}
          - {labels: '{job="troupe-minority"}', value: 1}
          - {labels: '{job="troupe-never-up"}', value: 1}
  # Backups begin after the cut-over.
  - interval: 1m
    input_series:
      - {series: 'troupe_mirror_active{job="mirror", instance="a"}', values: "1+0x200"}
      - {series: 'troupe_backup_healthy{job="mirror", instance="a"}', values: "0+0x200"}
      - {series: 'troupe_backup_repository_available{job="mirror", instance="a"}', values: "0+0x200"}
      - {series: 'troupe_backup_verified_age_seconds{job="mirror", instance="a"}', values: "-1+0x200"}
      - {series: 'troupe_mirror_active{job="after", instance="a"}', values: "0+0x200"}
      - {series: 'troupe_backup_healthy{job="after", instance="a"}', values: "0+0x200"}
      - {series: 'troupe_mirror_digest_differs{job="broken", instance="a"}', values: "1+0x200"}
      - {series: 'troupe_mirror_in_doubt{job="broken", instance="a"}', values: "1+0x200"}
    promql_expr_test:
      - expr: sum by (job) (ALERTS{alertname=~"Troupe(Backup|Mirror).*", alertstate="firing"})
        eval_time: 190m
        exp_samples:
          - {labels: '{job="after"}', value: 1}
          - {labels: '{job="broken"}', value: 2}
  # A hold raises one alert for its ensemble, until it ends.
  - interval: 1m
    input_series:
      - {series: 'troupe_migration_hold{job="held", instance="a"}', values: "0 1x5"}
      - {series: 'troupe_migration_hold{job="held", instance="b"}', values: "0 1x5"}
      - {series: 'troupe_migration_hold{job="cancelled", instance="a"}', values: "1 1 0x4"}
      - {series: 'troupe_migration_hold{job="returned", instance="a"}', values: "1 1 2x4"}
    promql_expr_test:
      - expr: sum by (job) (ALERTS{alertname="TroupeMigrationHold", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{job="held"}', value: 1}
