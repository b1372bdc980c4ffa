# Alerts for KVStore. The annotation `runbook` names the section of the manual that says what to do.
# The job that scrapes the store needs `kvstore` in its name. Several clusters in one job need the label `cluster`.
groups:
  - name: kvstore
    rules:
      - alert: KVStoreNoLeader
        expr: |
          max by (job, cluster) (kvstore_raft_is_leader) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The cluster has no leader, so nothing is written.'
          runbook: docs/reference/runbook.md#kvstorenoleader

      - alert: KVStoreOtherStore
        expr: |
          kvstore_other_store_seen == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} hears a second store with the name of its cluster.'
          runbook: docs/reference/runbook.md#kvstoreotherstore

      - alert: KVStoreHighErrorRate
        expr: |
          sum by (job, cluster, instance) (rate(kvstore_request_duration_seconds_count{code=~"NO_LEADER|UNAVAILABLE|DEADLINE_EXCEEDED|COMMIT_UNKNOWN|OVERLOADED|INTERNAL", op!~"backup.*|restore"}[2m]))
            / sum by (job, cluster, instance) (rate(kvstore_request_duration_seconds_count[2m])) > 0.05
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests.'
          runbook: docs/reference/runbook.md#kvstorehigherrorrate

      - alert: KVStoreDiskFull
        expr: |
          kvstore_disk_refuses_writes == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} takes no more data.'
          runbook: docs/reference/runbook.md#kvstorediskfull

      - alert: KVStoreDiskStalled
        expr: |
          kvstore_disk_stalled == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} hangs or fails.'
          runbook: docs/reference/runbook.md#kvstorediskstalled

      - alert: KVStoreDataDirectoryLost
        expr: |
          kvstore_data_directory_lost == 1
        labels: { severity: critical }
        annotations:
          summary: 'The data directory of {{ $labels.instance }} was removed or replaced. Do not restart it yet.'
          runbook: docs/reference/runbook.md#kvstoredatadirectorylost

      - alert: KVStoreCapacityCritical
        expr: |
          kvstore_capacity_level == 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has reached the critical threshold of {{ $labels.resource }}.'
          runbook: docs/reference/runbook.md#kvstorecapacitycritical

      - alert: KVStoreCapacityWarning
        expr: |
          kvstore_capacity_level == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has reached the warning threshold of {{ $labels.resource }}.'
          runbook: docs/reference/runbook.md#kvstorecapacitywarning

      - alert: KVStoreQuotaNearlyFull
        expr: |
          max by (job, cluster, kv_namespace, resource) (
            kvstore_storage_quota_used / (kvstore_storage_quota_limit > 0)) >= 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The namespace {{ $labels.kv_namespace }} uses {{ $value | humanizePercentage }} of its quota of {{ $labels.resource }}.'
          runbook: docs/reference/runbook.md#kvstorequotanearlyfull

      - alert: KVStoreWitnessLost
        expr: min by (job, cluster) (kvstore_gateway_failover_witness_ok) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The witness cannot decide a failover.'
          runbook: docs/reference/runbook.md#kvstorewitnesslost

      - alert: KVStorePrimaryFenced
        expr: |
          kvstore_gateway_failover_serving == 0
            and on (job, cluster, instance) kvstore_gateway_mirror_role{role="primary"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} of the primary refuses requests: it reaches neither its standby nor the witness.'
          runbook: docs/reference/runbook.md#kvstoreprimaryfenced

      - alert: KVStoreSinkFails
        expr: max by (job, cluster, sink) (kvstore_gateway_sink_failing) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The sink {{ $labels.sink }} cannot deliver.'
          runbook: docs/reference/runbook.md#kvstoresinkfails

      - alert: KVStoreSinkLags
        expr: |
          min by (job, cluster, sink) (
            kvstore_storage_sink_lag_seconds unless kvstore_storage_sink_paused == 1) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The sink {{ $labels.sink }} is {{ $value | humanizeDuration }} behind.'
          runbook: docs/reference/runbook.md#kvstoresinklags

      - alert: KVStoreSinkLost
        expr: max by (job, cluster, sink) (kvstore_storage_sink_lost) == 1
        labels: { severity: critical }
        annotations:
          summary: 'The sink {{ $labels.sink }} has missed changes.'
          runbook: docs/reference/runbook.md#kvstoresinklost

      - alert: KVStoreSinkNeedsResync
        expr: min by (job, cluster, sink) (kvstore_storage_sink_needs_resync) == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: 'The sink {{ $labels.sink }} delivers nothing since a promotion or a restore.'
          runbook: docs/reference/runbook.md#kvstoresinkneedsresync

      - alert: KVStoreTwoPrimaries
        expr: max by (job, cluster) (kvstore_gateway_mirror_two_primaries) == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'Neither region follows the other: both take writes, or one has lost its data.'
          runbook: docs/reference/runbook.md#kvstoretwoprimaries

      - alert: KVStoreMirrorLags
        expr: min by (job, cluster) (kvstore_gateway_mirror_age_seconds) > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The mirror is {{ $value | humanizeDuration }} behind its source.'
          runbook: docs/reference/runbook.md#kvstoremirrorlags

      - alert: KVStoreHighLatency
        expr: |
          histogram_quantile(0.95, sum by (job, cluster, instance, le) (
            rate(kvstore_request_duration_seconds_bucket{op=~"put|get|delete|transaction|batch.*|lease.*|setttl|patch"}[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'One request in twenty takes {{ $value | humanizeDuration }} or more at {{ $labels.instance }}.'
          runbook: docs/reference/runbook.md#kvstorehighlatency

      - alert: KVStoreSlowDisk
        expr: |
          rate(kvstore_raft_log_fsync_seconds_sum[2m]) / rate(kvstore_raft_log_fsync_seconds_count[2m]) > 0.1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} for a write.'
          runbook: docs/reference/runbook.md#kvstoreslowdisk

      - alert: KVStoreLeaderElection
        expr: |
          sum by (job, cluster) (increase(kvstore_leader_elections_total[5m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'A leader was elected.'
          runbook: docs/reference/runbook.md#kvstoreleaderelection

      - alert: KVStoreProcessDown
        expr: |
          up{job=~".*kvstore.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer.'
          runbook: docs/reference/runbook.md#kvstoreprocessdown

      - alert: KVStoreRestarts
        expr: |
          changes(process_start_time_seconds{job=~".*kvstore.*"}[15m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has started {{ $value }} times within 15 minutes.'
          runbook: docs/reference/runbook.md#kvstorerestarts

      - alert: KVStoreMemberSilent
        expr: |
          max by (job, cluster, member, part) (kvstore_raft_member_silent) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The leader hears nothing of the {{ $labels.part }} of {{ $labels.member }}.'
          runbook: docs/reference/runbook.md#kvstoremembersilent

      - alert: KVStoreMemberStuck
        expr: |
          max by (job, cluster, member, part) (kvstore_raft_member_stuck) == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.part }} of {{ $labels.member }} answers, but makes no progress.'
          runbook: docs/reference/runbook.md#kvstorememberstuck

      - alert: KVStoreNatsServerFails
        expr: |
          max by (job, cluster, server) (kvstore_nats_server_failing) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The nats-server at {{ $labels.server }} fails the probe of a member.'
          runbook: docs/reference/runbook.md#kvstorenatsserverfails

      - alert: KVStoreJetStreamFails
        expr: |
          max by (job, cluster) (kvstore_event_log_unavailable) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The leader cannot archive its log in JetStream.'
          runbook: docs/reference/runbook.md#kvstorejetstreamfails

      - alert: KVStoreFollowerLags
        expr: |
          max by (job, cluster, follower) (kvstore_raft_follower_lag_entries) > 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.follower }} lacks {{ $value }} entries of the log.'
          runbook: docs/reference/runbook.md#kvstorefollowerlags

      - alert: KVStoreDataDamaged
        expr: |
          increase(kvstore_storage_fences_total[1h]) > 0 or kvstore_storage_fenced == 1
            or increase(kvstore_raft_log_repairs_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} had damaged data, and is rebuilt from the others.'
          runbook: docs/reference/runbook.md#kvstoredatadamaged

      - alert: KVStoreClockSkew
        expr: |
          max by (job, cluster, member) (abs(kvstore_raft_clock_ahead_seconds)) > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.member }} is off by {{ $value | humanizeDuration }}.'
          runbook: docs/reference/runbook.md#kvstoreclockskew

      - alert: KVStoreClockWrong
        expr: |
          abs(kvstore_clock_timestamp_seconds - timestamp(kvstore_clock_timestamp_seconds)) > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The clocks of {{ $labels.instance }} and Prometheus differ by {{ $value | humanizeDuration }}.'
          runbook: docs/reference/runbook.md#kvstoreclockwrong

      - alert: KVStoreOpenFiles
        expr: |
          process_open_fds{job=~".*kvstore.*"} / process_max_fds > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors.'
          runbook: docs/reference/runbook.md#kvstoreopenfiles

      - alert: KVStoreBackupNotRestorable
        expr: |
          kvstore_backup_restorable == 0 or kvstore_backup_copy_restorable == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The newest backup or its log cannot be restored from one of the destinations.'
          runbook: docs/reference/runbook.md#kvstorebackupnotrestorable

      - alert: KVStoreBackupFails
        expr: |
          increase(kvstore_backup_failures_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A backup, its verification or the archive of the log has failed.'
          runbook: docs/reference/runbook.md#kvstorebackupfails

      - alert: KVStoreBackupTooOld
        expr: |
          abs(time() - kvstore_backup_newest_timestamp_seconds) > 26 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The newest backup is {{ $value | humanizeDuration }} old, or dated that far ahead.'
          runbook: docs/reference/runbook.md#kvstorebackuptooold

      - alert: KVStoreBackupLogLags
        expr: |
          kvstore_backup_archive_lag_seconds > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Writes have waited {{ $value | humanizeDuration }} to be copied to the backups.'
          runbook: docs/reference/runbook.md#kvstorebackuploglags

      - alert: KVStoreBackupPlaceLost
        expr: |
          kvstore_backup_archive_failing == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot use the place of its backups.'
          runbook: docs/reference/runbook.md#kvstorebackupplacelost

      - alert: KVStoreBackupCopyFails
        expr: |
          kvstore_backup_copy_failing == 1 or kvstore_backup_copy_lag_seconds > 3600
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Copying the backups to their second destination fails, or is more than an hour behind.'
          runbook: docs/reference/runbook.md#kvstorebackupcopyfails

      - alert: KVStoreBackupForked
        expr: |
          time() - kvstore_backup_fork_timestamp_seconds < 24 * 3600
        labels: { severity: warning }
        annotations:
          summary: 'A copied or put-back data directory has begun another history of backups.'
          runbook: docs/reference/runbook.md#kvstorebackupforked

      - alert: KVStoreBackupStopped
        expr: |
          max by (job, cluster) (max_over_time(kvstore_backup_archive_lag_seconds[7d]))
            unless max by (job, cluster) (kvstore_backup_archive_lag_seconds)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The cluster had a backup service, and none runs now.'
          runbook: docs/reference/runbook.md#kvstorebackupstopped

      - alert: KVStoreMasterKeyUnavailable
        expr: |
          kvstore_encryption_master_key_available == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot use its master key, and could not restart.'
          runbook: docs/reference/runbook.md#kvstoremasterkeyunavailable

      - alert: KVStoreMasterKeysDiffer
        expr: |
          kvstore_encryption_keys_differ == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Some member lacks the master key of another one.'
          runbook: docs/reference/runbook.md#kvstoremasterkeysdiffer

      - alert: KVStoreSecretFileLost
        expr: |
          kvstore_lost_secret_files > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'A restart of {{ $labels.instance }} would not find one of its secrets.'
          runbook: docs/reference/runbook.md#kvstoresecretfilelost

      - alert: KVStoreCertificateEnds
        expr: |
          (kvstore_tls_expiry_timestamp_seconds
            or on (job, instance) kvstore_tls_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The {{ or $labels.kind "certificate" }} of {{ or $labels.owner "tls" }} at {{ $labels.instance }} ends in {{ $value | humanizeDuration }}.'
          runbook: docs/reference/runbook.md#kvstorecertificateends

      - alert: KVStoreCertificateUnusable
        expr: |
          kvstore_tls_failing == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'A certificate of {{ $labels.owner }} at {{ $labels.instance }} is not valid, or its file cannot be used.'
          runbook: docs/reference/runbook.md#kvstorecertificateunusable

      - alert: KVStoreGatewayOpen
        expr: |
          kvstore_gateway_left_open == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.gateway }} at {{ $labels.instance }} has no credentials, while other gateways ask for them.'
          runbook: docs/reference/runbook.md#kvstoregatewayopen

      - alert: KVStoreAuditFails
        expr: |
          kvstore_audit_failing == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Audit records of {{ $labels.gateway }} do not reach the destination {{ $labels.destination }}.'
          runbook: docs/reference/runbook.md#kvstoreauditfails

      - alert: KVStoreAuditDropped
        expr: |
          increase(kvstore_audit_dropped_total[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.gateway }} has dropped audit records for the destination {{ $labels.destination }}.'
          runbook: docs/reference/runbook.md#kvstoreauditdropped
