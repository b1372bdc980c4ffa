/** Finding, removing and moving a job by its id. */
import type { Fetch, Job } from '@kvstore/client';
import type { Clients } from './clients.ts';
import { NONE, numbers, OPTIONS, untilCounts } from './queues.ts';

export function testQueueIds({ connect }: Clients): void {
  function connectCountingListings() {
    const listings: string[] = [];
    const counting: Fetch = (url, request) => {
      if (url.includes('prefix=')) listings.push(url);
      return fetch(url, request);
    };
    return { kv: connect({ fetch: counting }), listings };
  }

  test('get names each state, and remove takes only a job that waits', async () => {
    const queue = connect().queue<string>('q');
    const finish = Promise.withResolvers<void>();
    const handle = async ({ data }: Job<string>) => {
      if (data === 'dead') throw new Error('no');
      if (data === 'running') await finish.promise;
    };
    const states = ['done', 'dead', 'running', 'waiting', 'delayed'];
    for (const state of states)
      await queue.add(state, { id: `a/${state}`, delay: state === 'delayed' ? '1h' : 0 });
    const worker = await queue.work(handle, { ...OPTIONS, attempts: 1 });
    await untilCounts(queue, { waiting: 1, delayed: 1, running: 1, dead: 1 });
    const ids = [...states, 'unknown'].map((state) => `a/${state}`);
    expect(await Promise.all(ids.map((id) => queue.get(id)))).toEqual([
      { state: 'done', id: 'a/done' },
      { state: 'dead', id: 'a/dead', data: 'dead', attempts: 1, error: 'no' },
      { state: 'running', id: 'a/running', data: 'running', attempts: 1 },
      { state: 'waiting', id: 'a/waiting', data: 'waiting', attempts: 0 },
      { state: 'delayed', id: 'a/delayed', data: 'delayed', attempts: 0, dueAt: expect.any(Date) },
      undefined,
    ]);
    const removed = await Promise.all(ids.map((id) => queue.remove(id)));
    expect(removed).toEqual([false, false, false, true, true, false]);
    expect(await queue.counts()).toEqual({ ...NONE, running: 1, dead: 1 });
    const added = await Promise.all(ids.map((id) => queue.add('', { id })));
    expect(added.map(({ isNew }) => isNew)).toEqual([false, false, false, true, true, true]);
    finish.resolve();
    await worker.stop();
  });

  test('a job with a generated id is found, also beyond the first page', async () => {
    const queue = connect().queue<number>('q');
    const { id } = (await Promise.all(numbers(1_100).map((n) => queue.add(n)))).at(-1)!;
    expect(await queue.get(id)).toMatchObject({ state: 'waiting', data: 1_099 });
    expect([await queue.remove(id), await queue.remove(id)]).toEqual([true, false]);
    expect(await queue.get(id)).toBeUndefined();
  });

  test('a generated id is taken for as long as its job exists', async () => {
    const kv = connect();
    const queue = kv.queue<string>('q');
    const { id } = await queue.add('first');
    expect(await queue.add('second', { id })).toEqual({ id, isNew: false });
    expect(await kv.transact((tx) => tx.enqueue(queue, 'third', { id }))).toEqual({
      id,
      isNew: false,
    });
    await kv.transact(async (tx) => {
      await tx.removeJob(queue, id);
      await tx.enqueue(queue, 'moved', { id });
    });
    expect(await queue.get(id)).toMatchObject({ data: 'moved' });
    expect(await queue.counts()).toMatchObject({ waiting: 1 });
  });

  test('a chosen id needs no scan, also after a failed attempt and after its removal', async () => {
    const { kv, listings } = connectCountingListings();
    const [queue, ofWorker] = [kv.queue('q'), connect().queue('q')];
    await queue.add(1, { id: 'a' });
    await ofWorker.work(() => Promise.reject(new Error('no')), { ...OPTIONS, backoff: '1h' });
    await untilCounts(ofWorker, { delayed: 1 });
    expect(await queue.get('a')).toMatchObject({ state: 'delayed', attempts: 1, error: 'no' });
    expect(await queue.add(1, { id: 'a' })).toMatchObject({ isNew: false });
    expect([await queue.remove('a'), await queue.remove('a')]).toEqual([true, false]);
    expect(listings).toEqual([]);
  });

  test('a transaction moves a job, and sees its own calls in their order', async () => {
    const kv = connect();
    const queue = kv.queue<string>('q');
    await queue.add('old', { id: 'a', delay: '1h' });
    const results = await kv.transact((tx) =>
      Promise.all([
        tx.removeJob(queue, 'a'),
        tx.getJob(queue, 'a'),
        tx.enqueue(queue, 'new', { id: 'a' }),
        tx.getJob(queue, 'a'),
        tx.enqueue(queue, 'withdrawn').then(({ id }) => tx.removeJob(queue, id)),
      ]),
    );
    expect(results).toMatchObject([true, undefined, { isNew: true }, { data: 'new' }, true]);
    expect(await queue.get('a')).toMatchObject({ state: 'waiting', data: 'new' });
    expect(await kv.count()).toBe(2);
  });

  test('a transaction does not remove a job that a worker has claimed since its read', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const finish = Promise.withResolvers<void>();
    await queue.add(1, { id: 'a' });
    const answers: boolean[] = [];
    await kv.transact(async (tx) => {
      if (answers.push(await tx.removeJob(queue, 'a')) > 1) return;
      await queue.work(() => finish.promise, OPTIONS);
      await untilCounts(queue, { running: 1 });
    });
    finish.resolve();
    expect(answers).toEqual([true, false]);
  });

  test('of jobs that are removed while workers take them, each is either removed or run', async () => {
    const queue = connect().queue<number>('q');
    const ran: number[] = [];
    for (const kv of [connect(), connect()])
      await kv.queue<number>('q').work(({ data }) => ran.push(data), OPTIONS);
    const removed = await Promise.all(
      numbers(200).map(async (n) => {
        await queue.add(n, { id: `${n}`, delay: `${n % 50}ms` });
        return (await queue.remove(`${n}`)) ? [n] : [];
      }),
    );
    await untilCounts(queue);
    expect([...ran, ...removed.flat()].toSorted((a, b) => a - b)).toEqual(numbers(200));
  });

  test('a job adds its successor under its own id', async () => {
    const queue = connect().queue<number>('q');
    const chain = { id: 'chain', remember: 0 };
    const links: number[] = [];
    const handle = ({ data, complete }: Job<number>) =>
      complete(async (tx) => {
        links.push(data);
        if (data < 4) await tx.enqueue(queue, data + 1, chain);
      });
    await queue.add(0, chain);
    await queue.work(handle, { ...OPTIONS, concurrency: 2 });
    await untilCounts(queue);
    expect(links).toEqual(numbers(5));
  });

  test('the id of a job that was deleted by hand is free, and concurrent calls share a scan', async () => {
    const { kv, listings } = connectCountingListings();
    const queue = kv.queue('q');
    const add = (n: number) => queue.add(n, { id: `${n}` });
    await Promise.all(numbers(102).map(add));
    await connect().deleteRange('queues/q/waiting/');
    const added = await Promise.all([...numbers(100), 0].map(add));
    expect(added.filter(({ isNew }) => isNew)).toHaveLength(100);
    expect(listings.length).toBeLessThan(20);
    const inTransaction = await kv.transact((tx) => tx.enqueue(queue, 1, { id: '100' }));
    expect(inTransaction).toMatchObject({ isNew: true });
    expect([await queue.get('101'), await queue.remove('101')]).toEqual([undefined, false]);
    expect([await kv.count('queues/q/ids/'), await kv.count()]).toEqual([101, 202]);
  });

  test('a bad id or a queue of another namespace is refused', async () => {
    const kv = connect();
    await expect(kv.queue('q').get('')).rejects.toThrow('the id');
    await expect(kv.queue('q').remove(1 as never)).rejects.toThrow('the id');
    const other = kv.namespace('other').queue('q');
    await expect(kv.transact((tx) => tx.removeJob(other, 'a'))).rejects.toThrow('namespace');
  });
}
