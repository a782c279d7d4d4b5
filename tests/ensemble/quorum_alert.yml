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
  # Several nodes report the same finding, which raises one alert. A finding that passes within minutes raises none.
  - interval: 1m
    input_series:
      - {series: 'troupe_finding{job="t", instance="a", finding="no-fault-tolerance", severity="warning", node_id="0"}', values: "1x70"}
      - {series: 'troupe_finding{job="t", instance="b", finding="no-fault-tolerance", severity="warning", node_id="0"}', values: "1x70"}
      - {series: 'troupe_finding{job="t", instance="a", finding="node-down", severity="warning", node_id="3"}', values: "_x4 1x3 stale"}
      - {series: 'troupe_finding{job="t", instance="a", finding="disk-low", severity="critical", node_id="2"}', values: "1x70"}
      - {series: 'troupe_finding{job="t", instance="a", finding="mixed-releases", severity="info", node_id="0"}', values: "1x70"}
    alert_rule_test:
      - eval_time: 6m
        alertname: TroupeFindingWarning
        exp_alerts:
          - exp_labels: {job: t, finding: no-fault-tolerance, node_id: "0", severity: warning}
            exp_annotations:
              summary: t has the finding no-fault-tolerance
              action: &action "`troupe status` describes the finding and prints its remedies. See docs/troubleshooting.md, Findings."
      - eval_time: 3m
        alertname: TroupeFindingCritical
        exp_alerts:
          - exp_labels: {job: t, finding: disk-low, node_id: "2", severity: critical}
            exp_annotations: {summary: t has the finding disk-low on node 2, action: *action}
      - eval_time: 61m
        alertname: TroupeFindingInfo
        exp_alerts:
          - exp_labels: {job: t, finding: mixed-releases, node_id: "0", severity: info}
            exp_annotations: {summary: t has the finding mixed-releases, action: *action}
  # Releases up to 0.8 have no troupe_certificate_expiring.
  - interval: 1m
    input_series:
      - {series: 'troupe_certificate_days_left{job="short-lived"}', values: "6x5"}
      - {series: 'troupe_certificate_expiring{job="short-lived"}', values: "0x5"}
      - {series: 'troupe_certificate_days_left{job="expiring"}', values: "6x5"}
      - {series: 'troupe_certificate_expiring{job="expiring"}', values: "1x5"}
      - {series: 'troupe_certificate_days_left{job="earlier-release"}', values: "6x5"}
    promql_expr_test:
      - expr: sum by (job) (ALERTS{alertname="TroupeCertificateExpiring", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{job="expiring"}', value: 1}
          - {labels: '{job="earlier-release"}', value: 1}
