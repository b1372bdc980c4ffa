/** Queues, ticks and elections are keys that clients write. This client continues those of a released one, and shares them with it. */
import { type Job, type JobCounts, KvClient, type Queue } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { clockAt, releasedClient, releasesWith, unpackNamedStore } from './fixtures.ts';
import { DELAY_MS, ELECTION, LEADER, QUEUE, SCHEDULE } from './records/job-store.ts';

const directory = directoryForEachTest();
const NONE: JobCounts = { waiting: 0, delayed: 0, running: 0, dead: 0 };
const CLIENT = { timeout: '60s' } as const;
const WORK = { ttl: '1h', backoff: '1ms', onError: () => undefined } as const;

afterEach(() => jest.restoreAllMocks());

async function untilCounts<Data>(queue: Queue<Data>, counts?: Partial<JobCounts>): Promise<void> {
  const expected = JSON.stringify({ ...NONE, ...counts });
  await eventually(expected, async () => JSON.stringify(await queue.counts()) === expected);
}

/** Sets the clock of this process, by which a worker decides which jobs are due. */
function setClock(timeMs: number): void {
  const startMs = performance.now();
  jest
    .spyOn(Date, 'now')
    .mockImplementation(() => timeMs + Math.round(performance.now() - startMs));
}

test.each(releasesWith('job'))(
  '%s: its client has stored jobs, ticks and a leader, which this client continues',
  async (release) => {
    const { timeMs } = unpackNamedStore(release, 'job', directory.path);
    const node = await Member.start({ dataDir: directory.path, env: clockAt(timeMs) });
    setClock(timeMs);
    await using kv = new KvClient(node.rest, CLIENT);
    const queue = kv.queue<string>(QUEUE);
    expect(await queue.counts()).toEqual({ waiting: 3, delayed: 3, running: 1, dead: 1 });
    expect(await Array.fromAsync(queue.dead())).toMatchObject([
      { id: 'dead', data: 'dead', attempts: 1, error: 'no such mailbox' },
    ]);
    const newestJob = (await Array.fromAsync(kv.list(`${queue.folder}waiting/`))).at(-1);
    for (const id of ['remembered', 'dead', 'failed', 'abandoned', 'welcome/ada']) {
      expect(await queue.add('a duplicate', { id })).toEqual({ id, isNew: false });
    }

    const ids = ['remembered', 'dead', 'failed', 'failed under a full quota', 'welcome/ada'];
    expect(await Promise.all(ids.map((id) => queue.get(id)))).toMatchObject([
      { state: 'done' },
      { state: 'dead', data: 'dead' },
      { state: 'delayed', data: 'failed', attempts: 1 },
      { state: 'delayed', data: 'failed under a full quota' },
      { state: 'waiting', data: 'waiting with an id ✓' },
    ]);

    /** Returns the data and the attempt of each job that a new worker runs, sorted by the data. */
    const workUntil = async (counts: Partial<JobCounts>): Promise<[string, number][]> => {
      const started: [string, number][] = [];
      const worker = await queue.work(({ data, attempt }) => started.push([data, attempt]), WORK);
      await untilCounts(queue, counts);
      await worker.stop();
      return started.toSorted(([a], [b]) => a.localeCompare(b));
    };
    expect(await workUntil({ delayed: 3, dead: 1 })).toEqual([
      ['abandoned', 2],
      ['from a transaction', 1],
      ['waiting', 1],
      ['waiting with an id ✓', 1],
    ]);

    setClock(timeMs + DELAY_MS);
    expect(await queue.retry('dead')).toBe(true);
    expect(await workUntil({})).toEqual([
      ['dead', 1],
      ['delayed', 1],
      ['failed', 2],
      ['failed under a full quota', 2],
    ]);
    // The job `welcome/ada` was not to be remembered.
    expect(await Array.fromAsync(kv.keys(queue.folder))).toEqual(
      ['abandoned', 'dead', 'failed', 'failed under a full quota', 'remembered'].map(
        (id) => `${queue.folder}ids/${id}`,
      ),
    );

    expect(await kv.once(SCHEDULE, 'done', () => undefined)).toBe(false);
    expect(await kv.once(SCHEDULE, 'abandoned', () => undefined)).toBe(true);
    let fencingToken = 0;
    await kv.elect(ELECTION).lead(({ revision }) => (fencingToken = revision));
    const leader = await kv.get(ELECTION, { revision: newestJob!.revision });
    expect(JSON.parse(leader!.text())).toEqual(LEADER);
    expect(fencingToken).toBeGreaterThan(leader!.createRevision);
  },
);

describe('the client of the newest release', () => {
  test('shares a queue with this client: both work, and each attempt runs once', async () => {
    const { rest } = await Member.start({ dataDir: directory.path });
    await using present = new KvClient(rest, CLIENT);
    await using released = new (releasedClient().KvClient)(rest, CLIENT);
    const queues = [released, present].map((kv) => kv.queue<number>(QUEUE));
    const numbers = Array.from({ length: 200 }, (_, n) => n);

    const workersWithJobs = new Set<number>();
    const bothHaveJobs = Promise.withResolvers<void>();
    const attempts: string[] = [];
    for (const [worker, queue] of queues.entries()) {
      const handle = async ({ data, attempt, complete }: Job<number>): Promise<void> => {
        attempts.push(`${data}/${attempt}`);
        if (workersWithJobs.add(worker).size === queues.length) bothHaveJobs.resolve();
        await bothHaveJobs.promise;
        if (attempt === 1) throw new Error('the first attempt fails');
        await complete((tx) => tx.put(`done/${data}`, attempt));
      };
      await queue.work(handle, { ...WORK, concurrency: 8 });
    }
    // Each client adds every job, and the second one finds its id.
    const added = await Promise.all(
      numbers.flatMap((n) => queues.map((queue) => queue.add(n, { id: `job/${n}` }))),
    );
    expect(added.filter(({ isNew }) => isNew)).toHaveLength(numbers.length);
    for (const queue of queues) await untilCounts(queue);
    expect(attempts.toSorted()).toEqual(numbers.flatMap((n) => [`${n}/1`, `${n}/2`]).toSorted());
    expect(await present.count('done/')).toBe(numbers.length);
  });

  test('moves jobs without their hints, and this client still finds and removes them', async () => {
    const { rest } = await Member.start({ dataDir: directory.path });
    await using present = new KvClient(rest, CLIENT);
    await using released = new (releasedClient().KvClient)(rest, CLIENT);
    const [queue, ofReleased] = [present.queue<string>(QUEUE), released.queue<string>(QUEUE)];
    const finish = Promise.withResolvers<void>();
    const started: string[] = [];
    const handle = async ({ id, data }: Job<string>): Promise<void> => {
      started.push(id);
      if (data === 'fails') throw new Error('no such mailbox');
      await finish.promise;
    };
    await queue.add('fails', { id: 'failed' });
    await queue.add('runs', { id: 'running' });
    await queue.add('waits', { id: 'moved', delay: '1h' });
    await ofReleased.work(handle, { ...WORK, backoff: '1h' });
    await untilCounts(queue, { delayed: 2, running: 1 });
    await ofReleased.add('waits', { id: 'removed' });

    expect(await queue.get('failed')).toMatchObject({ state: 'delayed', error: 'no such mailbox' });
    for (const id of ['failed', 'running', 'removed'])
      expect(await queue.add('a duplicate', { id })).toEqual({ id, isNew: false });
    const removals = ['failed', 'running', 'removed'].map((id) => queue.remove(id));
    expect(await Promise.all(removals)).toEqual([true, false, true]);
    await present.transact(async (tx) => {
      await tx.removeJob(queue, 'moved');
      await tx.enqueue(queue, 'runs', { id: 'moved', delay: '10ms' });
    });
    finish.resolve();
    await untilCounts(queue);
    expect(started).toEqual(['failed', 'running', 'moved']);
    expect(await queue.get('running')).toEqual({ state: 'done', id: 'running' });
  });

  test.each(['released', 'present'] as const)(
    'and this client take over from each other, if the %s one begins',
    async (beginner) => {
      const { rest } = await Member.start({ dataDir: directory.path });
      await using present = new KvClient(rest, CLIENT);
      await using released = new (releasedClient().KvClient)(rest, CLIENT);
      const [first, second] = beginner === 'released' ? [released, present] : [present, released];
      const [ofFirst, ofSecond] = [first.queue<string>(QUEUE), second.queue<string>(QUEUE)];

      await ofSecond.add('mail', { id: 'mail' });
      const takenOver = Promise.withResolvers<void>();
      const stalled = await ofFirst.work(() => takenOver.promise, WORK);
      await untilCounts(ofSecond, { running: 1 });
      const stopped = stalled.stop();
      const lock = await Array.fromAsync(second.keys(`${ofSecond.folder}workers/`));
      const fail = (): never => {
        throw new Error('no such mailbox');
      };
      await ofSecond.work(fail, { ...WORK, attempts: 2 });
      await second.delete(lock[0]!);
      await untilCounts(ofFirst, { dead: 1 });
      takenOver.resolve();
      await stopped;
      expect(await Array.fromAsync(ofFirst.dead())).toMatchObject([
        { id: 'mail', data: 'mail', attempts: 2, error: 'no such mailbox' },
      ]);

      expect(await first.once(SCHEDULE, 1, () => undefined)).toBe(true);
      expect(await second.once(SCHEDULE, 1, () => undefined)).toBe(false);
      let seen: unknown;
      const observe = async () => (seen = await second.elect(ELECTION).leader());
      await first.elect(ELECTION).lead(observe, { value: LEADER });
      expect(seen).toMatchObject({ value: LEADER });
    },
  );
});
