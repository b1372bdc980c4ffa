/** Backup commands. The service works asynchronously, so they poll for the result. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Row } from '../output.ts';
import type { Session } from '../session.ts';
import { shownProgress } from './restore.ts';

const POLL_MS = 100;
/** Consecutive answers that report neither progress nor a result. */
const QUIET_MAX = 10;

async function backupsOf({ kv }: Session) {
  const { backups: { backups: entries = [], ...state } = {} } = await kv.call('BackupList', {});
  return { entries, ...state };
}

type Backups = Awaited<ReturnType<typeof backupsOf>>;
type Entry = Backups['entries'][number];

const list: ClientCommand = {
  name: 'backup list',
  usage: '',
  operations: ['BackupList'],
  async run(session) {
    const { entries, running, trouble, restore, copy } = await backupsOf(session);
    await session.output.rows(entries.map(rowOf));
    if (running) {
      const progress = running.job === 'restore' && restore ? `: ${shownProgress(restore)}` : '';
      process.stderr.write(`running: ${running.job}, since ${running.since}${progress}\n`);
    }
    if (copy) process.stderr.write(`copy: ${shownCopy(copy)}\n`);
    if (trouble) notice(`${trouble.message}. ${trouble.remedy}`);
    if (copy?.trouble) notice(`copying fails: ${copy.trouble.message}. ${copy.trouble.remedy}`);
  },
};

const now: ClientCommand = {
  name: 'backup now',
  usage: '',
  operations: ['Backup'],
  summary: 'Makes a backup of the cluster, and waits for it',
  async run(session) {
    let before = await backupsOf(session);
    // Why: one that is being made may lack what was written just now.
    while (before.running?.job === 'backup') {
      await sleep(POLL_MS);
      before = await backupsOf(session);
    }
    if (before.entries.length === 0 && before.trouble?.code === 'TARGET_UNREACHABLE') {
      // Why: without the list, an old backup would be taken for the new one.
      throw errorOf(before.trouble);
    }
    const known = new Set(before.entries.map(({ id }) => id));
    await session.kv.call('Backup', {});
    const made = await untilDone(session, (entries) => entries.find(({ id }) => !known.has(id)));
    await session.output.rows([rowOf(made)]);
  },
};

const verify: ClientCommand = {
  name: 'backup verify',
  usage: 'ID',
  operations: ['BackupVerify'],
  async run(session, { words: [id = ''] }) {
    const { entries: before } = await backupsOf(session);
    const last = before.find((each) => each.id === id)?.verified_at;
    await session.kv.call('BackupVerify', { id });
    const verified = await untilDone(session, (entries) =>
      entries.find((each) => each.id === id && each.verified_at !== last),
    );
    await session.output.rows([rowOf(verified)]);
    if (verified.verified_files_only === true) {
      process.stderr.write(
        'Only the files were verified: they are intact, and can be restored. No key was compared, because the cluster no longer keeps this revision, or the sample rate is 0.\n',
      );
    }
  },
};

export const backupCommands: readonly ClientCommand[] = [list, now, verify];

/** `find` returns the result once the work is done. */
async function untilDone(
  session: Session,
  find: (entries: readonly Entry[]) => Entry | undefined,
): Promise<Entry> {
  for (let quiet = 0; ;) {
    const { entries, running, trouble } = await backupsOf(session);
    const done = find(entries);
    if (done !== undefined) return done;
    if (!running && trouble) throw errorOf(trouble);
    // The error may have been cleared before it was seen.
    quiet = running ? 0 : quiet + 1;
    if (quiet === QUIET_MAX) {
      throw new CommandError(
        'it failed: the log of the backup service says why. Retry the command',
        ExitCode.failed,
        'UNAVAILABLE',
      );
    }
    await sleep(POLL_MS);
  }
}

function shownCopy({ target, newest, lag_ms: lagMs = 0 }: NonNullable<Backups['copy']>): string {
  if (!newest) return `${target}, no backup is known there yet`;
  return `${target}, newest backup ${newest}, ${Math.round(lagMs / 1_000)} s behind`;
}

function errorOf({ code, message, remedy }: NonNullable<Backups['trouble']>): CommandError {
  return new CommandError(`${message}. ${remedy}`, ExitCode.failed, code);
}

function rowOf({
  id,
  time,
  revision,
  bytes,
  encrypted,
  verified_at,
  verified_files_only,
}: Entry): Row {
  return {
    id,
    time,
    revision,
    bytes,
    encrypted,
    verified: verified_at ?? '',
    files_only: verified_files_only === true,
  };
}
