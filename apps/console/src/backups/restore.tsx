/** The form that starts a restore, and the restore's progress display. */
import { KvError, type ReplyOf, type RequestOf } from '@kvstore/client';
import { checkReplacedPrefix } from '@kvstore/client/folders';
import { useState } from 'preact/hooks';
import { ActionOutcome, ConfirmDialog, Field, Form, Notice, Select } from '../parts/controls.tsx';
import { formatCount, formatTime, plural } from '../parts/format.ts';
import { useAction } from '../parts/hooks.ts';
import type { Session } from '../session.ts';

type Backups = NonNullable<ReplyOf<'BackupList'>['backups']>;
type State = NonNullable<Backups['restore']>;
type Request = RequestOf<'Restore'>;

interface RestoreProps {
  readonly session: Session;
  readonly backups: Backups['backups'];
  readonly onStarted: () => void;
}

interface Question {
  readonly request: Request;
  /** The result of the request's dry run. */
  readonly preview: State;
  /** Whether the user has confirmed other changes before, which were not made. */
  readonly isRepeated?: boolean;
}

const POLL_MS = 300;

/**
 * Makes a dry run first, so that the question can say what will change. The restore makes exactly
 * those changes. If they are no longer the right ones, the question is asked again.
 */
export function RestoreForm({ session: { kv }, backups = [], onStarted }: RestoreProps) {
  // The restore point: 'time' for an entered time, 'latest', or a backup id.
  const [point, setPoint] = useState('time');
  const [hasPrefix, setHasPrefix] = useState(false);
  const [question, setQuestion] = useState<Question>();
  // Counts the restores that were started. Each gives a new, empty form.
  const [started, setStarted] = useState(0);
  const clear = (): void => {
    setPoint('time');
    setHasPrefix(false);
    setStarted(started + 1);
  };
  const action = useAction(onStarted);
  const ask = ({ at, namespace, prefix, from }: Readonly<Record<string, string>>): void =>
    action.run(async () => {
      const request = {
        ...(at ? { time: new Date(at).toISOString() } : point !== 'latest' && { backup: point }),
        ...(namespace && { only_namespace: namespace }),
        ...(prefix && { prefix }),
        ...(from && { from }),
        replace: true,
        ...(!namespace && !prefix && { all: true }),
      };
      await checkReplacedPrefix(kv.namespace(namespace || 'default'), prefix ?? '');
      const preview = await dryRun(kv, request);
      // A restore of everything also brings back settings.
      if (request.all || preview.written_keys || preview.deleted_keys)
        return setQuestion({ request, preview });
      return `Nothing to restore: ${describeKeys(request)} are as they were at ${formatTime(preview.source?.time)}.`;
    });
  const start = async ({ request, preview }: Question): Promise<void> => {
    if (await restoreAsPlanned(kv, { ...request, expected_plan: preview.plan ?? '' })) clear();
    else setQuestion({ request, preview: await dryRun(kv, request), isRepeated: true });
  };
  return (
    <section aria-label="Restore">
      <h2>Restore</h2>
      <Form key={started} onSubmit={ask}>
        <Select
          label="Restore to"
          name="point"
          onChoice={setPoint}
          choices={[
            ['time', 'a time'],
            ['latest', 'the latest archived state'],
            ...backups.map(({ id = '' }) => [id, id] as const),
          ]}
        />
        {point === 'time' && (
          <Field label="Local time" name="at" type="datetime-local" step={1} required />
        )}
        <Field label="Namespace" name="namespace" placeholder={hasPrefix ? 'default' : 'all'} />
        <Field
          label="Prefix"
          name="prefix"
          placeholder="all keys"
          onText={(text) => setHasPrefix(text !== '')}
        />
        <Field label="From cluster" name="from" placeholder="if there are several" />
        <button class="destructive">Restore</button>
      </Form>
      {question && (
        <ConfirmDialog
          text={textOf(question)}
          answer="restore"
          onConfirm={() => action.run(() => start(question))}
          onClose={() => setQuestion(undefined)}
        />
      )}
      <ActionOutcome of={action} />
    </section>
  );
}

/** Rejects if the restore would be refused. */
async function dryRun(kv: Session['kv'], request: Request): Promise<State> {
  let { restore: state = {} } = await kv.call('RestorePreview', request, { timeout: '60s' });
  const { since } = state;
  while (isRunning(state)) {
    await pause();
    state = (await kv.call('BackupList', {})).backups?.restore_preview ?? {};
    if (state.since !== since) throw new Error('The comparison was interrupted. Try again.');
  }
  if (state.trouble) throw new Error(`${state.trouble.message}. ${state.trouble.remedy ?? ''}`);
  return state;
}

/** Resolves once the restore begins to change keys, or to false if it would make other changes. */
async function restoreAsPlanned(kv: Session['kv'], request: Request): Promise<boolean> {
  try {
    let { restore: state = {} } = await kv.call('Restore', request, { timeout: '60s' });
    const { since } = state;
    while (isRunning(state) && state.phase !== 'copying' && state.since === since) {
      await pause();
      state = (await kv.call('BackupList', {})).backups?.restore ?? {};
    }
    return state.trouble?.code !== 'PLAN_CHANGED';
  } catch (error) {
    if (KvError.is(error) && error.details['reason'] === 'PLAN_CHANGED') return false;
    throw error;
  }
}

const pause = () => new Promise((resolve) => setTimeout(resolve, POLL_MS));

export function isRunning({ phase }: State): boolean {
  return phase !== 'done' && phase !== 'failed';
}

function describeKeys({ only_namespace: namespace, prefix }: Request): string {
  if (prefix) return `the keys of ${namespace ?? 'default'} that begin with ${prefix}`;
  return namespace ? `all keys of ${namespace}` : 'the whole store';
}

function textOf({ request, preview, isRepeated }: Question): string {
  const { source, written_keys: written = 0, deleted_keys: deleted = 0 } = preview;
  const point = request.backup ? `backup ${request.backup}` : formatTime(source?.time);
  const cause = isRepeated ? 'Nothing was changed: somebody has written there meanwhile. ' : '';
  return `${cause}Restore ${describeKeys(request)} to ${point}? This writes ${plural(written, 'key')} and deletes ${plural(deleted, 'key')}.`;
}

interface ProgressProps {
  readonly title: 'Restore' | 'Comparison';
  readonly of: State;
  /** Undefined if the user may not cancel. */
  readonly onCancel: (() => void) | undefined;
}

export function RestoreProgress({ title, of, onCancel }: ProgressProps) {
  // The current phase has completed `done` out of `total` units: bytes, log entries or keys.
  const { since, phase, done, of: total, keys = 0, source, warnings = [] } = of;
  const { written_keys: written = 0, deleted_keys: deleted = 0 } = of;
  return (
    <div role="status">
      <p>
        {title} started at {formatTime(since)}: {phase}.{' '}
        {phase === 'done' &&
          `Restored ${plural(keys, 'key')} as of ${formatTime(source?.time)}: wrote ${formatCount(written)}, and deleted ${formatCount(deleted)}.`}
        {isRunning(of) && (
          <progress aria-label={title} {...(total && { max: total, value: done })} />
        )}{' '}
        {isRunning(of) && onCancel && <button onClick={onCancel}>Stop</button>}
      </p>
      {warnings.map((warning) => (
        <Notice level="warning" text={warning} />
      ))}
    </div>
  );
}
