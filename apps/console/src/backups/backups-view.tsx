/** Lists the backups, and shows the state of the backup service. */
import { KvError, type ReplyOf } from '@kvstore/client';
import { ActionOutcome, ConfirmButton, ErrorNotice, Notice, Table } from '../parts/controls.tsx';
import { formatBytes, formatCount, formatRounded, formatTime } from '../parts/format.ts';
import { useAction, useLoaded } from '../parts/hooks.ts';
import { hasPermission } from '../permissions.ts';
import type { ViewProps } from '../session.ts';
import { isRunning, RestoreForm, RestoreProgress } from './restore.tsx';

type Backups = NonNullable<ReplyOf<'BackupList'>['backups']>;
type Health = NonNullable<Backups['health']>;

const POLL_MS = 2_000;

export function BackupsView({ session }: ViewProps) {
  const { kv, access } = session;
  // Polls the list of backups. Polling stops if there is no backup service (`isNotSetUp`), because
  // each request would add an error to the gateway's log and metrics.
  const list = useLoaded(
    () => kv.call('BackupList', {}, { retry: false }),
    [kv],
    POLL_MS,
    isNotSetUp,
  );
  const action = useAction(list.reload);
  if (list.value?.backups === undefined) {
    return isNotSetUp(list.error) ? (
      <SetupHint onCheck={list.reload} />
    ) : (
      <ErrorNotice of={list.error} />
    );
  }
  const {
    target,
    backups,
    running,
    next_at: next,
    archive_lag_ms: lagMs,
    trouble,
    restore,
    copy,
    health,
    restorable,
    restore_preview: preview,
    unfinished_restores: unfinished = [],
  } = list.value.backups;
  const mayChange = hasPermission(access, 'backup:write');
  const cancel = mayChange ? () => action.run(() => kv.call('RestoreCancel', {})) : undefined;
  return (
    <>
      <ErrorNotice of={list.error} />
      {[trouble, restore?.trouble].map(
        (each) =>
          each && (
            <p class="notice critical">
              {each.message} {each.remedy} <code>{each.code}</code>
            </p>
          ),
      )}
      {unfinished.map((text) => (
        <Notice level="warning" text={text} />
      ))}
      {mayChange && unfinished.length > 0 && (
        <ConfirmButton
          label="Accept"
          question="Keep the half-restored keys as they are?"
          onConfirm={() =>
            action.run(() => kv.call('RestoreCancel', { accept: true }), {
              done: 'The keys stay as they are.',
            })
          }
        />
      )}
      <p>
        Backups are stored in <code>{target}</code>.{' '}
        {next && `The next one is due at ${formatTime(next)}.`}{' '}
        {typeof lagMs === 'number' &&
          `The archived log is ${formatRounded(lagMs / 1_000)} s behind.`}
      </p>
      {health && <HealthSummary name="This destination" of={health} />}
      <RestorableRanges of={restorable} />
      {copy && (
        <p class={copy.trouble && 'notice critical'}>
          Backups are copied to <code>{copy.target}</code>.{' '}
          {copy.newest
            ? `The copy has ${copy.newest}, and is ${formatRounded((copy.lag_ms ?? 0) / 1_000)} s behind.`
            : 'No backup has been found there yet.'}{' '}
          {copy.trouble && `Copying is failing: ${copy.trouble.message}. ${copy.trouble.remedy}`}
        </p>
      )}
      {copy?.health && <HealthSummary name="The copy" of={copy.health} />}
      <RestorableRanges of={copy?.restorable} />
      {mayChange && (
        <button class="primary" onClick={() => action.run(() => kv.call('Backup', {}))}>
          Back up now
        </button>
      )}
      <p role="status">
        {running && `Running since ${formatTime(running.since)}: ${running.job}.`}
      </p>
      <ActionOutcome of={action} />
      <Table
        title="Stored backups"
        rows={backups}
        idOf={({ id }) => id}
        empty="None yet."
        columns={[
          ['Backup', ({ id }) => <code>{id}</code>],
          [
            'Made',
            (backup) =>
              `${formatTime(backup.time)}${backup.half_restored ? ' (half restored)' : ''}`,
          ],
          ['#Revision', ({ revision }) => formatCount(revision)],
          ['#Size', (backup) => formatBytes(backup.bytes)],
          ['Encrypted', ({ encrypted }) => (encrypted ? 'yes' : 'no')],
          ['Verified', verificationText],
          mayChange && [
            'Actions',
            ({ id = '' }) => (
              <button
                aria-label={`Verify ${id}`}
                onClick={() => action.run(() => kv.call('BackupVerify', { id }))}
              >
                Verify
              </button>
            ),
          ],
        ]}
      />
      {mayChange && <RestoreForm session={session} backups={backups} onStarted={list.reload} />}
      {preview && isRunning(preview) && (
        <RestoreProgress title="Comparison" of={preview} onCancel={cancel} />
      )}
      {restore && <RestoreProgress title="Restore" of={restore} onCancel={cancel} />}
    </>
  );
}

function verificationText(backup: NonNullable<Backups['backups']>[number]) {
  if (backup.damaged) return 'damaged';
  const note = backup.verified_files_only ? ' (files only)' : '';
  return backup.verified_at && `${formatTime(backup.verified_at)}${note}`;
}

function HealthSummary({ name, of }: { name: string; of: Health }) {
  const { restorable_to: point, trouble } = of;
  return (
    <p class={trouble && 'notice critical'}>
      {trouble && `${name} is failing: ${trouble.message}. ${trouble.remedy} `}
      {point
        ? `${name} was proven restorable up to ${formatTime(point)}.`
        : `${name} has no verified restore point.`}
    </p>
  );
}

function RestorableRanges({ of }: { of: Backups['restorable'] }) {
  return (
    <>
      {of?.ranges?.map(({ from, to }) => (
        <p>
          Can restore from {formatTime(from)} to {formatTime(to)}.
        </p>
      ))}
      {of?.gaps?.map(({ from, to }) => (
        <p class="notice critical">
          Gap: nothing between {formatTime(from)} and {to ? formatTime(to) : 'the next backup'} can
          be restored.
        </p>
      ))}
    </>
  );
}

function isNotSetUp(error: unknown): boolean {
  return KvError.is(error, 'UNAVAILABLE') && error.reason === 'no-backup-service';
}

function SetupHint({ onCheck }: { onCheck: () => void }) {
  return (
    <section class="notice hint">
      <h2>No backup service is running</h2>
      <p>To set up backups, start the store with an existing folder, ideally on another machine:</p>
      <pre>KVSTORE_BACKUP_FOLDER=/mnt/backups kvstore start</pre>
      <p>Or with an S3 bucket:</p>
      <pre>KVSTORE_BACKUP_BUCKET=backups KVSTORE_BACKUP_REGION=eu-central-1 kvstore start</pre>
      <p>
        The first backup runs immediately, then one runs daily. If a destination is already set,
        check the log of the backup service.
      </p>
      <button onClick={onCheck}>Check again</button>
    </section>
  );
}
