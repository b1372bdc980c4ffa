import type { Job, JobCounts, Queue } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { aborted, type Clients } from './clients.ts';
import { increment } from './transact.ts';

export const OPTIONS = { ttl: '1h', backoff: '1ms', onError: () => undefined } as const;
export const NONE: JobCounts = { waiting: 0, delayed: 0, running: 0, dead: 0 };

export const numbers = (length: number) => Array.from({ length }, (_, n) => n);

export function untilCounts<Data>(
  queue: Queue<Data>,
  counts?: Partial<JobCounts>,
): Promise<unknown> {
  const expected = JSON.stringify({ ...NONE, ...counts });
  return eventually(expected, async () => JSON.stringify(await queue.counts()) === expected);
}

export function testQueues({ connect, connectLosingAnswerTo }: Clients): void {
  test('one worker starts jobs in order, before and after it was idle, and leaves no keys', async () => {
    const kv = connect();
    const queue = kv.queue<number>('q');
    const started: number[] = [];
    await Promise.all(numbers(300).map((n) => queue.add(n)));
    const worker = await queue.work(({ data }) => started.push(data), {
      ...OPTIONS,
      concurrency: 50,
    });
    await untilCounts(queue);
    await Promise.all(numbers(300).map((n) => queue.add(300 + n)));
    await untilCounts(queue);
    await worker.stop();
    expect(started).toEqual(numbers(600));
    expect(await kv.count()).toBe(0);
  });

  test('competing workers run each job once', async () => {
    const queue = connect().queue<number>('q');
    const started: number[] = [];
    for (const kv of [connect(), connect(), connect()])
      await kv
        .queue<number>('q')
        .work(({ data }) => started.push(data), { ...OPTIONS, concurrency: 20 });
    await Promise.all(numbers(700).map((n) => queue.add(n)));
    await untilCounts(queue);
    expect(started.toSorted((a, b) => a - b)).toEqual(numbers(700));
  });

  test('a worker takes the share of a stalled one, also beyond the first page', async () => {
    const kv = connect();
    const queue = kv.queue<number>('q');
    await kv.put('queues/q/workers/stalled', '');
    await Promise.all(numbers(1_500).map((n) => queue.add(n)));
    const started: number[] = [];
    await queue.work(({ data }) => started.push(data), OPTIONS);
    await untilCounts(queue);
    expect(started.toSorted((a, b) => a - b)).toEqual(numbers(1_500));
  });

  test('a worker keeps to its concurrency, and finishes its jobs when it stops', async () => {
    const queue = connect().queue('q');
    const finish = Promise.withResolvers<void>();
    await Promise.all(numbers(5).map((n) => queue.add(n)));
    const worker = await queue.work(() => finish.promise, { ...OPTIONS, concurrency: 2 });
    await untilCounts(queue, { waiting: 3, running: 2 });
    const stopped = worker.stop();
    finish.resolve();
    await stopped;
    expect(await queue.counts()).toEqual({ ...NONE, waiting: 3 });
  });

  test('at a close, a handler that returns on its abort is retried, and one without a signal is done', async () => {
    const kv = connect();
    const queue = connect().queue<string>('q');
    const hasAborted = Promise.withResolvers<unknown>();
    const handle = (job: Job<string>) =>
      job.data === 'gives up' ? aborted(job.signal).then(hasAborted.resolve) : hasAborted.promise;
    await Promise.all([queue.add('gives up'), queue.add('finishes')]);
    const handler = jest.fn(handle) as jest.Mock;
    await kv.queue<string>('q').work(handler, { ...OPTIONS, concurrency: 2, attempts: 1 });
    await eventually('both run', () => handler.mock.calls.length === 2);
    await kv.close();
    expect(await Array.fromAsync(queue.dead())).toMatchObject([{ data: 'gives up' }]);
    expect(await queue.counts()).toEqual({ ...NONE, dead: 1 });
  });

  test('no job starts after stop, even if it was taken in advance', async () => {
    const queue = connect().queue<number>('q');
    const stopped = Promise.withResolvers<void>();
    const worker = await queue.work(({ data }) => {
      if (data === 40) stopped.resolve(worker.stop());
    }, OPTIONS);
    await Promise.all(numbers(100).map((n) => queue.add(n)));
    await stopped.promise;
    expect(await queue.counts()).toEqual({ ...NONE, waiting: 59 });
  });

  test('a worker does not keep the abort listeners of finished jobs', async () => {
    const queue = connect().queue('q');
    let aborts = 0;
    await queue.add(1);
    const listen = ({ signal }: Job) => signal.addEventListener('abort', () => aborts++);
    const worker = await queue.work(listen, OPTIONS);
    await untilCounts(queue);
    await worker.stop();
    expect(aborts).toBe(0);
  });

  test.each([
    ['bytes', Uint8Array.of(0xff, 0)],
    ['a number beyond those of JavaScript', '{"data":1e999,"attempts":0}'],
    ['an impossible time to remember', '{"data":1,"attempts":0,"remember":9007199254740991}'],
    ['5 MB', 'x'.repeat(5e6)],
  ])('a waiting key with %s does not hold up the queue', async (_, value) => {
    const kv = connect();
    const queue = kv.queue('q');
    await kv.put('queues/q/waiting/0/foreign', value);
    await queue.add(1);
    const failure = Promise.withResolvers<never>();
    await queue.work(() => undefined, { ...OPTIONS, onError: failure.reject });
    await Promise.race([untilCounts(queue, { dead: 1 }), failure.promise]);
  });

  test('jobs that were taken in advance do not wait for a slow one, and keep their attempt', async () => {
    const queue = connect().queue<number>('q');
    const [isBusy, finish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const attempts: number[] = [];
    const handle = async ({ data, attempt }: Job<number>) => {
      attempts.push(attempt);
      if (data !== 40) return;
      isBusy.resolve();
      await finish.promise;
    };
    await Promise.all(numbers(100).map((n) => queue.add(n)));
    await queue.work(handle, OPTIONS);
    await isBusy.promise;
    await queue.work(handle, OPTIONS);
    await untilCounts(queue, { running: 1 });
    finish.resolve();
    expect(attempts).toEqual(numbers(100).fill(1));
  });

  test('a delayed job starts no earlier, also in front of more than a page of later ones', async () => {
    const queue = connect().queue<number>('q');
    await Promise.all(numbers(300).map((n) => queue.add(n, { delay: '1h' })));
    const waited = Promise.withResolvers<number>();
    await queue.work(({ data }) => waited.resolve(Date.now() - data), OPTIONS);
    await queue.add(Date.now(), { delay: '100ms' });
    expect(await waited.promise).toBeGreaterThanOrEqual(100);
    await untilCounts(queue, { delayed: 300 });
  });

  test('an id is taken until its job is done and forgotten', async () => {
    const queue = connect().queue('q');
    const add = async () => [
      (await queue.add(1, { id: 'a/kept' })).isNew,
      (await queue.add(1, { id: 'a/forgotten', remember: 0 })).isNew,
    ];
    expect([...(await add()), ...(await add())]).toEqual([true, true, false, false]);
    await queue.work(() => undefined, OPTIONS);
    await untilCounts(queue);
    expect(await add()).toEqual([false, true]);
  });

  test('a transaction adds its jobs with its writes, or not at all', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const failing = kv.transact(async (tx) => {
      await tx.enqueue(queue, 1, { id: 'a' });
      throw new Error('no');
    });
    await expect(failing).rejects.toThrow('no');
    const additions = await kv.transact((tx) => {
      tx.put('order', 1);
      return [tx.enqueue(queue, 1, { id: 'a' }), tx.enqueue(queue, 2, { id: 'a' })];
    });
    expect(await Promise.all(additions)).toMatchObject([{ isNew: true }, { isNew: false }]);
    const revisions = (await Array.fromAsync(kv.list())).map(({ revision }) => revision);
    expect(revisions).toEqual(numbers(3).fill(revisions[0]!));
  });

  test('a job that keeps failing is dead, and can be retried or discarded', async () => {
    const queue = connect().queue<string[]>('q');
    const attempts: number[] = [];
    const fail = ({ attempt, data }: Job<string[]>) => {
      attempts.push(attempt);
      throw new AggregateError([new Error(data.pop())]);
    };
    await queue.work(fail, { ...OPTIONS, attempts: 2 });
    await queue.add(['no'], { id: 'a' });
    await untilCounts(queue, { dead: 1 });
    expect(await Array.fromAsync(queue.dead())).toMatchObject([
      { id: 'a', data: ['no'], attempts: 2, error: 'no' },
    ]);
    expect(await queue.retry('a')).toBe(true);
    await untilCounts(queue, { dead: 1 });
    expect(attempts).toEqual([1, 2, 1, 2]);
    expect([await queue.discard('a'), await queue.retry('a')]).toEqual([true, false]);
    expect(await queue.add([], { id: 'a' })).toMatchObject({ isNew: true });
  });

  test('an attempt fails at its timeout, frees its place, and can no longer complete', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const hung: Job[] = [];
    const hang = (job: Job) => new Promise(() => hung.push(job));
    await queue.work(hang, { ...OPTIONS, attempts: 2, timeout: '20ms' });
    await queue.add(1, { id: 'a' });
    await untilCounts(queue, { dead: 1 });
    expect(await queue.get('a')).toMatchObject({ error: expect.stringContaining('timeout of 20') });
    expect(hung).toHaveLength(2);
    for (const { signal, complete } of hung) {
      expect(signal.reason).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
      await expect(complete(increment)).rejects.toMatchObject({ code: 'LEASE_NOT_FOUND' });
    }
  });

  test('an error whose message cannot be read fails only its job', async () => {
    const queue = connect().queue('q');
    const error = Object.defineProperty(new Error(), 'message', {
      get: () => JSON.parse('{') as never,
    });
    await queue.work(() => Promise.reject(error), { ...OPTIONS, attempts: 1 });
    await Promise.all([queue.add(1), queue.add(2)]);
    await untilCounts(queue, { dead: 2 });
  });

  test('the job of a lost worker returns, and only its next worker can complete it', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const refusal = Promise.withResolvers<unknown>();
    const handle = async ({ attempt, signal, complete }: Job) => {
      if (attempt > 1) return refusal.promise.then(() => complete(increment));
      await kv.deleteRange('queues/q/workers/');
      await aborted(signal);
      await eventually('it runs again', () => handler.mock.calls.length === 2);
      refusal.resolve(await complete(increment).catch((error: unknown) => error));
    };
    const handler = jest.fn(handle) as jest.Mock;
    await queue.work(handler, { ...OPTIONS, concurrency: 2 });
    await queue.add(null);
    expect(await refusal.promise).toMatchObject({ code: 'LEASE_NOT_FOUND' });
    await untilCounts(queue);
    expect((await kv.get('n'))?.value).toBe(1);
  });

  test('a job that has killed a worker at each attempt is dead, as is a key that is no job', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const handler = jest.fn();
    await kv.put('queues/q/running/gone/a', { data: 1, attempts: 5 });
    await kv.put('queues/q/waiting/b', 'stray');
    await queue.work(handler, OPTIONS);
    await untilCounts(queue, { dead: 2 });
    expect(await Array.fromAsync(queue.dead())).toMatchObject([
      { data: 1, error: expect.stringContaining('died') },
      { data: 'stray', error: expect.stringContaining('not a job') },
    ]);
    expect(handler).not.toHaveBeenCalled();
  });

  test('a job is retried even if its error has the text of a value that is not a job', async () => {
    const queue = connect().queue('q');
    const handler = jest.fn(() => Promise.reject(new Error('the value of its key is not a job')));
    await queue.add(1, { id: 'a' });
    await queue.work(handler, { ...OPTIONS, attempts: 2 });
    await untilCounts(queue, { dead: 1 });
    await queue.retry('a');
    await untilCounts(queue, { dead: 1 });
    expect(handler).toHaveBeenCalledTimes(4);
  });

  test('a value that is not a job is not run after its worker has died', async () => {
    const kv = connect();
    const record = { data: 'stray', attempts: 1, error: 'the value of its key is not a job' };
    await kv.put('queues/q/running/gone/a', record);
    const handler = jest.fn();
    await kv.queue('q').work(handler, OPTIONS);
    await untilCounts(kv.queue('q'), { dead: 1 });
    expect(handler).not.toHaveBeenCalled();
  });

  test('jobs whose workers keep dying run one at a time, beside other jobs', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const finish = Promise.withResolvers<void>();
    for (const id of 'abc') await kv.put(`queues/q/running/gone/${id}`, { data: 1, attempts: 2 });
    await queue.add(1);
    await queue.work(() => finish.promise, { ...OPTIONS, concurrency: 10 });
    await untilCounts(queue, { waiting: 2, running: 2 });
    finish.resolve();
    await untilCounts(queue);
  });

  test('jobs that appear in running/ return, as after a restore, also in the folder of a living worker', async () => {
    const kv = connect();
    const queue = kv.queue<string>('q');
    const started: string[] = [];
    await queue.work(({ data }) => started.push(data), { ...OPTIONS, ttl: '2s' });
    await queue.add('first');
    await untilCounts(queue);
    const [lock = ''] = await Array.fromAsync(kv.keys('queues/q/workers/'));
    for (const folder of ['gone/', `${lock.split('/').at(-1)}/`, ''])
      await kv.put(`queues/q/running/${folder}${folder.length}`, { data: 'restored', attempts: 1 });
    await untilCounts(queue);
    expect(started).toEqual(['first', 'restored', 'restored', 'restored']);
  });

  test('the outcomes of a lost and of a later attempt of one job are stored together', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const [second, onError] = [Promise.withResolvers<void>(), jest.fn()];
    const handle = async ({ attempt }: Job) => {
      if (attempt === 1) await kv.deleteRange('queues/q/workers/');
      else second.resolve();
      await second.promise;
    };
    await queue.add(1, { id: 'a' });
    await queue.work(handle, { ...OPTIONS, concurrency: 2, onError });
    await untilCounts(queue);
    expect(onError).not.toHaveBeenCalledWith(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
  });

  test.each([
    ['claim', 'running/'],
    ['completion', '"n"'],
  ])('a job runs once although the answer to its %s is lost', async (_, text) => {
    const kv = connectLosingAnswerTo(text);
    const queue = kv.queue('q');
    const [handler, onError] = [jest.fn((job: Job) => job.complete(increment)), jest.fn()];
    await queue.add(null);
    const worker = await queue.work(handler, { ...OPTIONS, onError });
    await untilCounts(queue);
    await worker.stop();
    expect(onError.mock.calls[0]?.[0]).toMatchObject({ code: 'COMMIT_UNKNOWN' });
    expect(handler.mock.calls).toMatchObject([[{ attempt: 1 }]]);
    expect(await Array.fromAsync(kv.list())).toMatchObject([{ key: 'n', value: 1 }]);
  });

  test('under a full quota, jobs are retried, die, and return from a lost worker', async () => {
    const kv = connect();
    const queue = kv.queue<number>('q');
    const [isFull, attempts] = [Promise.withResolvers<void>(), new Map<number, number>()];
    const handle = async ({ data, attempt }: Job<number>) => {
      attempts.set(data, attempt);
      await isFull.promise;
      throw new Error('e'.repeat(300));
    };
    const lost = 'f'.repeat(16);
    await kv.put(`queues/q/workers/${lost}`, '');
    await kv.put(`queues/q/running/${lost}/a`, { data: 0, attempts: 1 });
    await Promise.all([queue.add(1), queue.add(2)]);
    await queue.work(handle, { ...OPTIONS, concurrency: 3, attempts: 3 });
    await untilCounts(queue, { running: 3 });
    await kv.call('QuotaSet', { namespace: kv.namespaceName, bytes: 1 });
    await kv.delete(`queues/q/workers/${lost}`);
    isFull.resolve();
    await untilCounts(queue, { dead: 3 });
    expect([...attempts.values()]).toEqual([3, 3, 3]);
  });

  test('on a full store, complete waits for space, and a job that is refused keeps its attempt', async () => {
    const refusalsLeft = new Map([
      ['result-1', 1],
      ['result-2', Infinity],
    ]);
    const kv = connect({
      fetch: async (url, request) => {
        const [key = ''] =
          /result-\d/.exec(typeof request.body === 'string' ? request.body : '') ?? [];
        const left = refusalsLeft.get(key) ?? 0;
        if (left === 0) return fetch(url, request);
        refusalsLeft.set(key, left - 1);
        const problem = { code: 'UNAVAILABLE', reason: 'store-full', retryable: true };
        const headers = { 'content-type': 'application/problem+json' };
        return Response.json(problem, { status: 503, headers });
      },
    });
    const queue = kv.queue<number>('q');
    const runs: string[] = [];
    const handle = async ({ data, attempt, complete }: Job<number>) => {
      runs.push(`job ${data}, attempt ${attempt}`);
      await complete((tx) => tx.put(`result-${data}`, true));
    };
    await queue.add(1);
    await queue.add(2);
    const first = await queue.work(handle, { ...OPTIONS, attempts: 1 });
    await eventually('the second job runs', () => runs.length === 2);
    await first.stop();
    refusalsLeft.clear();
    await queue.work(handle, { ...OPTIONS, attempts: 1 });
    await untilCounts(queue);
    expect(runs).toEqual(['job 1, attempt 1', 'job 2, attempt 1', 'job 2, attempt 1']);
  });

  test('bad input is refused', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    expect(() => kv.queue('q/waiting')).toThrow('prefix');
    await expect(queue.add(undefined)).rejects.toThrow('JSON');
    await expect(queue.add('x'.repeat(70_000))).rejects.toThrow('store it in a key');
    await expect(queue.add(1, { delay: Date.now() })).rejects.toThrow('seconds');
    await expect(queue.work(jest.fn(), { concurrency: 0 })).rejects.toThrow('concurrency');
    await expect(queue.work(jest.fn(), { timeout: 0 })).rejects.toThrow('timeout');
    await expect(queue.work(jest.fn(), { ttl: '2d' })).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
    });
    expect(await kv.count()).toBe(0);
  });
}
