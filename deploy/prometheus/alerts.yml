# Alerts for a Kvorum cluster that is scraped as the job 'kvorum'. Each alert links to its runbook in docs/runbooks/.
# npm run tool -- deploy checks these rules with promtool and runs the unit tests in alerts.test.yml.
groups:
  - name: kvorum
    rules:
      - alert: KvorumDown
        expr: 'up{job="kvorum"} == 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is down.'
          description: 'Prometheus has been unable to scrape this node for a minute.'
          runbook: docs/runbooks/KvorumDown.md
      - alert: KvorumNoLeader
        expr: 'max by (job) (kvorum_raft_has_leader{job="kvorum"}) == 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The cluster has no leader.'
          description: 'No reachable node has had a leader for a minute. Writes fail, and only stale reads are served.'
          runbook: docs/runbooks/KvorumNoLeader.md
      - alert: KvorumShardNoQuorum
        expr: 'max by (job, group) (kvorum_group_has_quorum{job="kvorum",group=~"shard.+"}) == 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.group }} has no leader with a quorum.'
          description: 'The USER and STREAM rows of its accounts are unavailable, and changes of the schema and of accounts report errors.'
          runbook: docs/runbooks/KvorumShardNoQuorum.md
      - alert: KvorumInsufficientMembers
        expr: 'sum by (job) (up{job="kvorum"}) < (count by (job) (up{job="kvorum"}) + 1) / 2'
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: 'Too few nodes are up to form a quorum.'
          description: 'The cluster cannot accept writes. Nodes up: {{ $value }}.'
          runbook: docs/runbooks/KvorumInsufficientMembers.md
      - alert: KvorumMemberUnreachable
        expr: 'max by (job, peer) (kvorum_peer_reachable{job="kvorum"}) == 0'
        for: 20m
        labels:
          severity: warning
        annotations:
          summary: 'No node can reach {{ $labels.peer }}.'
          description: 'The member {{ $labels.peer }} has been unreachable for 20 minutes.'
          runbook: docs/runbooks/KvorumMemberUnreachable.md
      - alert: KvorumSeveralLeaders
        expr: 'sum by (job) (kvorum_raft_is_leader{job="kvorum"}) > 1'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'More than one node reports being the leader.'
          description: '{{ $value }} nodes in this job report being the leader.'
          runbook: docs/runbooks/KvorumSeveralLeaders.md
      - alert: KvorumManyLeaderChanges
        expr: 'max by (job) (increase(kvorum_raft_leader_changes_total{job="kvorum"}[15m])) >= 4'
        labels:
          severity: warning
        annotations:
          summary: 'The leader changed {{ $value | humanize }} times in 15 minutes.'
          description: 'Each leader change pauses clients for tens of milliseconds to a second.'
          runbook: docs/runbooks/KvorumManyLeaderChanges.md
      - alert: KvorumSlowLogSync
        expr: 'histogram_quantile(0.99, sum by (job, instance, le) (rate(kvorum_log_sync_duration_seconds_bucket{job="kvorum"}[5m]))) > 0.5'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The log disk of {{ $labels.instance }} is slow.'
          description: 'The p99 latency of a log write and fdatasync is {{ $value | humanizeDuration }}.'
          runbook: docs/runbooks/KvorumSlowLogSync.md
      - alert: KvorumVerySlowLogSync
        expr: 'histogram_quantile(0.99, sum by (job, instance, le) (rate(kvorum_log_sync_duration_seconds_bucket{job="kvorum"}[5m]))) > 1'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'The log disk of {{ $labels.instance }} is very slow.'
          description: 'The p99 latency of a log write and fdatasync is {{ $value | humanizeDuration }}.'
          runbook: docs/runbooks/KvorumVerySlowLogSync.md
      - alert: KvorumSlowCommits
        expr: 'histogram_quantile(0.99, sum by (job, instance, le) (rate(kvorum_entry_stage_duration_seconds_bucket{job="kvorum",stage="committed"}[5m]))) > 0.25'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Commits are slow on {{ $labels.instance }}.'
          description: 'The p99 latency from append to commit is {{ $value | humanizeDuration }}.'
          runbook: docs/runbooks/KvorumSlowCommits.md
      - alert: KvorumSlowPeer
        expr: 'kvorum_peer_rtt_seconds{job="kvorum"} > 0.5'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Network latency to {{ $labels.peer }} is high.'
          description: 'The smoothed round-trip time from {{ $labels.instance }} is {{ $value | humanizeDuration }}.'
          runbook: docs/runbooks/KvorumSlowPeer.md
      - alert: KvorumUnknownOutcomes
        expr: 'increase(kvorum_error_replies_total{job="kvorum",code="UNKNOWN"}[1h]) > 5'
        labels:
          severity: warning
        annotations:
          summary: 'Writes on {{ $labels.instance }} ended with an unknown outcome.'
          description: '{{ $value | humanize }} writes in the last hour may or may not have been applied.'
          runbook: docs/runbooks/KvorumUnknownOutcomes.md
      - alert: KvorumNotReady
        expr: 'kvorum_ready{job="kvorum"} == 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is not ready.'
          description: 'The node is up but fails its readiness check. Its /readyz endpoint reports the reason.'
          runbook: docs/runbooks/KvorumNotReady.md
      - alert: KvorumFollowerLag
        expr: 'kvorum_peer_lag_entries{job="kvorum"} > 10000'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.peer }} is {{ $value | humanize }} entries behind.'
          description: '{{ $labels.peer }} has not acknowledged these log entries to the leader.'
          runbook: docs/runbooks/KvorumFollowerLag.md
      - alert: KvorumApplyLag
        expr: 'kvorum_raft_commit_index{job="kvorum"} - kvorum_raft_applied_index{job="kvorum"} > 10000 or kvorum_group_lag_entries{job="kvorum",group=~"shard.+"} > 10000'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is falling behind in applying the log.'
          description: '{{ $value | humanize }} committed entries have not been applied yet.'
          runbook: docs/runbooks/KvorumApplyLag.md
      - alert: KvorumDiskLow
        expr: 'kvorum_disk_space_state{job="kvorum",state="low"} == 1'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is low on disk space.'
          description: 'Free space is below the reserve. If a majority of nodes is low on space, writes that add data are rejected.'
          runbook: docs/runbooks/KvorumDiskLow.md
      - alert: KvorumDiskFull
        expr: 'kvorum_disk_space_state{job="kvorum",state="full"} == 1'
        labels:
          severity: critical
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full.'
          description: 'The reserved disk space is almost used up.'
          runbook: docs/runbooks/KvorumDiskFull.md
      - alert: KvorumDiskFillsUp
        expr: 'predict_linear(kvorum_disk_free_bytes{job="kvorum"}[6h], 86400) < 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} is predicted to fill up within a day.'
          description: 'At the rate of the last six hours, free space will run out within 24 hours.'
          runbook: docs/runbooks/KvorumDiskFillsUp.md
      - alert: KvorumSlotBehind
        expr: 'max by (job, slot) (kvorum_replication_slot_lag_bytes{job="kvorum"}) > 2^30'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The replication slot {{ $labels.slot }} is far behind.'
          description: 'Every node keeps the changes that its client has not confirmed. They take more than 1 GiB.'
          runbook: docs/runbooks/KvorumSlotBehind.md
      - alert: KvorumSlotLost
        expr: 'max by (job, slot) (kvorum_replication_slot_lost{job="kvorum"}) == 1'
        labels:
          severity: warning
        annotations:
          summary: 'The replication slot {{ $labels.slot }} is lost.'
          description: 'Its client gets no more changes, and must copy the data again with a new slot.'
          runbook: docs/runbooks/KvorumSlotLost.md
      - alert: KvorumCacheFull
        expr: 'max by (job, group) (kvorum_maxmemory_refusing_writes{job="kvorum"}) == 1'
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Writes of keys to the group {{ $labels.group }} fail with OOM.'
          description: 'The keys exceed maxmemory, and the policy can evict none of them.'
          runbook: docs/runbooks/KvorumCacheFull.md
      - alert: KvorumMemoryHigh
        expr: 'process_resident_memory_bytes{job="kvorum"} / redis_total_system_memory_bytes{job="kvorum"} > 0.9'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is using almost all of the memory on its machine.'
          description: 'The resident memory of the process is {{ $value | humanizePercentage }} of the total.'
          runbook: docs/runbooks/KvorumMemoryHigh.md
      - alert: KvorumConnectionsHigh
        expr: 'redis_connected_clients{job="kvorum"} / redis_config_maxclients{job="kvorum"} > 0.9'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is close to its connection limit.'
          description: '{{ $value | humanizePercentage }} of the connections allowed by --max-clients are in use.'
          runbook: docs/runbooks/KvorumConnectionsHigh.md
      - alert: KvorumRejectedConnections
        expr: 'increase(redis_rejected_connections_total{job="kvorum"}[5m]) > 0'
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} refused connections.'
          description: '{{ $value | humanize }} connections were refused in the last five minutes.'
          runbook: docs/runbooks/KvorumRejectedConnections.md
      - alert: KvorumOpenFilesHigh
        expr: 'process_open_fds{job="kvorum"} / process_max_fds{job="kvorum"} > 0.9'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is nearly out of file descriptors.'
          description: '{{ $value | humanizePercentage }} of the available file descriptors are in use.'
          runbook: docs/runbooks/KvorumOpenFilesHigh.md
      - alert: KvorumEventLoopSlow
        expr: 'histogram_quantile(0.99, sum by (job, instance, le) (rate(kvorum_event_loop_delay_seconds_bucket{job="kvorum"}[5m]))) > 0.1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The event loop of {{ $labels.instance }} is slow.'
          description: 'The p99 event loop delay is {{ $value | humanizeDuration }}.'
          runbook: docs/runbooks/KvorumEventLoopSlow.md
      - alert: KvorumClockSkew
        expr: 'abs(kvorum_clock_skew_seconds{job="kvorum"}) > 1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The clock of {{ $labels.instance }} is out of sync with the other nodes.'
          description: 'The clock skew is {{ $value | humanizeDuration }}.'
          runbook: docs/runbooks/KvorumClockSkew.md
      - alert: KvorumCertificateExpires
        expr: 'kvorum_tls_certificate_expiry_timestamp_seconds{job="kvorum"} - time() < 14 * 86400'
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'The TLS certificate of {{ $labels.instance }} expires soon.'
          description: 'The certificate expires in {{ $value | humanizeDuration }}.'
          runbook: docs/runbooks/KvorumCertificateExpires.md
      - alert: KvorumDataDamaged
        expr: 'kvorum_damaged_places{job="kvorum"} > 0'
        labels:
          severity: critical
        annotations:
          summary: 'Data files on {{ $labels.instance }} are damaged.'
          description: 'Replace this node while the other nodes are intact. Damaged locations found so far: {{ $value }}.'
          runbook: docs/runbooks/KvorumDataDamaged.md
      - alert: KvorumStoreJobFailures
        expr: 'increase(kvorum_store_job_failures_total{job="kvorum"}[15m]) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'Flushes or compactions are failing on {{ $labels.instance }}.'
          description: 'Failures in the last 15 minutes: {{ $value | humanize }}.'
          runbook: docs/runbooks/KvorumStoreJobFailures.md
      - alert: KvorumBackupOld
        expr: 'max by (job) (kvorum_backup_interval_seconds{job="kvorum"}) > 0 unless max by (job) (kvorum_backup_last_success_timestamp_seconds{job="kvorum"}) > time() - 2 * max by (job) (kvorum_backup_interval_seconds{job="kvorum"})'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'There is no recent backup.'
          description: 'Backups are scheduled every {{ $value | humanizeDuration }}, but none has succeeded for twice that long.'
          runbook: docs/runbooks/KvorumBackupOld.md
      - alert: KvorumBackupDamaged
        expr: 'max by (job) (kvorum_backup_damaged_files{job="kvorum"}) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'Backup files are damaged.'
          description: 'Backups that need these files cannot be restored. Damaged files found so far: {{ $value }}.'
          runbook: docs/runbooks/KvorumBackupDamaged.md
      - alert: KvorumBackupLogOld
        expr: 'time() - max by (job) (kvorum_backup_log_timestamp_seconds{job="kvorum"}) > 600'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Log archiving has stopped.'
          description: 'Point-in-time recovery cannot reach recent writes. Existing backups can still be restored.'
          runbook: docs/runbooks/KvorumBackupLogOld.md
