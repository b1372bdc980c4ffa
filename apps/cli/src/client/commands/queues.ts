/** Commands for the queues of the TypeScript client, which are ordinary keys. */
import type { DeadJob, Queue, QueueStats } from '@kvstore/client';
import { type Arguments, conflictingOptionsError, UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Row } from '../output.ts';
import { failAfter } from '../partial-failure.ts';
import type { Session } from '../session.ts';
import { listFolder } from './listings.ts';

const DEFAULT_PREFIX = 'queues/';
const PREFIX = {
  value: 'PREFIX',
  text: `where the keys of the queues are; default: ${DEFAULT_PREFIX}`,
};
const CONCURRENT_JOBS = 32;
const QUEUE_FOLDERS = /^(waiting|running|dead|workers|ids)\//;

const list: ClientCommand = {
  name: 'queue list',
  usage: '[QUEUE]',
  operations: [],
  summary: 'Lists the queues, with their jobs in each state and their workers',
  details:
    "OLDEST_DUE is how long the oldest waiting job has been due, by this machine's clock. A queue without jobs, workers or remembered ids has no keys, and is listed only by name.",
  options: { prefix: PREFIX },
  async run(session, given) {
    const { output } = session;
    const rows: Row[] = [];
    const names = given.words.length > 0 ? given.words : await queueNames(session, given);
    for (const name of names) {
      const queue = queueOf(session, given, name);
      const stats = await queue.stats();
      if (Object.values(stats).every((count) => count === 0)) await explainEmpty(session, queue);
      rows.push(statsRow(name, stats, output.isJson));
    }
    await output.printRows(rows);
    if (rows.length === 0 && !output.isJson && process.stdout.isTTY)
      notice(`no queue has keys below ${prefixOf(given)} in the namespace ${session.namespace}`);
  },
};

const dead: ClientCommand = {
  name: 'queue dead',
  usage: 'QUEUE',
  operations: [],
  summary: 'Lists the jobs that have used up their attempts, with their last errors',
  options: { prefix: PREFIX },
  async run(session, given) {
    await session.output.streamRows(queueOf(session, given).dead(), deadJobRow);
  },
};

const deadJobCommand = (
  action: 'retry' | 'discard',
  done: string,
  summary: string,
): ClientCommand => ({
  name: `queue ${action}`,
  usage: 'QUEUE [ID]…',
  operations: [],
  summary,
  details:
    'The exit code is 3 if an ID is not that of a dead job. The other jobs are still changed.',
  options: { prefix: PREFIX, all: { text: 'all jobs that are dead now' } },
  async run(session, given) {
    const queue = queueOf(session, given);
    const ids = await deadJobIds(session, queue, given);
    const missing: string[] = [];
    let count = 0;
    const change = async (id: string): Promise<void> => {
      if (await queue[action](id)) count++;
      else missing.push(id);
    };
    for (let at = 0; at < ids.length; at += CONCURRENT_JOBS) {
      const results = await Promise.allSettled(ids.slice(at, at + CONCURRENT_JOBS).map(change));
      const failure = results.find((result) => result.status === 'rejected');
      if (failure) failAfter(`${count} of ${ids.length} jobs were ${done}`, failure.reason);
    }
    await session.output.printDocument({ [done]: count });
    if (missing.length === 0 || given.has('all')) return;
    const names = missing.map((id) => JSON.stringify(id)).join(', ');
    const message = `no dead job has the id ${names}: kvstore queue dead lists them`;
    throw new CommandError(message, ExitCode.unmet, 'KEY_NOT_FOUND');
  },
});

export const queueCommands: readonly ClientCommand[] = [
  list,
  dead,
  deadJobCommand('retry', 'retried', 'Gives dead jobs all their attempts again'),
  deadJobCommand('discard', 'discarded', 'Deletes dead jobs, and frees their ids'),
];

function prefixOf(given: Arguments): string {
  return given.text('prefix') ?? DEFAULT_PREFIX;
}

function queueOf({ kv }: Session, given: Arguments, name = given.words[0] ?? ''): Queue {
  return kv.queue(name, { prefix: prefixOf(given) });
}

/** Zeros would hide a wrong `--prefix`. */
async function explainEmpty({ kv }: Session, { folder }: Queue): Promise<void> {
  for await (const name of listFolder(kv, { prefix: folder })) {
    if (!QUEUE_FOLDERS.test(name.slice(folder.length)))
      notice(`${name} is no part of a queue; if ${folder} holds queues, pass it as --prefix`);
    return;
  }
  notice(`${folder} has no keys: the queue is empty, or has another --prefix or namespace`);
}

async function queueNames({ kv }: Session, given: Arguments): Promise<string[]> {
  const prefix = prefixOf(given);
  return (await Array.fromAsync(listFolder(kv, { prefix })))
    .filter((name) => name.endsWith('/'))
    .map((folder) => folder.slice(prefix.length, -1))
    .filter((name) => name !== '');
}

async function deadJobIds({ kv }: Session, queue: Queue, given: Arguments): Promise<string[]> {
  const ids = [...new Set(given.words.slice(1))];
  if (!given.has('all')) {
    if (ids.length === 0) throw new UsageError('name the ids of dead jobs, or pass --all');
    return ids;
  }
  if (ids.length > 0) throw conflictingOptionsError('an ID', '--all');
  const folder = `${queue.folder}dead/`;
  return Array.fromAsync(kv.keys(folder), (key) => key.slice(folder.length));
}

function statsRow(queue: string, { oldestDueMs, ...counts }: QueueStats, isJson: boolean): Row {
  if (isJson) return { queue, ...counts, oldest_due_seconds: oldestDueMs / 1_000 };
  return { queue, ...counts, oldest_due: counts.waiting === 0 ? '' : ageText(oldestDueMs) };
}

function ageText(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  if (seconds < 120) return `${seconds}s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)}m`;
  return `${Math.floor(seconds / 3_600)}h`;
}

function deadJobRow({ id, attempts, failedAt, error, data }: DeadJob): Row {
  return { id, attempts, failed_at: failedAt?.toISOString(), error, data };
}
