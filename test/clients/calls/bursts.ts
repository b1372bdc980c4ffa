/** Waiting writes of one key share a request, and keep their order, tokens and outcomes. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { KvError } from '@kvstore/client';
import { sessionStore } from '@kvstore/client/sessions';
import type { Store } from '../../support/store.ts';
import { recordingClient } from './recording-client.ts';

const upTo = (length: number) => Array.from({ length }, (_, i) => i + 1);
const outcomesOf = (calls: readonly Promise<unknown>[]) =>
  Promise.all(calls.map((call) => call.catch((error: KvError) => error.code ?? error)));

function loseFirstAnswer(count: number): void {
  if (count === 1) throw new Error('the connection broke');
}

export function testBursts(store: Store): void {
  test('300 increments that arrive during one round trip take two, and get their sums in order', async () => {
    const answers = Promise.withResolvers<void>();
    const { kv, requests } = recordingClient(store, {}, () => answers.promise);
    const sums = [];
    for (const _ of upTo(300)) {
      sums.push(kv.increment('n'));
      await nextTurn();
    }
    answers.resolve();
    expect(await Promise.all(sums)).toEqual(upTo(300));
    expect(requests).toHaveLength(2);
  });

  test('a rate limit of 50 a second passes 50 of 300 calls', async () => {
    const { kv, requests } = recordingClient(store, { token: async () => 'ada' });
    const mayPass = async () => (await kv.increment('rate/ada', 1, { ttl: '1s' })) <= 50;
    expect((await Promise.all(upTo(300).map(mayPass))).filter(Boolean)).toHaveLength(50);
    expect(requests).toHaveLength(1);
  });

  test('an increment passes no read, write or range delete', async () => {
    const { kv } = recordingClient(store);
    const two = () => Promise.all([kv.increment('n'), kv.increment('n', 2)]);
    const calls = [
      two(),
      kv.counter('n').get(),
      two(),
      kv.delete('n'),
      two(),
      kv.deleteRange('n'),
      two(),
    ];
    expect(await Promise.all(calls)).toEqual([[1, 3], 3, [4, 6], true, [1, 3], 1, [1, 3]]);
  });

  test('only neighbours with the same token are merged', async () => {
    const person = new AsyncLocalStorage<string>();
    const token = () => person.getStore() || Promise.reject('no token');
    const { kv, requests } = recordingClient(store, { token });
    const calls = ['ada', 'ada', 'bob', 'bob', '', 'ada'].map((name) =>
      person.run(name, () => kv.increment('n')),
    );
    expect(await outcomesOf(calls)).toEqual([1, 2, 3, 4, 'no token', 5]);
    expect(requests.map(({ headers }) => headers['authorization'])).toEqual([
      'Bearer ada',
      'Bearer bob',
      'Bearer ada',
    ]);
  });

  test.each([
    [true, [1, 2]],
    [false, ['COMMIT_UNKNOWN', 'COMMIT_UNKNOWN']],
  ])('after a lost answer each increment counts once (retry: %s)', async (retry, outcomes) => {
    const { kv } = recordingClient(store, { retry }, loseFirstAnswer);
    expect(await outcomesOf([kv.increment('n'), kv.increment('n')])).toEqual(outcomes);
    expect(await kv.counter('n').get()).toBe(2);
  });

  test('an abort ends only its own call, which does not count unless it was sent', async () => {
    const [early, late] = [new AbortController(), new AbortController()];
    const { kv } = recordingClient(store, {}, () => late.abort('late'));
    const calls = [{ signal: early.signal }, {}, { signal: late.signal }].map((options) =>
      kv.increment('n', 1, options),
    );
    early.abort('early');
    expect(await outcomesOf(calls)).toEqual(['early', 1, 'late']);
    expect(await kv.counter('n').get()).toBe(2);
  });

  test('increments that time out in the queue are never sent', async () => {
    const answers = Promise.withResolvers<void>();
    const { kv } = recordingClient(store, {}, () => answers.promise);
    const first = kv.increment('n');
    const calls = upTo(2).map(() => kv.increment('n', 1, { timeout: '1ms' }));
    expect(await outcomesOf(calls)).toEqual(['DEADLINE_EXCEEDED', 'DEADLINE_EXCEEDED']);
    answers.resolve();
    expect([await first, await kv.counter('n').get()]).toEqual([1, 1]);
  });

  test('only the increment that overflows fails', async () => {
    const { kv } = recordingClient(store);
    const max = Number.MAX_SAFE_INTEGER;
    const calls = [max - 2, 1, 5, 1, -7].map((by) => kv.increment('n', by));
    expect(await outcomesOf(calls)).toEqual([max - 2, max - 1, 'CONDITION_FAILED', max, max - 7]);
  });

  test('equal calls of expire take one request', async () => {
    const { kv, requests } = recordingClient(store);
    const burst = async () => new Set(await Promise.all(upTo(30).map(() => kv.expire('k', '1h'))));
    expect(await burst()).toEqual(new Set([false]));
    await kv.put('k', 1);
    expect(await burst()).toEqual(new Set([true]));
    expect(requests).toHaveLength(3);
  });

  test('30 saves, extensions and reads of a session take one request each', async () => {
    const { kv, requests } = recordingClient(store);
    const sessions = sessionStore(kv, { namespace: kv.namespaceName, timeout: '1m' });
    const calls = upTo(30).flatMap((n) => {
      const session = { cookie: {}, n };
      return [
        promisify(sessions.touch.bind(sessions))('s', session),
        promisify(sessions.set.bind(sessions))('s', session),
        promisify(sessions.get.bind(sessions))('s'),
      ];
    });
    expect((await Promise.all(calls)).at(-1)).toMatchObject({ n: 30 });
    expect(requests).toHaveLength(3);
  });
}
