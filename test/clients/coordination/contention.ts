/** Many transactions, completions and additions at once. Counts stand in for times. */
import { type Fetch, type KvClientOptions, KvError, type Transaction } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import type { Clients } from './clients.ts';
import { increment } from './transact.ts';

const numbers = (length: number) => Array.from({ length }, (_, n) => n);

export function testContention({ connect }: Clients): void {
  function connectCounting(options?: KvClientOptions) {
    const requests: string[] = [];
    const counting: Fetch = (url, request) => {
      requests.push(url);
      return fetch(url, request);
    };
    return { kv: connect({ ...options, fetch: counting }), requests };
  }

  test('300 transactions on one key take at most twice the requests that they take in series', async () => {
    const { kv, requests } = connectCounting();
    let runs = 0;
    const work = (tx: Transaction) => {
      runs++;
      return increment(tx);
    };
    await Promise.all(numbers(300).map(() => kv.transact(work)));
    expect(requests.length).toBeLessThanOrEqual(2 * 600);
    // A function that is stalled for a second loses its turn, and runs a third time.
    expect(runs).toBeLessThan(2 * 300 + 20);
    expect((await kv.get('n'))?.value).toBe(300);
  });

  test('300 transactions on one key from 20 clients all succeed', async () => {
    const clients = numbers(20).map(() => connect());
    await Promise.all(clients.flatMap((kv) => numbers(15).map(() => kv.transact(increment))));
    expect((await connect().get('n'))?.value).toBe(300);
  });

  test('transactions take turns across tokens, and whatever other keys they have', async () => {
    const kv = connect();
    let runs = 0;
    const transfer = (n: number) =>
      kv.withToken(`token-${n}`).transact(async (tx) => {
        runs++;
        await tx.get('settings');
        for (const key of n % 2 === 0 ? ['a', 'b'] : ['b', 'a']) await increment(tx, key);
        await tx.enqueue(kv.queue('q'), n);
      });
    await Promise.all(numbers(40).map(transfer));
    expect(runs).toBeLessThan(4 * 40);
    expect(await kv.getMany(['a', 'b'])).toMatchObject([{ value: 40 }, { value: 40 }]);
  });

  test('a nested transaction gets the turn of the one that waits for it', async () => {
    const kv = connect();
    let runs = 0;
    await kv.transact(async (tx) => {
      await increment(tx);
      // The second run has the turn.
      if (++runs <= 2) await kv.transact(increment);
    });
    expect([runs, (await kv.get('n'))?.value]).toEqual([3, 3]);
  });

  test('an abort or a timeout ends the wait for a turn, and those behind it go on', async () => {
    const kv = connect();
    await kv.put('n', 0);
    const [hasTurn, mayFinish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let runs = 0;
    const holder = kv.transact(async (tx) => {
      await increment(tx);
      if (++runs === 1) return kv.increment('n');
      hasTurn.resolve();
      return mayFinish.promise;
    });
    await hasTurn.promise;
    const abort = new AbortController();
    const abortLater = async (tx: Transaction) => {
      await increment(tx);
      setImmediate(() => abort.abort('enough'));
      await kv.increment('n', 0);
    };
    await expect(kv.transact(abortLater, { signal: abort.signal })).rejects.toBe('enough');
    const loser = (tx: Transaction) => increment(tx).then(() => kv.increment('n', 0));
    await expect(kv.transact(loser, { timeout: '300ms' })).rejects.toThrow(KvError);
    const last = kv.transact(increment);
    mayFinish.resolve();
    await Promise.all([holder, last]);
    expect((await kv.get('n'))?.value).toBe(3);
  });

  test('500 jobs that add to one counter in complete run their handlers once', async () => {
    const kv = connect();
    const queue = kv.queue<number>('q');
    await Promise.all(numbers(500).map((n) => queue.add(n)));
    const counts = { mails: 0, runs: 0, completions: 0 };
    const done = Promise.withResolvers<void>();
    const count = (tx: Transaction) => {
      counts.runs++;
      return increment(tx);
    };
    await queue.work(
      async (job) => {
        counts.mails++;
        await job.complete(count);
        if (++counts.completions === 500) done.resolve();
      },
      { concurrency: 500, ttl: '1h', onError: done.reject },
    );
    await done.promise;
    expect([counts.mails, (await kv.get('n'))?.value]).toEqual([500, 500]);
    expect(counts.runs).toBeLessThan(2 * 500 + 20);
  });

  test('complete outlasts the default timeout, but not its own timeout or retry: false', async () => {
    const kv = connect({ timeout: '2s' });
    const other = connect();
    const losingFor = (ms: number) => {
      const endMs = performance.now() + ms;
      return async (tx: Transaction) => {
        await increment(tx);
        if (performance.now() < endMs) await other.increment('n');
      };
    };
    let handlers = 0;
    const patient = kv.once('job', 1, ({ complete }) => {
      handlers++;
      return complete(losingFor(2_100));
    });
    expect([await patient, handlers]).toEqual([true, 1]);
    for (const options of [{ timeout: '200ms' }, { retry: false }] as const) {
      const errors: unknown[] = [];
      const queue = other.queue(`q-${Object.keys(options).join()}`);
      await queue.add(1);
      await using _worker = await queue.work((job) => job.complete(losingFor(Infinity), options), {
        attempts: 1,
        onError: (error) => errors.push(error),
      });
      await eventually('the error of the job', () => errors.length > 0);
      expect(errors).toMatchObject([{ retryable: true }]);
    }
  });

  test('a transaction makes one request for the reads of a turn', async () => {
    const { kv, requests } = connectCounting();
    const other = connect();
    await Promise.all(numbers(500).map((n) => other.put(`k/${2 * n}`, n)));
    const read = (tx: Transaction, from: number) =>
      Promise.all(numbers(500).map(async (n) => (await tx.get(`k/${from + n}`))?.value));
    const values = await kv.transact(async (tx) => {
      const first = await read(tx, 0);
      await other.atomic().set('k/500', 'later').set('k/501', 'later').commit();
      return [...first, ...(await read(tx, 500))];
    });
    expect(values).toEqual(numbers(1_000).map((n) => (n % 2 === 0 ? n / 2 : undefined)));
    expect(requests).toHaveLength(2);
  });

  test('the reads of a turn may exceed the size of one answer', async () => {
    const kv = connect();
    const sizes = [...numbers(14).map(() => 300_000), 400_000];
    await Promise.all(sizes.map((size, n) => kv.put(`k/${n}`, 'x'.repeat(size))));
    const entries = await kv.transact((tx) => Promise.all(sizes.map((_, n) => tx.get(`k/${n}`))));
    expect(entries.map((entry) => entry?.text().length)).toEqual(sizes);
  });

  test('2,000 jobs with an id are added with a few requests, and each id once', async () => {
    const { kv, requests } = connectCounting();
    const queue = kv.queue<number>('q');
    const add = async (ids: readonly number[]) => {
      requests.length = 0;
      const added = await Promise.all(ids.map((n) => queue.add(n, { id: `id-${n}` })));
      return added.map(({ isNew }) => isNew);
    };
    expect(await add(numbers(2_000))).toEqual(numbers(2_000).map(() => true));
    expect(requests.length).toBeLessThanOrEqual(8);
    const halfKnown = numbers(200).map((n) => 1_900 + n);
    expect(await add(halfKnown)).toEqual(halfKnown.map((n) => n >= 2_000));
    // One of them checks that the known jobs still exist.
    expect(requests).toHaveLength(4);
    expect(await add(numbers(200).map(() => 5_000))).toEqual(numbers(200).map((n) => n === 0));
    expect(requests).toHaveLength(1);
    expect((await queue.counts()).waiting).toBe(2_101);
  });
}
