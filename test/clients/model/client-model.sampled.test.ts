/**
 * Compares the TypeScript client with a plain `Map`: random calls of every kind and size, awaited
 * or not, over a connection that loses requests and answers. `SEED=…` repeats the calls of a run.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { KvClient, type KvError } from '@kvstore/client';
import { SeededRandom } from '@kvstore/std';
import { amount, runSeed } from '@kvstore/testing';
import { storeForTests } from '../../support/store.ts';
import { LossyFetch } from './lossy-fetch.ts';
import { type Call, RandomCalls, REFUSED_TAG } from './random-calls.ts';

const CALLS = 400;
const first = runSeed();
const seeds = Array.from({ length: amount(1, 8, 3) }, (_, i) => first + i);
const store = storeForTests('npm start');

async function outcomeOf({ name, result, expected }: Call, at: number) {
  const actual = await result.catch((error: KvError) => ({
    code: error.code ?? String(error),
    ...(error.code === 'COMMIT_UNKNOWN' && { message: error.message }),
  }));
  const call = `${at}: ${name}`;
  return { actual: { call, result: actual }, expected: { call, result: expected } };
}

test.each(seeds)('random calls give what a Map gives (SEED=%i)', async (seed) => {
  const random = new SeededRandom(seed);
  // A refusal after a lost attempt has no single right result: see the next test.
  const network = new LossyFetch(new SeededRandom(seed + 1), REFUSED_TAG);
  const kv = new KvClient(store.endpoints, { fetch: network.fetch, timeout: '1m' });
  const models: RandomCalls[] = [];
  // Two namespaces share the connection, and have the same keys.
  for (const name of ['one', 'two']) {
    const own = kv.namespace(`${name}-${seed}`);
    models.push(new RandomCalls(own, random, (await own.lease('1h')).id));
  }
  const outcomes: ReturnType<typeof outcomeOf>[] = [];
  const check = async (): Promise<void> => {
    for (const { actual, expected } of await Promise.all(outcomes.splice(0))) {
      expect(actual).toEqual(expected);
    }
  };
  try {
    for (let at = 0; at < CALLS; at++) {
      const model = models[random.below(4) === 0 ? 1 : 0] as RandomCalls;
      outcomes.push(outcomeOf(model.next(), at));
      const pause = random.below(40);
      if (pause === 0) await check();
      else if (pause < 3) await outcomes.at(-1);
      else if (pause < 9) await nextTurn();
    }
    await check();
    await network.drain();
    outcomes.push(...models.map((model) => outcomeOf(model.listing(), CALLS)));
    await check();
    expect(network.lost).toBeGreaterThan(0);
  } finally {
    await kv.close();
    await network.drain();
  }
});

test('a refusal after a lost attempt leaves all writes of that request unknown', async () => {
  let attempts = 0;
  const kv = new KvClient(store.endpoints, {
    fetch: (url, request) =>
      attempts++ === 0 ? Promise.reject(new Error('the connection broke')) : fetch(url, request),
  });
  const unknown = { reason: { code: 'COMMIT_UNKNOWN', cause: { code: 'INVALID_ARGUMENT' } } };
  const puts = [kv.put('valid', 1), kv.put('invalid', 1, { tags: { [REFUSED_TAG]: '' } })];
  expect(await Promise.allSettled(puts)).toMatchObject([unknown, unknown]);
});

test('calls on one key that are not awaited take effect in their order', async () => {
  const kv = new KvClient(store.endpoints);
  await Promise.all(Array.from({ length: 600 }, (_, i) => kv.put('k', i + 1)));
  expect((await kv.get('k'))?.value).toBe(600);
  const puts = [1, 2, 3].map((value) => kv.put('k', value));
  await nextTurn();
  await Promise.all([...puts, kv.delete('k')]);
  expect(await kv.get('k')).toBeUndefined();
  const counters = Array.from({ length: 20 }, (_, i) => `counter/${i}`);
  await Promise.all(counters.flatMap((key) => [kv.increment(key), kv.expire(key, '1h')]));
  expect((await kv.getMany(counters)).filter((entry) => !entry?.expiresAt)).toEqual([]);
});
