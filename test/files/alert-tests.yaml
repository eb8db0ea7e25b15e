# promtool test rules test/files/alert-tests.yaml
# In each test the job "sick" raises the alert, and the others raise none.
rule_files: [../../deploy/alerts.yaml]
tests:
  - name: GossipNotJoined
    interval: 1m
    input_series:
      - { series: 'gossip_joined{job="sick",instance="a"}', values: 0x40 }
      - { series: 'gossip_joined{job="well",instance="a"}', values: 1x40 }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="GossipNotJoined",job="sick",instance="a"}', value: 1 }]
  - name: GossipFalseAlarms
    interval: 1m
    input_series:
      - {
          series: 'gossip_refutations_total{job="sick",instance="a",dialect="native"}',
          values: 0+1x40,
        }
      - {
          series: 'gossip_refutations_total{job="well",instance="a",dialect="native"}',
          values: 3x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [
            {
              labels: '{alertname="GossipFalseAlarms",job="sick",instance="a",dialect="native"}',
              value: 1,
            },
          ]
  - name: GossipSnapshotsFail
    interval: 1m
    input_series:
      - {
          series: 'gossip_snapshots_total{job="sick",instance="a",outcome="failed"}',
          values: 0+1x40,
        }
      - { series: 'gossip_snapshots_total{job="well",instance="a",outcome="failed"}', values: 1x40 }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [
            {
              labels: '{alertname="GossipSnapshotsFail",job="sick",instance="a",outcome="failed"}',
              value: 1,
            },
          ]
  - name: GossipUnhealthy
    interval: 1m
    input_series:
      - { series: 'gossip_health_score{job="sick",instance="a"}', values: 4x40 }
      - { series: 'gossip_health_score{job="well",instance="a"}', values: 3x40 }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="GossipUnhealthy",job="sick",instance="a"}', value: 1 }]
  - name: GossipEventLoopLate
    interval: 1m
    input_series:
      - { series: 'gossip_event_loop_delay_seconds{job="sick",instance="a"}', values: 0.2x40 }
      - { series: 'gossip_event_loop_delay_seconds{job="well",instance="a"}', values: 0.05x40 }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [{ labels: '{alertname="GossipEventLoopLate",job="sick",instance="a"}', value: 1 }]
  - name: GossipTlsRefusals
    interval: 1m
    input_series:
      - {
          series: 'gossip_tls_refused_total{job="sick",instance="a",cause="expired"}',
          values: 0+1x40,
        }
      - {
          series: 'gossip_tls_refused_total{job="well",instance="a",cause="expired"}',
          values: 5x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [
            {
              labels: '{alertname="GossipTlsRefusals",job="sick",instance="a",cause="expired"}',
              value: 1,
            },
          ]
  - name: GossipRejections
    interval: 1m
    input_series:
      - {
          series: 'gossip_rejected_total{job="sick",instance="a",reason="malformed"}',
          values: 0+120x40,
        }
      - {
          series: 'gossip_rejected_total{job="well",instance="a",reason="malformed"}',
          values: 0+30x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [
            {
              labels: '{alertname="GossipRejections",job="sick",instance="a",reason="malformed"}',
              value: 1,
            },
          ]
  - name: GossipMembersFailed
    interval: 1m
    input_series:
      - { series: 'gossip_members{status="failed",job="sick",instance="a"}', values: 1x40 }
      - { series: 'gossip_members{status="failed",job="well",instance="a"}', values: 1x5 0x35 }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="GossipMembersFailed",job="sick"}', value: 1 }]
  - name: GossipListsDiffer
    interval: 1m
    input_series:
      - { series: 'gossip_members{status="live",job="sick",instance="a"}', values: 2x40 }
      - { series: 'gossip_members{status="live",job="sick",instance="b"}', values: 1x40 }
      - { series: 'gossip_members{status="live",job="well",instance="a"}', values: 3x40 }
      - { series: 'gossip_members{status="live",job="well",instance="b"}', values: 3x40 }
      - {
          series: 'gossip_members{status="live",job="well",instance="a",namespace="other"}',
          values: 4x40,
        }
      - {
          series: 'gossip_members{status="live",job="well",instance="a",cluster="other"}',
          values: 5x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="GossipListsDiffer",job="sick"}', value: 1 }]
  - name: GossipProbesLate
    interval: 1m
    input_series:
      - {
          series: 'gossip_probe_outcomes_total{outcome="late",job="sick",instance="a"}',
          values: 0+6x40,
        }
      - {
          series: 'gossip_probe_outcomes_total{outcome="answered",job="sick",instance="a"}',
          values: 0+54x40,
        }
      - {
          series: 'gossip_probe_outcomes_total{outcome="late",job="well",instance="a"}',
          values: 0+1x40,
        }
      - {
          series: 'gossip_probe_outcomes_total{outcome="answered",job="well",instance="a"}',
          values: 0+599x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [{ labels: '{alertname="GossipProbesLate",job="sick",instance="a"}', value: 1 }]
  - name: GossipNearLimit
    interval: 1m
    input_series:
      - { series: 'gossip_queue_length{queue="members",job="sick",instance="a"}', values: 90x40 }
      - { series: 'gossip_queue_limit{queue="members",job="sick",instance="a"}', values: 100x40 }
      - { series: 'gossip_queue_length{queue="members",job="well",instance="a"}', values: 70x40 }
      - { series: 'gossip_queue_limit{queue="members",job="well",instance="a"}', values: 100x40 }
      - {
          series: 'gossip_queue_length{queue="deadMembers",job="well",instance="a"}',
          values: 100x40,
        }
      - {
          series: 'gossip_queue_limit{queue="deadMembers",job="well",instance="a"}',
          values: 100x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [
            {
              labels: '{alertname="GossipNearLimit",job="sick",instance="a",queue="members"}',
              value: 1,
            },
          ]
  - name: GossipMembersNotServing
    interval: 1m
    input_series:
      - {
          series: 'gossip_members_unavailable{job="sick",instance="a",state="not-serving"}',
          values: 1x40,
        }
      - {
          series: 'gossip_members_unavailable{job="well",instance="a",state="cordoned"}',
          values: 1x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="GossipMembersNotServing",job="sick"}', value: 1 }]
  - name: GossipCertificateExpiring
    interval: 1m
    input_series:
      - {
          series: 'gossip_certificate_expiry_timestamp_seconds{job="sick",instance="a"}',
          values: 86400x40,
        }
      - {
          series: 'gossip_certificate_expiry_timestamp_seconds{job="well",instance="a"}',
          values: 2592000x40,
        }
      - {
          series: 'gossip_certificate_expiry_timestamp_seconds{job="plain",instance="a"}',
          values: 0x40,
        }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          [{ labels: '{alertname="GossipCertificateExpiring",job="sick",instance="a"}', value: 1 }]
  - name: the application's work
    interval: 1m
    input_series:
      - { series: 'gossip_shards_stopped{job="sick"}', values: 1x40 }
      - { series: 'gossip_shards_stopped{job="well"}', values: 0 1 1 0x37 }
      - { series: 'gossip_store_closed_shards{job="sick"}', values: 9x40 }
      - { series: 'gossip_store_closed_shards{job="well"}', values: 0x34 9 0x5 }
      - { series: 'gossip_store_shards_without_backup{job="sick"}', values: 9x40 }
      - { series: 'gossip_store_shards_without_backup{job="well"}', values: 9x40 }
      - { series: 'gossip_store_holders{job="sick"}', values: 2x40 }
      - { series: 'gossip_store_holders{job="well"}', values: 1x40 }
      - { series: 'gossip_store_refused_writes_total{job="sick"}', values: 0+1x40 }
      - { series: 'gossip_store_refused_writes_total{job="well"}', values: 3x40 }
      - { series: 'gossip_state_losses_total{job="sick"}', values: 0x30 1x10 }
      - { series: 'gossip_state_losses_total{job="well"}', values: 1x40 }
      - { series: 'gossip_map_fill_ratio{job="sick"}', values: 0.9x40 }
      - { series: 'gossip_map_fill_ratio{job="well"}', values: 0.7x40 }
      - { series: 'gossip_map_file_faults_total{job="sick"}', values: 0+1x40 }
      - { series: 'gossip_map_file_faults_total{job="well"}', values: 1x40 }
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="GossipWorkStopped",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreClosed",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreWithoutBackup",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreFull",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStateLost",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipMapNearlyFull",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipMapFileFails",job="sick"}', value: 1 }
