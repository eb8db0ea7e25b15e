# promtool test rules test/files/alert-tests.yaml
# In the first test, the job "sick" raises the alerts, and the other jobs raise none.
rule_files: [../../deploy/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'gossip_joined{job="sick"}', values: 0x40 }
      - { series: 'gossip_joined{job="well"}', values: 1x40 }
      - { series: 'gossip_refutations_total{job="sick",dialect="native"}', values: 0+1x40 }
      - { series: 'gossip_refutations_total{job="well",dialect="native"}', values: 3x40 }
      - { series: 'gossip_snapshots_total{job="sick",outcome="failed"}', values: 0+1x40 }
      - { series: 'gossip_snapshots_total{job="well",outcome="failed"}', values: 1x40 }
      - { series: 'gossip_health_score{job="sick"}', values: 4x40 }
      - { series: 'gossip_health_score{job="well"}', values: 3x40 }
      - { series: 'gossip_event_loop_delay_seconds{job="sick"}', values: 0.2x40 }
      - { series: 'gossip_event_loop_delay_seconds{job="well"}', values: 0.05x40 }
      - { series: 'gossip_tls_refused_total{job="sick",cause="expired"}', values: 0+1x40 }
      - { series: 'gossip_tls_refused_total{job="well",cause="expired"}', values: 5x40 }
      - { series: 'gossip_rejected_total{job="sick",reason="malformed"}', values: 0+120x40 }
      - { series: 'gossip_rejected_total{job="well",reason="malformed"}', values: 0+30x40 }
      - { series: 'gossip_members{status="failed",job="sick"}', values: 1x40 }
      - { series: 'gossip_members{status="failed",job="well"}', values: 1x5 0x35 }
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
      - { series: 'gossip_probe_outcomes_total{outcome="late",job="sick"}', values: 0+6x40 }
      - { series: 'gossip_probe_outcomes_total{outcome="answered",job="sick"}', values: 0+54x40 }
      - { series: 'gossip_probe_outcomes_total{outcome="late",job="well"}', values: 0+1x40 }
      - { series: 'gossip_probe_outcomes_total{outcome="answered",job="well"}', values: 0+599x40 }
      - { series: 'gossip_queue_length{queue="members",job="sick"}', values: 90x40 }
      - { series: 'gossip_queue_limit{queue="members",job="sick"}', values: 100x40 }
      - { series: 'gossip_queue_length{queue="members",job="well"}', values: 70x40 }
      - { series: 'gossip_queue_limit{queue="members",job="well"}', values: 100x40 }
      - { series: 'gossip_queue_length{queue="deadMembers",job="well"}', values: 100x40 }
      - { series: 'gossip_queue_limit{queue="deadMembers",job="well"}', values: 100x40 }
      - { series: 'gossip_members_unavailable{job="sick",state="not-serving"}', values: 1x40 }
      - { series: 'gossip_members_unavailable{job="well",state="cordoned"}', values: 1x40 }
      - { series: 'gossip_certificate_expiry_timestamp_seconds{job="sick"}', values: 86400x40 }
      - { series: 'gossip_certificate_expiry_timestamp_seconds{job="well"}', values: 2592000x40 }
      - { series: 'gossip_certificate_expiry_timestamp_seconds{job="plain"}', values: 0x40 }
      - { series: 'gossip_shards_stopped{job="sick"}', values: 1x40 }
      - { series: 'gossip_shards_stopped{job="well"}', values: 0 1 1 0x37 }
      - { series: 'gossip_store_closed_shards{job="sick"}', values: 9x40 }
      - { series: 'gossip_store_closed_shards{job="well"}', values: 0x34 9 0x5 }
      - { series: 'gossip_store_shards_without_backup{job="sick"}', values: 9x40 }
      - { series: 'gossip_store_shards_without_backup{job="well"}', values: 0x32 9 9 0x6 }
      - { series: 'gossip_store_refused_writes_total{job="sick"}', values: 0+1x40 }
      - { series: 'gossip_store_refused_writes_total{job="well"}', values: 3x40 }
      - { series: 'gossip_store_failed_calls_total{job="sick"}', values: 0+1x40 }
      - { series: 'gossip_store_failed_calls_total{job="well"}', values: 3x40 }
      - { series: 'gossip_store_fill_ratio{job="sick"}', values: 0.9x40 }
      - { series: 'gossip_store_evicting{job="sick"}', values: 0x40 }
      - { series: 'gossip_store_fill_ratio{job="well",store="sessions"}', values: 0.7x40 }
      - { series: 'gossip_store_fill_ratio{job="well",store="cache"}', values: 1x40 }
      - { series: 'gossip_store_evicting{job="well",store="cache"}', values: 1x40 }
      - { series: 'gossip_store_short_of_memory{job="sick"}', values: 0x32 1 0x7 }
      - { series: 'gossip_store_short_of_memory{job="well"}', values: 1x9 0x30 }
      - { series: 'gossip_store_journal_stale{job="sick"}', values: 1x40 }
      - { series: 'gossip_store_journal_stale{job="well"}', values: 0x34 1 0x5 }
      - { series: 'gossip_store_awaited_journals{job="sick"}', values: 1x40 }
      - { series: 'gossip_store_awaited_journals{job="well"}', values: 0x34 1 0x5 }
      - { series: 'gossip_state_losses_total{job="sick"}', values: 0x30 1x10 }
      - { series: 'gossip_state_losses_total{job="well"}', values: 1x40 }
      - { series: 'gossip_map_fill_ratio{job="sick"}', values: 0.9x40 }
      - { series: 'gossip_map_fill_ratio{job="well"}', values: 0.7x40 }
      - { series: 'gossip_map_file_faults_total{job="sick"}', values: 0+1x40 }
      - { series: 'gossip_map_file_faults_total{job="well"}', values: 1x40 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="GossipNotJoined",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipFalseAlarms",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipSnapshotsFail",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipUnhealthy",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipEventLoopLate",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipTlsRefusals",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipRejections",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipMembersFailed",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipListsDiffer",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipProbesLate",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipNearLimit",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipMembersNotServing",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipCertificateExpiring",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipWorkStopped",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreClosed",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreWithoutBackup",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreNearlyFull",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreShortOfMemory",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreFull",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreCallsFail",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreJournalStale",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStoreWaitsForMembers",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipStateLost",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipMapNearlyFull",job="sick"}', value: 1 }
          - { labels: '{alertname="GossipMapFileFails",job="sick"}', value: 1 }
  - name: a crash loop raises one alert, which names the instance
    interval: 1m
    input_series:
      # Scraped, and seen by two other members.
      - { series: 'gossip_peer_info{job="both",instance="a",member="a:1"}', values: 1x5 stale }
      - { series: 'gossip_start_time_seconds{job="both",instance="a"}', values: 0+60x5 stale }
      - { series: 'gossip_crash_loop_crashes{job="both",instance="b",member="a:1"}', values: 6x15 }
      - { series: 'gossip_crash_loop_crashes{job="both",instance="c",member="a:1"}', values: 3x15 }
      # Too short-lived for a scrape.
      - { series: 'gossip_crash_loop_crashes{job="seen",instance="b",member="d:1"}', values: 3x15 }
      # gossip run restarts the program.
      - { series: 'gossip_program_restarts_total{job="run",instance="f"}', values: 0+1x15 }
      # No other member survives.
      - {
          series: 'gossip_start_time_seconds{job="alone",instance="e"}',
          values: 0 1 _ 2 _ 3 _ _ 4x7,
        }
    promql_expr_test:
      - expr: count by (alertname, job, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="GossipCrashLoop",job="both",instance="a"}', value: 1 }
          - { labels: '{alertname="GossipCrashLoop",job="seen",instance="d:1"}', value: 1 }
          - { labels: '{alertname="GossipCrashLoop",job="alone",instance="e"}', value: 1 }
          - { labels: '{alertname="GossipCrashLoop",job="run",instance="f"}', value: 1 }
  - name: a blocked event loop names its instance, and silences the alert about late probes
    interval: 1m
    input_series:
      - {
          series: 'gossip_event_loop_blocked_seconds_total{job="j",instance="often"}',
          values: 0+9x20,
        }
      - {
          series: 'gossip_event_loop_blocked_seconds_total{job="k",instance="once"}',
          values: 0x16 6x3,
        }
      - {
          series: 'gossip_probe_outcomes_total{job="j",instance="b",outcome="late"}',
          values: 0+6x20,
        }
      - {
          series: 'gossip_probe_outcomes_total{job="j",instance="b",outcome="timely"}',
          values: 0+54x20,
        }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="GossipEventLoopBlocked",instance="often"}', value: 1 }
          - { labels: '{alertname="GossipEventLoopBlocked",instance="once"}', value: 1 }
  - name: a rolling deploy, its rollback, a scale-up and a scale-down raise no alert
    interval: 1m
    input_series:
      # Deployed in place and rolled back. Each start blocks the event loop for a moment.
      - { series: 'gossip_start_time_seconds{instance="a"}', values: 0x4 stale 300x4 stale 660x8 }
      - { series: 'gossip_peer_info{instance="a",member="a:1"}', values: 1x4 stale 1x4 stale 1x8 }
      - { series: 'gossip_crash_loop_crashes{instance="a",member="_other"}', values: 0x20 }
      - {
          series: 'gossip_event_loop_blocked_seconds_total{instance="a"}',
          values: 0.8x4 stale 0.6x4 stale 0.9x8,
        }
      # Deployed in place, with a start that blocks the event loop for seconds.
      - { series: 'gossip_start_time_seconds{instance="slow"}', values: 0x9 stale 600x9 }
      - {
          series: 'gossip_event_loop_blocked_seconds_total{instance="slow"}',
          values: 3x9 stale 2.5x9,
        }
      # Scaled down, or replaced under another address.
      - { series: 'gossip_start_time_seconds{instance="old"}', values: 0x6 stale }
      - { series: 'gossip_peer_info{instance="old",member="old:1"}', values: 1x6 stale }
      # Scaled up, after a slow start.
      - { series: 'gossip_start_time_seconds{instance="new"}', values: _x6 360x14 }
      - { series: 'gossip_peer_info{instance="new",member="new:1"}', values: _x6 1x14 }
      - { series: 'gossip_event_loop_blocked_seconds_total{instance="new"}', values: _x6 3x14 }
    promql_expr_test:
      - expr: count_over_time(ALERTS[20m])
        eval_time: 20m
        exp_samples: []
  - name: several processes behind one scraped port are no crash loop
    interval: 1m
    input_series:
      - { series: 'gossip_start_time_seconds{instance="a"}', values: 1 2 1 3 2 1 3 3 2 1 2 3 }
    promql_expr_test:
      - expr: count_over_time(ALERTS[12m])
        eval_time: 12m
        exp_samples: []
  # Each job loses a member after 70 minutes.
  - interval: 1m
    input_series:
      - { series: 'gossip_members{status="failed",job="replaced"}', values: 0x69 1x130 }
      - { series: 'gossip_members{status="live",job="replaced"}', values: 3x69 2 3x129 }
      - { series: 'gossip_members{status="failed",job="missing"}', values: 0x69 1x130 }
      - { series: 'gossip_members{status="live",job="missing"}', values: 3x69 2x130 }
      - { series: 'gossip_members{status="failed",job="shrunk later"}', values: 0x69 1x130 }
      - { series: 'gossip_members{status="live",job="shrunk later"}', values: 3x149 2x50 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="GossipMembersFailed",alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{job="missing"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="GossipMembersFailed",alertstate="firing"})
        eval_time: 180m
        exp_samples: []
