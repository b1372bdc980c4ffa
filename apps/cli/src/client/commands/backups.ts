/**
 * Backup commands. The service works asynchronously, so they poll for the result.
 *
 * The service's status describes the primary destination. The status's field `copy` describes the
 * second destination, if there is one. A `trouble` is an error with its remedy. Each destination
 * has two places for one: its own `trouble`, and the one in its `health`, which holds the results
 * of verifying that destination.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvError } from '@kvstore/client';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Row } from '../output.ts';
import { failAfter } from '../partial-failure.ts';
import type { Session } from '../session.ts';
import { cancelRestore, formatProgress } from './restore.ts';

const POLL_MS = 100;
/** The maximum number of consecutive replies that report neither progress nor a result. */
const IDLE_POLLS_MAX = 10;
const UNKNOWN_FAILURE = {
  code: 'UNAVAILABLE',
  message: 'the job failed: see the log of the backup service for the cause',
  remedy: 'Retry the command',
};

async function fetchStatus({ kv }: Session) {
  const { backups: { backups: entries = [], ...state } = {} } = await kv.call('BackupList', {});
  return { entries, ...state };
}

type ServiceStatus = Awaited<ReturnType<typeof fetchStatus>>;
type BackupEntry = ServiceStatus['entries'][number];
type DestinationHealth = ReturnType<typeof healthOfDestinations>[number];
type Period = Readonly<Record<'destination' | 'from' | 'to' | 'backup', string>> & {
  readonly state: 'restorable' | 'gap';
};

const list: ClientCommand = {
  name: 'backup list',
  usage: '',
  operations: ['BackupList'],
  details: 'Without a running store, use `kvstore restore --list`.',
  options: {
    ranges: { text: 'lists the restorable time ranges and their gaps instead of the backups' },
  },
  async run(session, given) {
    const status = await fetchStatus(session);
    if (given.has('ranges')) return listRanges(session, status);
    const { entries, running, trouble, restore, copy } = status;
    await session.output.printRows(entries.map(rowOf));
    if (running) {
      const active = [restore, status.restore_preview].find(
        (each) => each && each.phase !== 'done' && each.phase !== 'failed',
      );
      const progress = running.job === 'restore' && active ? `: ${formatProgress(active)}` : '';
      process.stderr.write(`running: ${running.job}, since ${running.since}${progress}\n`);
    }
    if (copy) process.stderr.write(`copy: ${formatCopy(copy)}\n`);
    for (const each of healthOfDestinations(status))
      process.stderr.write(`${formatHealth(each)}\n`);
    for (const each of periodsOf(status)) process.stderr.write(`${formatPeriod(each)}\n`);
    for (const each of status.unfinished_restores ?? []) notice(each);
    if (trouble) notice(`${trouble.message}. ${trouble.remedy}`);
    if (copy?.trouble) notice(`copying fails: ${copy.trouble.message}. ${copy.trouble.remedy}`);
  },
};

const backupNow: ClientCommand = {
  name: 'backup now',
  usage: '',
  operations: ['Backup'],
  summary: 'Makes a backup of the cluster, and waits for it',
  async run(session) {
    let before = await fetchStatus(session);
    // Wait for a backup that is already running, because it may not include the latest writes.
    while (before.running?.job === 'backup') {
      await sleep(POLL_MS);
      before = await fetchStatus(session);
    }
    if (before.entries.length === 0 && before.trouble?.code === 'TARGET_UNREACHABLE') {
      // The new backup is recognized by its unknown id. If the existing backups cannot be listed,
      // an old one could be mistaken for it, so give up.
      throw commandErrorOf(before.trouble);
    }
    const knownIds = new Set(before.entries.map(({ id }) => id));
    await session.kv.call('Backup', {});
    const newBackup = await pollUntilDone(session, (entries) =>
      entries.find(({ id }) => !knownIds.has(id)),
    ).catch((error: unknown) => {
      if (!KvError.is(error)) throw error;
      return failAfter('the backup has started, but its progress cannot be read', error);
    });
    await session.output.printRows([rowOf(newBackup)]);
  },
};

const verify: ClientCommand = {
  name: 'backup verify',
  usage: '[ID]',
  operations: ['BackupVerify', 'BackupVerifyAll'],
  summary:
    'Proves that the latest state can be restored from each destination, or verifies one backup',
  async run(session, { words: [id] }) {
    if (id === undefined) return verifyAll(session);
    const { entries: before, health } = await fetchStatus(session);
    const previouslyVerifiedAt = before.find((each) => each.id === id)?.verified_at;
    await session.kv.call('BackupVerify', { id });
    const verified = await pollUntilDone(
      session,
      (entries) =>
        entries.find((each) => each.id === id && each.verified_at !== previouslyVerifiedAt),
      // A failed verification starts a repair, which may clear the error before the next poll.
      (after) => damageRepairedSince(health, after),
    );
    await session.output.printRows([rowOf(verified)]);
    if (verified.verified_files_only === true) {
      process.stderr.write(
        'Only the files were verified: they are intact. No key was compared, because the cluster no longer keeps this revision, the sample rate is 0, or `kvstore status` reports a lack of disk space.\n',
      );
    }
  },
};

export const backupCommands: readonly ClientCommand[] = [list, backupNow, verify, cancelRestore];

/**
 * Prints the restorable time ranges. Fails if the ranges of a destination are unknown, because
 * empty output would suggest that it has none.
 */
async function listRanges({ output }: Session, status: ServiceStatus): Promise<void> {
  await output.printRows(periodsOf(status));
  for (const each of healthOfDestinations(status)) if (each.trouble) notice(formatHealth(each));
  for (const each of [status, status.copy]) {
    if (each?.restorable && !each.restorable.ranges?.length)
      notice(`${each.target}: nothing can be restored`);
  }
  const withUnknownRanges = [status, status.copy].find((each) => each && !each.restorable);
  if (!withUnknownRanges) return;
  throw commandErrorOf(
    withUnknownRanges.trouble ?? {
      code: 'UNAVAILABLE',
      message: `the ranges of ${withUnknownRanges.target} are not known yet`,
      remedy: 'Retry in a minute',
    },
  );
}

/**
 * The restorable time ranges of each destination. Each range is followed by the gap that begins at
 * its end, if there is one.
 */
function periodsOf(status: ServiceStatus): Period[] {
  return [status, status.copy].flatMap((each) => {
    const { ranges = [], gaps = [] } = each?.restorable ?? {};
    const destination = each?.target ?? '';
    return ranges.flatMap(({ from = '', to = '', backup = '' }): Period[] => {
      const range: Period = { destination, state: 'restorable', from, to, backup };
      const gap = gaps.find((candidate) => candidate.from === to);
      if (gap === undefined) return [range];
      return [range, { destination, state: 'gap', from: to, to: gap.to ?? '', backup: '' }];
    });
  });
}

function formatPeriod({ destination, state, from, to, backup }: Period): string {
  if (state === 'gap') {
    return `${destination}: GAP: nothing between ${from} and ${to || 'the next backup'} can be restored`;
  }
  if (from === to) return `${destination}: can restore only the backup ${backup}`;
  return `${destination}: can restore from ${from} to ${to}`;
}

/**
 * Asks the service to verify all destinations, and prints the result. Fails unless each destination
 * has just been verified and is restorable.
 */
async function verifyAll(session: Session): Promise<void> {
  const before = healthOfDestinations(await fetchStatus(session));
  if (before.length === 0) {
    throw new CommandError(
      'the backup service does not verify its destinations. Set backup_verify to true',
      ExitCode.failed,
      'INVALID_SETTINGS',
    );
  }
  await session.kv.call('BackupVerifyAll', {});
  let status: ServiceStatus;
  do {
    await sleep(POLL_MS);
    status = await fetchStatus(session);
  } while (status.verifying_all);
  const destinations = healthOfDestinations(status);
  await session.output.printRows(
    destinations.map(({ target, state, restorable_to = '', backup = '' }) => ({
      destination: target,
      state,
      restorable_to,
      backup,
    })),
  );
  for (const each of periodsOf(status)) {
    if (each.state === 'gap') notice(`warning: ${formatPeriod(each)}`);
  }
  for (const [index, old] of before.entries()) {
    const current = destinations[index] ?? old;
    const wasJustRepaired = current.repaired_at !== old.repaired_at;
    const wasJustVerified = current.verified_at !== old.verified_at;
    if (wasJustRepaired) notice(`${current.target} was repaired: ${current.repaired}`);
    if (current.trouble) throw commandErrorOf(current.trouble);
    if (!wasJustVerified) throw commandErrorOf(status.trouble ?? UNKNOWN_FAILURE);
  }
  const trouble = status.trouble ?? status.copy?.trouble;
  if (trouble) notice(`warning: ${trouble.message}. ${trouble.remedy}`);
}

/**
 * A failed verification starts a repair, and the repair clears the verification's error. If both
 * happen between two polls, the repair is the only sign of the failure. So this function returns an
 * error that describes the damage if a repair ran between the two health readings.
 */
function damageRepairedSince(
  before: ServiceStatus['health'],
  after: ServiceStatus['health'],
): ServiceStatus['trouble'] {
  if (!after?.repaired || after.repaired_at === before?.repaired_at) return undefined;
  const remedy =
    'A new backup was made. Verify the damaged backup again to see whether it was repaired, too.';
  return { code: 'DAMAGED', message: after.repaired, remedy };
}

/**
 * Returns the verification results (`health`) of each destination. A destination that the service
 * does not verify is left out.
 */
function healthOfDestinations(status: ServiceStatus) {
  return [status, status.copy].flatMap((each) =>
    each?.health ? [{ target: each.target, ...each.health }] : [],
  );
}

function formatHealth({ target, restorable_to: time, backup, trouble }: DestinationHealth): string {
  const point = time ? `restorable up to ${time}, from ${backup}` : 'nothing is proven restorable';
  if (!trouble) return `${target}: ${point}`;
  return `${target}: FAILING: ${trouble.message}. At the last check: ${point}. ${trouble.remedy}`;
}

/**
 * Polls until `findResult` returns the backup that the job has made or verified. If the job ends
 * without a result or an error, `explainFailure` may derive an error from the destination's health.
 */
async function pollUntilDone(
  session: Session,
  findResult: (entries: readonly BackupEntry[]) => BackupEntry | undefined,
  explainFailure: (health: ServiceStatus['health']) => ServiceStatus['trouble'] = () => undefined,
): Promise<BackupEntry> {
  for (let idlePolls = 0; ;) {
    const { entries, running, trouble, health } = await fetchStatus(session);
    const done = findResult(entries);
    if (done !== undefined) return done;
    if (!running && trouble) throw commandErrorOf(trouble);
    // A job may fail and have its error cleared between two polls. Count the idle polls, so as not
    // to wait forever.
    idlePolls = running ? 0 : idlePolls + 1;
    if (idlePolls === IDLE_POLLS_MAX)
      throw commandErrorOf(explainFailure(health) ?? UNKNOWN_FAILURE);
    await sleep(POLL_MS);
  }
}

function formatCopy({
  target,
  newest,
  lag_ms: lagMs = 0,
}: NonNullable<ServiceStatus['copy']>): string {
  if (!newest) return `${target}, no backup is known there yet`;
  return `${target}, newest backup ${newest}, ${Math.round(lagMs / 1_000)} s behind`;
}

function commandErrorOf({
  code,
  message,
  remedy,
}: NonNullable<ServiceStatus['trouble']>): CommandError {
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
  damaged,
  half_restored,
}: BackupEntry): Row {
  return {
    id,
    time,
    revision,
    bytes,
    encrypted,
    verified: verified_at ?? '',
    files_only: verified_files_only === true,
    damaged: damaged === true,
    half_restored: half_restored === true,
  };
}
