/** Restores from a backup. The backup service does the work, and the command polls for the result. */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvError, type ReplyOf } from '@kvstore/client';
import { checkReplacedPrefix } from '@kvstore/client/folders';
import { type Arguments, UsageError } from '@kvstore/config';
import { sizeText } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import { STORE_WIDE_NAMESPACE_HELP, type ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import { isLiteral, LITERAL_OPTION } from '../literal-option.ts';
import { failAfter } from '../partial-failure.ts';
import { Progress } from '../progress.ts';
import type { Session } from '../session.ts';

type State = NonNullable<ReplyOf<'Restore'>['restore']>;

const POLL_MS = 300;
/**
 * How long the command keeps polling an unresponsive backup service. A restarted service resumes
 * the restore.
 */
const SILENCE_MS_MAX = 60_000;

export const restore: ClientCommand = {
  name: 'backup restore',
  namespaceHelp: STORE_WIDE_NAMESPACE_HELP,
  usage: '',
  operations: ['Restore', 'RestorePreview'],
  summary: 'Restores this cluster, or a lost one, to a point in time',
  details:
    'Without a time or a revision, the command restores the latest state that was archived. Without --namespace and --prefix it restores everything, and the cluster must be empty unless --replace and --all are given. Only keys that differ are changed. The restore continues if this command is interrupted: kvstore backup list shows its progress, and kvstore backup cancel stops it.',
  options: {
    time: {
      value: 'TIME',
      text: 'as of this time, such as 2026-12-23T02:00:00Z',
      excludes: ['revision', 'backup'],
    },
    revision: { value: 'N', text: 'as of this revision', excludes: ['backup'] },
    backup: { value: 'ID', text: 'as of this backup' },
    prefix: { value: 'TEXT', text: 'only keys with this prefix' },
    ...LITERAL_OPTION,
    all: { text: 'all namespaces; needed to --replace everything', excludes: ['prefix'] },
    from: { value: 'CLUSTER', text: 'id or name of the old cluster, if there are several' },
    replace: {
      text: 'overwrites and deletes keys that differ, except locks and other keys of live leases',
    },
    'dry-run': {
      text: 'counts the keys to write and delete, and changes nothing',
      excludes: ['no-wait'],
    },
    plan: {
      value: 'ID',
      text: 'restores only if the changes are still those of the dry run that printed this id',
    },
    'no-wait': { text: 'returns once the restore has started', excludes: ['progress'] },
    progress: { text: 'reports progress, even without a terminal' },
  },
  async run(session, args) {
    const isDryRun = args.has('dry-run');
    const request = requestOf(args, session.chosenNamespace);
    if (!isLiteral(args, 'prefix', 'replace') && request.replace)
      await checkReplacedPrefix(session.kv, request.prefix ?? '');
    const { restore: initialState } = await session.kv
      .call(isDryRun ? 'RestorePreview' : 'Restore', request)
      .catch(rethrowRefusal);
    if (initialState === undefined)
      throw new CommandError(
        'the cluster does not report the state of the restore',
        ExitCode.failed,
        'INTERNAL',
      );
    const state = args.has('no-wait')
      ? initialState
      : await waitForRestore(
          session,
          initialState,
          isDryRun ? 'restore_preview' : 'restore',
          new Progress('', args.has('progress')),
        );
    for (const warning of state.warnings ?? []) warn(warning);
    if (session.output.isJson) return session.output.printJson(state);
    const linesOf = isDryRun ? previewLines : resultLines;
    const lines = state.phase === 'done' ? linesOf(state) : startedLines(state);
    await session.output.write(`${lines.join('\n')}\n`);
  },
};

export const cancelRestore: ClientCommand = {
  name: 'backup cancel',
  usage: '',
  operations: ['RestoreCancel'],
  summary: 'Stops the running restore',
  details:
    'Each key keeps its old or its restored value, and the same restore finishes the rest. Until then, new backups are marked as half restored.',
  options: {
    accept: { text: 'keeps the keys of unfinished restores as they are, and removes the mark' },
  },
  async run({ kv, output }, args) {
    const request = { accept: args.has('accept') };
    const { backups = {} } = await kv.call('RestoreCancel', request).catch(rethrowRefusal);
    const { restore: last, unfinished_restores: unfinished = [] } = backups;
    if (output.isJson) return output.printJson({ restore: last, unfinished_restores: unfinished });
    const isStopping = last !== undefined && last.phase !== 'done' && last.phase !== 'failed';
    const idle = request.accept
      ? 'The keys stay as they are, without a mark.'
      : 'No restore is running now.';
    const result = isStopping ? 'The restore is stopping.' : idle;
    await output.write(`${[result, ...unfinished].join('\n')}\n`);
  },
};

function warn(text: string): void {
  notice(`warning: ${text}`);
}

/** Builds the same error whether the service rejects the restore immediately or later. */
function restoreError(message: string, reason: string): CommandError {
  return new CommandError(`${message} (${reason})`, ExitCode.failed, reason);
}

function rethrowRefusal(error: unknown): never {
  const reason = error instanceof KvError ? error.reason : undefined;
  if (typeof reason !== 'string') throw error;
  throw restoreError((error as KvError).message, reason);
}

function requestOf(args: Arguments, chosenNamespace: string | undefined) {
  const [prefix, time, backup] = [args.text('prefix'), args.text('time'), args.text('backup')];
  const [plan, revision] = [args.text('plan'), args.number('revision', 1)];
  const isAll = args.has('all');
  if (isAll && args.has('namespace'))
    throw new UsageError('--all cannot be combined with --namespace');
  if (!isAll && prefix === undefined && !args.has('namespace')) {
    // The variable may be meant, or left over in the shell of someone who restores a lost cluster.
    if (chosenNamespace !== undefined) {
      throw new UsageError(
        `KVSTORE_NAMESPACE is set: add --namespace ${chosenNamespace} to restore only that namespace, or --all for all of them`,
      );
    }
    if (args.has('replace')) {
      throw new UsageError(
        '--replace alone would replace the keys of every namespace: add --namespace or --prefix, or --all to replace everything',
      );
    }
  }
  return {
    ...(time !== undefined && { time }),
    ...(revision !== undefined && { revision }),
    ...(backup !== undefined && { backup }),
    ...(!isAll && chosenNamespace !== undefined && { only_namespace: chosenNamespace }),
    ...(prefix !== undefined && { prefix }),
    from: args.text('from') ?? '',
    replace: args.has('replace'),
    ...(isAll && { all: true }),
    ...(plan !== undefined && { expected_plan: plan }),
  };
}

/** Polls until the restore has ended. Throws if it failed. */
async function waitForRestore(
  { kv }: Session,
  initialState: State,
  field: 'restore' | 'restore_preview',
  progress: Progress,
): Promise<State> {
  // A restore may replace the users, and so invalidate this command's credentials. Polls therefore
  // carry a ticket, which the service issued to give access to this restore's progress.
  const pollRequest = { restore_ticket: initialState.ticket ?? '' };
  let state = initialState;
  let lastReplyMs = performance.now();
  let phase = { name: '', sinceMs: 0 };
  while (state.phase !== 'done' && state.phase !== 'failed') {
    if (phase.name !== state.phase) phase = { name: state.phase ?? '', sinceMs: performance.now() };
    const timeLeftText = timeLeft(state, performance.now() - phase.sinceMs);
    const polledState = state;
    progress.report(() => `${formatProgress(polledState)}${timeLeftText}`);
    await sleep(POLL_MS);
    try {
      state = (await kv.call('BackupList', pollRequest)).backups?.[field] ?? {};
      lastReplyMs = performance.now();
    } catch (error) {
      const isTransient = error instanceof KvError && error.retryable;
      if (!isTransient || performance.now() - lastReplyMs > SILENCE_MS_MAX) {
        failAfter('the restore has started, but its progress cannot be read', error);
      }
    }
    checkSameRestore(state, initialState);
  }
  progress.end();
  if (state.phase === 'done') return state;
  const { trouble } = await withFailedKeyNamed(kv, state);
  const { message = '', remedy = '', code = '' } = trouble ?? {};
  throw restoreError(`${message}. ${remedy}`.trim(), code);
}

/**
 * A restore is identified by its start time, `since`. A poll that finds no restore gives an empty
 * state, which fails this check too.
 */
function checkSameRestore(state: State, initialState: State): void {
  if (state.since === initialState.since) return;
  throw new CommandError(
    'the backup service does not know this restore any more, or has started another restore',
    ExitCode.failed,
    'UNAVAILABLE',
  );
}

/**
 * A poll by ticket does not reveal the key at which a restore failed. This function asks again with
 * the user's own credentials, and returns a state whose error (`trouble`) names that key. Returns
 * `state` unchanged if the request fails.
 */
async function withFailedKeyNamed(kv: Session['kv'], state: State): Promise<State> {
  try {
    const polledState = (await kv.call('BackupList', {})).backups?.restore;
    return polledState !== undefined && polledState.since === state.since ? polledState : state;
  } catch (error) {
    if (error instanceof KvError) return state;
    throw error;
  }
}

const UNITS: Readonly<Record<string, string>> = {
  reading: 'bytes of the backup',
  replaying: 'entries of the log',
};

/**
 * Formats progress, such as `copying, 1,200 of 5,000 keys`. The field `of` is the total for the
 * current phase.
 */
export function formatProgress({ phase = '', done = 0, of }: State): string {
  if (of === undefined) return phase;
  const [doneText, totalText] = [done, of].map((number) => number.toLocaleString('en'));
  return `${phase}, ${doneText} of ${totalText} ${UNITS[phase] ?? 'keys'}`;
}

function timeLeft({ done = 0, of = 0 }: State, elapsedMs: number): string {
  if (done === 0 || done >= of) return '';
  const seconds = Math.ceil((elapsedMs * (of - done)) / done / 1_000);
  return seconds < 100 ? `, ${seconds} s left` : `, ${Math.ceil(seconds / 60)} min left`;
}

function startedLines({ since }: State): readonly string[] {
  return [`The restore started at ${since}: kvstore backup list shows its progress.`];
}

function previewLines(state: State): readonly string[] {
  const { source: { revision = 0, time = '' } = {}, needed_bytes: bytes = 0 } = state;
  const { written_keys: written = 0, deleted_keys: deleted = 0 } = state;
  return [
    `Compared ${formatKeyCount(state.keys ?? 0)} as of ${time}, revision ${revision}.`,
    ...sourceLines(state),
    `The restore would write ${formatKeyCount(written)}, and delete ${formatKeyCount(deleted)}. Nothing was changed.`,
    ...(bytes > 0 ? [`It needs about ${sizeText(bytes)} of disk space on each member.`] : []),
    ...(state.plan
      ? [`To make exactly these changes, replace --dry-run with --plan ${state.plan}.`]
      : []),
  ];
}

function resultLines(state: State): readonly string[] {
  const { source: { revision = 0, time = '' } = {}, keys = 0 } = state;
  const { written_keys: written = 0, deleted_keys: deleted = 0 } = state;
  return [
    `Restored ${formatKeyCount(keys)} as of ${time}, revision ${revision}.`,
    ...sourceLines(state),
    `Wrote ${formatKeyCount(written)} that differed, and deleted ${formatKeyCount(deleted)}.`,
    ...settingsLines(state),
    `The cluster is at revision ${state.new_revision}.`,
  ];
}

function sourceLines(state: State): readonly string[] {
  const { source = {}, expired_keys: expired = 0, leased_keys: leased = 0 } = state;
  const kept = state.kept_keys ?? 0;
  const { cluster = '', cluster_id: id = '', backup = '' } = source;
  return [
    `They come from the cluster ${cluster} (${id}), and its backup ${backup}.`,
    ...(expired > 0 ? [`Left out ${formatKeyCount(expired)}: their time to live had passed.`] : []),
    ...(leased > 0
      ? [`Left out ${formatKeyCount(leased)}: they expire with leases of the old cluster.`]
      : []),
    ...(kept > 0 ? [`Kept ${formatKeyCount(kept)} of live leases, such as locks.`] : []),
  ];
}

const SETTING_LABELS = {
  users: 'Users',
  roles: 'Roles',
  limits: 'Limits',
  quotas: 'Quotas',
  indexes: 'Indexes',
  schemas: 'Schemas',
  retention: 'Retention of history',
} as const;
const OUTCOMES: Readonly<Record<string, string>> = {
  restored: 'restored from the backup',
  merged: "restored from the backup, in addition to the cluster's own",
  kept: 'the cluster keeps its own',
  skipped: 'in the backup, but not restored',
  none: 'not set in the backup or the cluster',
};

/** Returns one line for each group of settings with the same outcome. */
function settingsLines({ settings }: State): readonly string[] {
  if (settings === undefined) return [];
  const names = (Object.keys(SETTING_LABELS) as (keyof typeof SETTING_LABELS)[]).filter(
    (name) => settings[name],
  );
  return [...Map.groupBy(names, (name) => settings[name] ?? '')].map(([outcome, group]) => {
    const labels = group.map((name, i) =>
      i === 0 ? SETTING_LABELS[name] : SETTING_LABELS[name].toLowerCase(),
    );
    return `${labels.join(', ')}: ${OUTCOMES[outcome] ?? outcome}.`;
  });
}

function formatKeyCount(number: number): string {
  return `${number.toLocaleString('en')} ${number === 1 ? 'key' : 'keys'}`;
}
