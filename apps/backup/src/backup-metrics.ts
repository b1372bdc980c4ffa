/** Metrics of the backup service. They are read at each scrape. */
import type { BackupService, BackupState, HealthState } from '@kvstore/backup';
import type { LogClock } from '@kvstore/cluster-client';
import type { MetricRegistry } from '@kvstore/metrics';

export function observeBackups(
  metrics: MetricRegistry,
  service: BackupService,
  clock: Pick<LogClock, 'toUnixMs'>,
): void {
  // The service's times are in log time, which can be ahead of Unix time after clocks were set
  // back.
  const unixSeconds = (time: string | number | undefined): number | undefined =>
    time === undefined ? undefined : clock.toUnixMs(new Date(time).getTime()) / 1_000;
  const gauge = (name: string, help: string, read: () => number | undefined): void =>
    metrics.gauge(`kvstore_backup_${name}`, help, read);
  const counter = (name: string, help: string, read: () => number): void =>
    metrics.observedCounter(`kvstore_backup_${name}_total`, help, read);

  gauge(
    'newest_timestamp_seconds',
    'When the newest good backup was made, as Unix time; absent while there is none.',
    () => unixSeconds(service.state.newest?.time),
  );
  gauge(
    'next_timestamp_seconds',
    'When the next backup is due, as Unix time.',
    () => unixSeconds(service.state.nextAtMs) ?? 0,
  );
  gauge(
    'fork_timestamp_seconds',
    'When a copied or restored data directory last began another history in the backup destination, as Unix time; 0 if none did.',
    () => unixSeconds(service.state.forkedAtMs) ?? 0,
  );
  gauge('running', '1 while a backup is being made, verified or restored.', () =>
    Number(service.state.running !== undefined),
  );
  gauge(
    'archived_index',
    'Index of the last log entry that is archived in the backup destination.',
    () => {
      return service.state.archived;
    },
  );
  gauge(
    'archive_lag_seconds',
    'Age of the oldest committed entry that is not archived yet, or how long the leader has been silent.',
    () => service.state.lag.ms / 1_000,
  );
  gauge(
    'archive_lag_entries',
    'Committed entries that are not archived.',
    () => service.state.lag.entries,
  );
  gauge(
    'archive_failing',
    '1 while the log cannot be archived to the backup destination. With `role="standby"`: while a standby node cannot use one of its destinations.',
    () => Number(service.state.archiveError !== undefined),
  );
  gauge(
    'restorable',
    '1 if the newest backup and the log after it are proven restorable and the log is being archived, 0 if not; absent before the first check, and without verification.',
    () => restorableGaugeValue(service.state.health),
  );
  gauge(
    'gaps',
    'Gaps between the ranges of time that can be restored; absent while the destination cannot be read.',
    () => countGaps(service.state),
  );
  counter('made', 'Backups that were made.', () => service.state.made);
  counter(
    'failures',
    'Failed backups, verifications and removals, plus new gaps and breaks in the log archive.',
    () => {
      return service.state.failed;
    },
  );
  counter('sent_bytes', 'Bytes of files uploaded by backups.', () => service.state.sentBytes);
  if (service.state.copy === undefined) return;
  gauge(
    'copy_restorable',
    'Like `kvstore_backup_restorable`, for the copy in `backup.copy_to`.',
    () => restorableGaugeValue(service.state.copy?.health),
  );
  gauge('copy_gaps', 'Like `kvstore_backup_gaps`, for the copy in `backup.copy_to`.', () =>
    countGaps(service.state.copy),
  );
  gauge('copy_failing', '1 while backups or the log cannot be copied to `backup.copy_to`.', () =>
    Number(service.state.copy?.error !== undefined),
  );
  gauge(
    'copy_lag_seconds',
    'Time since the copy was last in sync with the backup destination, or since the service started.',
    () => (service.state.copy?.lagMs ?? 0) / 1_000,
  );
  gauge(
    'copy_newest_timestamp_seconds',
    'When the newest backup in the copy was made, as Unix time; absent while none is known.',
    () => unixSeconds(service.state.copy?.newest?.time),
  );
}

function countGaps(state: Pick<BackupState, 'ranges'> | undefined): number | undefined {
  return state?.ranges?.filter(({ endsAtGap }) => endsAtGap).length;
}

function restorableGaugeValue(health: HealthState | undefined): number | undefined {
  return health?.isRestorable === undefined ? undefined : Number(health.isRestorable);
}
