/**
 * A store with what the TypeScript client of a release keeps in keys: a queue with a job in each state, the ticks of `once`,
 * and a leader. The node is killed while a job, a tick and the leader are running, so their locks are abandoned.
 */
import type { Job, KvClient, Queue } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import type { ClientLibrary } from '../fixtures.ts';

export const QUEUE = 'mails';
export const SCHEDULE = 'report';
export const ELECTION = 'leaders/importer';
export const LEADER = { address: 'node-a:9000' };
/** The delayed jobs wait for at most this long. */
export const DELAY_MS = 3_600_000;

/** The test waits this long for the abandoned locks. */
const LOCK_TTL = '5s';
const WORK = { backoff: `${DELAY_MS}ms`, ttl: LOCK_TTL, onError: () => undefined } as const;

/** Returns when the node was killed. */
export async function recordJobStore(
  build: string,
  library: ClientLibrary,
  dataDir: string,
): Promise<{ readonly timeMs: number }> {
  const node = await Member.start({ dataDir, build });
  const kv = new library.KvClient(node.rest, { timeout: '10s' });
  const queue = kv.queue<string>(QUEUE);
  await addFinishedAttempts(kv, queue);
  await kv.once(SCHEDULE, 'done', () => undefined);

  const killed = Promise.withResolvers<void>();
  let running = 0;
  const runUntilKilled = (): Promise<void> => {
    running++;
    return killed.promise;
  };
  await queue.add('abandoned', { id: 'abandoned' });
  await queue.work(runUntilKilled, WORK);
  const ended = Promise.allSettled([
    kv.once(SCHEDULE, 'abandoned', runUntilKilled, { ttl: LOCK_TTL }),
    kv.elect(ELECTION).lead(runUntilKilled, { value: LEADER, ttl: LOCK_TTL }),
  ]);
  await eventually('the job, the tick and the leader run', () => running === 3);

  await queue.add('waiting');
  await queue.add('waiting with an id ✓', { id: 'welcome/ada', remember: 0 });
  await kv.transact((tx) => tx.enqueue(queue, 'from a transaction'));
  await queue.add('delayed', { delay: `${DELAY_MS}ms` });
  await node.kill();
  const timeMs = Date.now();
  killed.resolve();
  await kv.close();
  await ended;
  return { timeMs };
}

/** Leaves a remembered job, a dead one, and two that wait for their second attempt. */
async function addFinishedAttempts(kv: KvClient, queue: Queue<string>): Promise<void> {
  const attemptOnce = async (id: string, handler: (job: Job<string>) => unknown, attempts = 5) => {
    const started = Promise.withResolvers<void>();
    await queue.add(id, { id });
    const handle = (job: Job<string>) => {
      started.resolve();
      return handler(job);
    };
    const worker = await queue.work(handle, { ...WORK, attempts });
    await started.promise;
    await worker.stop();
  };
  const fail = (): never => {
    throw new Error('no such mailbox');
  };
  await attemptOnce('remembered', () => undefined);
  await attemptOnce('dead', fail, 1);
  await attemptOnce('failed', fail);
  await attemptOnce('failed under a full quota', async () => {
    await kv.call('QuotaSet', { namespace: 'default', bytes: 1 });
    fail();
  });
  await kv.call('QuotaDelete', { namespace: 'default' });
}
