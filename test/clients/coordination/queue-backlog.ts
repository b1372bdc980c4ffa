/** How a worker finds its jobs, and what it downloads for them. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Fetch, KvClient, type Queue } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { startCountingProxy } from '../../support/counting-proxy.ts';
import type { Clients } from './clients.ts';
import { numbers, OPTIONS, untilCounts } from './queues.ts';

const HOUR_MS = 3_600_000;
/** A worker takes no such job in advance. */
const SLOW_JOB_MS = 15;

export function testQueueBacklog({ address, connect }: Clients): void {
  afterEach(() => jest.restoreAllMocks());

  test.each([
    ['alone', 100],
    ['alone', 2_000],
    ['alone', 20_000],
    ['beside another', 20_000],
  ])('a slow worker %s downloads each job of %d bytes about once', async (company, bytes) => {
    const kv = connect();
    const data = randomBytes(bytes / 2).toString('hex');
    await Promise.all(numbers(400).map(() => kv.queue('q').add(data)));
    if (company !== 'alone') await kv.put('queues/q/workers/other', '');
    using proxy = await startCountingProxy(address());
    await using slow = new KvClient(proxy.url, { namespace: kv.namespaceName, timeout: '1m' });
    const [jobs, downloaded] = [30, Promise.withResolvers<number>()];
    let started = 0;
    await slow.queue('q').work(async () => {
      if (++started === jobs) downloaded.resolve(proxy.downloadedBytes);
      await sleep(SLOW_JOB_MS);
    }, OPTIONS);
    expect((await downloaded.promise) / jobs).toBeLessThan(3 * bytes + 2_000);
  });

  test('a worker reads its lock only when the workers change', async () => {
    let reads = 0;
    const counting: Fetch = (url, request) => {
      if (/\/keys\/.*workers/.test(url)) reads++;
      return fetch(url, request);
    };
    await connect({ fetch: counting })
      .queue('q')
      .work(() => undefined, OPTIONS);
    await eventually('it has checked its lock', () => reads > 0);
    // An ordinary lock is read twice in this time.
    await sleep(1_100);
    expect(reads).toBe(1);
  });

  test('a busy worker is not sent the jobs that others run', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    using proxy = await startCountingProxy(address());
    await using busy = new KvClient(proxy.url, { namespace: kv.namespaceName, timeout: '1m' });
    const finish = Promise.withResolvers<void>();
    await busy.queue('q').work(() => finish.promise, OPTIONS);
    await queue.add('long');
    await untilCounts(queue, { running: 1 });
    await queue.work(() => undefined, OPTIONS);
    const data = randomBytes(25_000).toString('hex');
    for (let job = 0; job < 30; job++) {
      await queue.add(data);
      await sleep(SLOW_JOB_MS);
    }
    await untilCounts(queue, { running: 1 });
    finish.resolve();
    expect(proxy.downloadedBytes).toBeLessThan(10 * data.length);
  });

  /** Adds a job as a producer does whose clock is an hour ahead, and one as such a producer of 0.5.0. */
  async function addFromTheFuture(queue: Queue<string>): Promise<void> {
    const timeMs = Date.now() + HOUR_MS;
    await connect().transact((tx) => {
      const clock = jest.spyOn(Date, 'now').mockReturnValue(timeMs);
      const added = tx.enqueue(queue, 'early');
      clock.mockRestore();
      const time = String(timeMs).padStart(16, '0');
      tx.put(`queues/q/waiting/${time}-000000000001/old`, { data: 'early', attempts: 0 });
      return added;
    });
  }

  test('a job without a delay passes delayed ones, even if the clock of its producer is ahead', async () => {
    const queue = connect().queue<string>('q');
    await Promise.all(numbers(600).map(() => queue.add('delayed', { delay: '30m' })));
    await addFromTheFuture(queue);
    const started: string[] = [];
    await queue.work(({ data }) => started.push(data), OPTIONS);
    await untilCounts(queue, { delayed: 600 });
    await addFromTheFuture(queue);
    await untilCounts(queue, { delayed: 600 });
    expect(started).toEqual(numbers(4).map(() => 'early'));
  });

  test('delayed jobs start in order, also beyond the first page', async () => {
    const kv = connect();
    const queue = kv.queue<number>('q');
    await kv.transact((tx) =>
      Promise.all(numbers(30).map((n) => tx.enqueue(queue, n, { delay: `${200 + 10 * n}ms` }))),
    );
    const started: number[] = [];
    await queue.work(({ data }) => started.push(data), OPTIONS);
    await untilCounts(queue);
    expect(started).toEqual(numbers(30));
  });

  test('more than a page of jobs that must run one at a time does not hold up the others', async () => {
    const kv = connect();
    const queue = kv.queue<string>('q');
    const [finish, passed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const suspect = { data: 'suspect', attempts: 2 };
    await Promise.all(numbers(40).map((n) => kv.put(`queues/q/running/gone/${n}`, suspect)));
    await queue.add('other');
    await queue.work(({ data }) => (data === 'other' ? passed.resolve() : finish.promise), {
      ...OPTIONS,
      concurrency: 2,
    });
    await passed.promise;
    await untilCounts(queue, { waiting: 39, running: 1 });
    finish.resolve();
  });
}
