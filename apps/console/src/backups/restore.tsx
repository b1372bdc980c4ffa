/** The form that starts a restore, and the restore's progress display. */
import type { ReplyOf, RequestOf } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { ActionOutcome, ConfirmDialog, Field, Form, Message, Select } from '../parts/controls.tsx';
import { plural, formatTime } from '../parts/format.ts';
import { useAction } from '../parts/hooks.ts';
import type { Session } from '../session.ts';

type Backups = NonNullable<ReplyOf<'BackupList'>['backups']>;
type Request = RequestOf<'Restore'>;

interface RestoreProps {
  readonly session: Session;
  readonly backups: Backups['backups'];
  readonly onStarted: () => void;
}

export function RestoreForm({ session: { kv }, backups = [], onStarted }: RestoreProps) {
  // The restore point: '' for the latest state, 'time' for an entered time, or a backup id.
  const [point, setPoint] = useState('');
  // The request that is waiting for the user's confirmation, if any.
  const [request, setRequest] = useState<Request>();
  // Counts the restores that were started. Each gives a new, empty form.
  const [started, setStarted] = useState(0);
  const clear = (): void => {
    setPoint('');
    setStarted(started + 1);
  };
  const action = useAction(onStarted);
  const askToConfirm = ({
    at,
    namespace,
    prefix,
    from,
    existing,
  }: Readonly<Record<string, string>>) =>
    setRequest({
      // The field `at` exists only if `point` is 'time'. Otherwise a non-empty `point` is a backup
      // id.
      ...(at ? { time: new Date(at).toISOString() } : point && { backup: point }),
      ...(namespace && { only_namespace: namespace }),
      ...(prefix && { prefix }),
      ...(from && { from }),
      replace: existing !== 'refuse',
      ...(existing === 'all' && { all: true }),
    });
  const start = async (confirmed: Request): Promise<void> =>
    void (await kv.call('Restore', confirmed, { timeout: '60s' }));
  return (
    <section aria-label="Restore">
      <h2>Restore</h2>
      <Form key={started} onSubmit={askToConfirm}>
        <Select
          label="Restore to"
          name="point"
          onChoice={setPoint}
          choices={[
            ['', 'the latest state'],
            ['time', 'a time'],
            ...backups.map(({ id = '' }) => [id, id] as const),
          ]}
        />
        {point === 'time' && (
          <Field label="Local time" name="at" type="datetime-local" step={1} required />
        )}
        <Field label="Namespace" name="namespace" placeholder="all" />
        <Field label="Prefix" name="prefix" placeholder="all keys" />
        <Field label="From cluster" name="from" placeholder="if there are several" />
        <Select
          label="If keys exist"
          name="existing"
          choices={[
            ['refuse', 'do not restore'],
            ['replace', 'replace them'],
            ['all', 'replace the whole store'],
          ]}
        />
        <button class="destructive">Restore</button>
      </Form>
      {request && (
        <ConfirmDialog
          text={questionOf(request)}
          answer="restore"
          onConfirm={() => action.run(() => start(request), clear)}
          onClose={() => setRequest(undefined)}
        />
      )}
      <ActionOutcome of={action} />
    </section>
  );
}

function describeKeys({ only_namespace: namespace, prefix }: Request): string {
  if (prefix) return `the keys of ${namespace ?? 'default'} that begin with ${prefix}`;
  return namespace ? `all keys of ${namespace}` : 'the whole store';
}

function questionOf(request: Request): string {
  const { backup, replace } = request;
  const keys = describeKeys(request);
  const point =
    formatTime(request.time) ?? (backup ? `backup ${backup}` : 'the latest archived state');
  return `Restore ${keys} to ${point}?${replace ? ' The existing keys will be deleted.' : ''}`;
}

export function RestoreProgress({ of }: { of: NonNullable<Backups['restore']> }) {
  // The current phase has completed `done` out of `total` units: bytes, log entries or keys.
  const { since, phase, done, of: total, keys = 0, source, warnings = [] } = of;
  return (
    <div role="status">
      <p>
        Restore started at {formatTime(since)}: {phase}.{' '}
        {phase === 'done' && `Restored ${plural(keys, 'key')} as of ${formatTime(source?.time)}.`}
        {phase !== 'done' && phase !== 'failed' && (
          <progress aria-label="Restore" {...(total && { max: total, value: done })} />
        )}
      </p>
      {warnings.map((warning) => (
        <p class="notice warning">
          <Message text={warning} />
        </p>
      ))}
    </div>
  );
}
