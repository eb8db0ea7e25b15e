# Alert rules for Prometheus. docs/operate/monitoring.md describes the metrics.
# Targets count as one cluster if their labels `job`, `namespace` and `cluster` are equal or absent.
groups:
  - name: gossip
    rules:
      - alert: GossipNotJoined
        expr: gossip_joined == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is part of no cluster"
          action: Check that its seeds are right, that a peer listens there, and that they reach each other.
      # A failed member stays listed for a day, even if the platform has replaced it at another address. So the alert
      # ends when as many members are live as an hour ago, or when the failure is an hour old.
      - alert: GossipMembersFailed
        expr: >-
          max by (job, namespace, cluster) (gossip_members{status="failed"}) > 0
          unless max by (job, namespace, cluster) (gossip_members{status="live"})
          >= max by (job, namespace, cluster) (gossip_members{status="live"} offset 1h)
          unless max by (job, namespace, cluster) (gossip_members{status="failed"})
          <= max by (job, namespace, cluster) (gossip_members{status="failed"} offset 1h)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} failed, and not all have been replaced"
          action: See `gossip members`, and why your platform starts no replacement. Otherwise start them again.
      # The first part takes the crash loops that other members report, and finds the instance of each address.
      # The second counts the restarts that Prometheus sees, in case no other member survives. A start time that
      # goes back is no restart: it means that several processes answer at one port.
      # The third names a crashing member by its address if it is not scraped.
      - alert: GossipCrashLoop
        expr: >-
          max without (member) (
            last_over_time(gossip_peer_info[15m])
            * on (namespace, cluster, member) group_left ()
            max by (namespace, cluster, member) (gossip_crash_loop_crashes > 0)
          )
          or (
            changes(gossip_start_time_seconds[30m]) >= 4 and changes(gossip_start_time_seconds[15m]) > 0
            unless resets(gossip_start_time_seconds[30m]) > 0
          )
          or label_replace(
            max by (job, namespace, cluster, member) (gossip_crash_loop_crashes > 0)
            unless on (namespace, cluster, member) last_over_time(gossip_peer_info[15m]),
            "instance", "$1", "member", "(.*)"
          )
          or increase(gossip_program_restarts_total[15m]) >= 3
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is in a crash loop: its process has ended {{ $value }} times in a row"
          action: See its log and its exit code for why it ends. `gossip doctor` names the member.
      - alert: GossipMembersNotServing
        expr: max by (job, namespace, cluster) (gossip_members_unavailable{state="not-serving"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} run but do not serve"
          action: "`gossip doctor` names each member and its reason."
      - alert: GossipListsDiffer
        expr: >-
          max by (job, namespace, cluster) (gossip_members{status="live"})
          != min by (job, namespace, cluster) (gossip_members{status="live"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The agents of {{ $labels.job }} disagree on the number of live members"
          action: The cluster may be split; check the network between those with the shorter list and the others.
      - alert: GossipSnapshotsFail
        expr: increase(gossip_snapshots_total{outcome="failed"}[15m]) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot keep what it knows for its next start"
          action: Make its data directory writable, or free space on its disk; its log says which.
      - alert: GossipFalseAlarms
        expr: rate(gossip_refutations_total[15m]) > 0.01
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is declared failed again and again, and lives"
          action: Its log says if its event loop was blocked. Otherwise look for a one-way link or loss with `gossip doctor`.
      # A member that crashes or is blocked makes the probes of the others late, and has an alert of its own.
      - alert: GossipProbesLate
        expr: >-
          sum without (outcome) (rate(gossip_probe_outcomes_total{outcome="late"}[5m]))
          / sum without (outcome) (rate(gossip_probe_outcomes_total[5m])) > 0.05
          unless on (job, namespace, cluster) (
            increase(gossip_event_loop_blocked_seconds_total[5m]) > 2 or gossip_crash_loop_crashes > 0
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "More than one in twenty probes of {{ $labels.instance }} is not answered in time"
          action: >-
            Run `gossip doctor`, which names a member that is blocked or cut off. If it finds none, look for packet
            loss; where round trips are long, use the profile wan.
      - alert: GossipUnhealthy
        expr: gossip_health_score >= 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} distrusts its own timers"
          action: Its event loop is blocked, its machine is overloaded, or its network loses packets; see `gossip doctor`.
      # An application may block while it loads, so the five minutes after a restart do not count.
      - alert: GossipEventLoopBlocked
        expr: >-
          increase(gossip_event_loop_blocked_seconds_total[5m]) > 2
          unless changes(gossip_start_time_seconds[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The event loop of {{ $labels.instance }} was blocked for {{ humanizeDuration $value }} of the last 5 minutes"
          action: Move long work off its event loop, or give it more CPU. Its log has the time of each block.
      - alert: GossipEventLoopLate
        expr: gossip_event_loop_delay_seconds > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} s late for what it has to do"
          action: The process is short of CPU, or blocked by other work in it.
      - alert: GossipNearLimit
        expr: >-
          gossip_queue_length{queue!="deadMembers"} / gossip_queue_limit{queue!="deadMembers"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.queue }} of {{ $labels.instance }} is nearly full"
          action: Raise the limit, or find out what fills it; docs/reference/api.md#limits tells what happens beyond.
      - alert: GossipCertificateExpiring
        expr: >-
          (gossip_certificate_expiry_timestamp_seconds - time() < 7 * 86400)
          and gossip_certificate_expiry_timestamp_seconds > 0
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ humanizeDuration $value }} (below zero, it has ended)"
          action: Renew it (gossip certs renew, or your own CA), and have the agent reload it with SIGHUP.
      - alert: GossipTlsRefusals
        expr: rate(gossip_tls_refused_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps refusing TLS handshakes ({{ $labels.cause }})"
          action: Its log tells from whom; docs/operate/security.md#refused-handshakes tells what the cause means.
      - alert: GossipRejections
        expr: rate(gossip_rejected_total[5m]) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} rejects what others send ({{ $labels.reason }})"
          action: Its log tells from whom; docs/reference/api.md#rejection-reasons tells what the reason means.
      - alert: GossipWorkStopped
        expr: max by (job, namespace, cluster, name) (gossip_shards_stopped) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.name }} has {{ $value }} shards or singletons that work nowhere"
          action: "`gossip doctor` names the member and the cause."
      - alert: GossipStoreClosed
        expr: max by (job, namespace, cluster, store) (gossip_store_closed_shards) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} shards of the store {{ $labels.store }} are open nowhere"
          action: Start a holder, or make one ready; see `gossip stores`.
      - alert: GossipStoreWithoutBackup
        expr: max by (job, namespace, cluster, store) (gossip_store_shards_without_backup) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} shards of the store {{ $labels.store }} have no backup"
          action: Stop no holder now. Start a second one, or check the network between them.
      - alert: GossipStoreNearlyFull
        expr: max by (job, namespace, cluster, store) (gossip_store_fill_ratio unless gossip_store_evicting > 0) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The store {{ $labels.store }} is {{ $value | humanizePercentage }} full, and will refuse writes"
          action: Raise maxBytes or the holders' memory, or give keys a shorter lifetime; see `gossip stores`.
      - alert: GossipStoreShortOfMemory
        expr: max without (store) (max_over_time(gossip_store_short_of_memory[5m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is short of memory, so its stores evict keys or refuse writes"
          action: Raise the limit of its heap or its container, or lower maxBytes. If there are two or more holders, another one also helps.
      - alert: GossipStoreFull
        expr: increase(gossip_store_refused_writes_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The store {{ $labels.store }} refuses writes at {{ $labels.instance }}"
          action: Raise maxBytes, or give keys a lifetime. Up to three holders have the capacity of one.
      - alert: GossipStoreCallsFail
        expr: sum by (job, namespace, cluster, store, reason) (increase(gossip_store_failed_calls_total[5m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Calls to the store {{ $labels.store }} fail: {{ $labels.reason }}"
          action: Read the application's errors, which name the member that was awaited, and run gossip doctor.
      - alert: GossipStoreJournalStale
        expr: gossip_store_journal_stale > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The journal of the store {{ $labels.store }} is stale at {{ $labels.instance }}"
          action: Free or repair the disk of its data directory. Until then, a crash of all members loses keys.
      - alert: GossipStoreWaitsForMembers
        expr: max by (job, namespace, cluster, store) (gossip_store_awaited_journals) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The store {{ $labels.store }} waits for {{ $value }} members to return"
          action: Start them with their data directories, or run gossip store accept-old if they are gone for good.
      - alert: GossipStateLost
        expr: increase(gossip_state_losses_total[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} reports lost state of shards or of a store"
          action: Its log names the shards and the cause.
      - alert: GossipMapNearlyFull
        expr: max by (job, namespace, cluster) (gossip_map_fill_ratio) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A map of {{ $labels.job }} is nearly full"
          action: Find it with `gossip map list`, and raise limits.maxMapBytes of all peers.
      - alert: GossipMapFileFails
        expr: increase(gossip_map_file_faults_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot save its maps"
          action: Make its data directory writable, or free space on its disk; its log says which.
