# Prometheus alerts for frontdesk. Use one scrape job for each cluster, with "frontdesk" in its name.
# Each runbook_url is relative to frontdesk's repository. Prefix it with the address of your copy.
groups:
  - name: frontdesk
    rules:
      - alert: FrontdeskNotScraped
        expr: absent(up{job=~".*frontdesk.*"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'No scrape job has "frontdesk" in its name, so most of these alerts cannot fire.'
          runbook_url: docs/guides/monitor-a-server.md#metrics

      - alert: FrontdeskMemberDown
        expr: up{job=~".*frontdesk.*"} == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is down, or is waiting for a quorum.'
          runbook_url: docs/guides/run-a-cluster.md#add-or-replace-a-member

      - alert: FrontdeskPeerUnreachable
        expr: etcd_network_active_peers{job=~".*frontdesk.*"} == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot reach the member {{ $labels.Remote }}.'
          runbook_url: docs/guides/run-a-cluster.md#add-or-replace-a-member

      # A member that restarts without a quorum serves no metrics, so `has_leader == 0` would clear.
      - alert: FrontdeskQuorumLost
        expr: count by (job) (up{job=~".*frontdesk.*"}) unless on (job) (etcd_server_has_leader == 1)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'No member of {{ $labels.job }} has a leader, so requests fail.'
          runbook_url: docs/guides/run-a-cluster.md#recover-from-the-loss-of-quorum

      - alert: FrontdeskMemberStalled
        expr: frontdesk_store_unhealthy{cause!="corruption"} == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot serve, because its {{ $labels.cause }} has stalled.'
          runbook_url: docs/guides/troubleshoot.md#the-store-is-slow-or-stalled

      # A leader that finds its own data to differ transfers its leadership, and loses the first metric.
      - alert: FrontdeskMembersDiffer
        expr: frontdesk_store_hash_mismatch_members > 0 or ignoring (cause) frontdesk_store_unhealthy{cause="corruption"} == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has different data than another member.'
          runbook_url: docs/guides/run-a-cluster.md#recover-from-members-with-different-data

      - alert: FrontdeskStoreCorrupt
        expr: frontdesk_store_alarm{alarm="CORRUPT"} == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} rejects requests because of the CORRUPT alarm.'
          runbook_url: docs/guides/run-a-cluster.md#recover-from-members-with-different-data

      - alert: FrontdeskEncryptionKeysDiffer
        expr: frontdesk_encryption_key_conflict == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is not ready, because its encryption keys conflict with those of another server.'
          runbook_url: docs/reference/security.md#change-the-keys

      - alert: FrontdeskEncryptionKeyMissing
        expr: frontdesk_undecryptable_objects > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no key for {{ $value }} objects, so lists of their kinds fail.'
          runbook_url: docs/guides/troubleshoot.md#an-encryption-key-is-lost

      - alert: FrontdeskKeysCommandStuck
        expr: frontdesk_keys_command_running == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A keys command has not finished on {{ $labels.instance }}. frontdesk keys status shows why.'
          runbook_url: docs/reference/security.md#encrypt-data-at-rest

      - alert: FrontdeskStoreFull
        expr: frontdesk_store_alarm{alarm="NOSPACE"} == 1 or ignoring (alarm) frontdesk_heap_full == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} rejects writes, because the quota or a heap is exhausted.'
          runbook_url: docs/guides/troubleshoot.md#the-store-is-full

      # An external etcd counts the size of its file against the quota.
      - alert: FrontdeskStoreNearlyFull
        expr: (frontdesk_store_quota_used_bytes or etcd_mvcc_db_total_size_in_bytes{job=~".*frontdesk.*"}) / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota.'
          runbook_url: docs/guides/troubleshoot.md#the-store-is-full

      # The size includes garbage, so it must stay high for a while.
      - alert: FrontdeskHeapNearlyFull
        expr: frontdesk_heap_used_bytes / (frontdesk_heap_limit_bytes > 0) > 0.65
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its heap.'
          runbook_url: docs/guides/troubleshoot.md#the-heap-is-full

      - alert: FrontdeskFrequentLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*frontdesk.*"}[15m]) > 4
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has seen more than four leaders in 15 minutes.'
          runbook_url: docs/guides/troubleshoot.md#the-store-is-slow-or-stalled

      - alert: FrontdeskSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*frontdesk.*"}[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Some disk writes of {{ $labels.instance }} take more than 500 ms.'
          runbook_url: docs/guides/troubleshoot.md#the-store-is-slow-or-stalled

      # A failed snapshot is retried within a minute, whatever --snapshot-interval is.
      - alert: FrontdeskSnapshotsFailing
        expr: increase(frontdesk_snapshot_failures_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot save its scheduled snapshots.'
          runbook_url: docs/guides/troubleshoot.md#the-disk-is-full

      # The timestamp is 0 until the first snapshot is complete.
      - alert: FrontdeskSnapshotTooOld
        expr: time() - frontdesk_snapshot_last_success_timestamp_seconds > 2 * frontdesk_snapshot_interval_seconds
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has saved no snapshot for twice its --snapshot-interval.'
          runbook_url: docs/guides/back-up-and-restore.md#scheduled-snapshots

      - alert: FrontdeskAuditEventsDropped
        expr: increase(apiserver_audit_error_total{job=~".*frontdesk.*"}[5m]) > 0 or increase(apiserver_audit_requests_rejected_total{job=~".*frontdesk.*"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot write its audit log.'
          runbook_url: docs/reference/limits.md#audit-log-and-tracing

      - alert: FrontdeskCertificateExpiring
        expr: frontdesk_certificate_expiration_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 14 days.'
          runbook_url: docs/guides/run-a-server.md#certificate-renewal
