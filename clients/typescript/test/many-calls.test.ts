/** What many calls at once share, and what ends a call whose function hangs. */
import { getEventListeners } from 'node:events';
import { CallOrder } from '../src/calls/call-order.ts';
import { unfinishedWrites } from '../src/calls/unfinished-writes.ts';
import type { Transport } from '../src/http/transport.ts';
import { KvClient } from '../src/index.ts';
import { sleep } from '../src/runtime/timer.ts';
import { ScriptedStore } from './scripted-store.ts';

const namespace = 'default';
const transport = {} as Transport;
const newOrder = () => new CallOrder(transport);

test('a transaction learns exactly the writes that were unfinished when it was called', () => {
  const order = newOrder();
  const keys = Array.from({ length: 50 }, (_, n) => `key/${n}`);
  const unfinished: { readonly key: string; readonly leave: () => void }[] = [];
  const moments = [];
  for (let step = 0; step < 1_000; step++) {
    const key = keys[(step * step) % keys.length] as string;
    const claim =
      step % 7 === 0 ? { keys: [], range: { start: key, end: `${key}\0` } } : { keys: [key] };
    unfinished.push({ key, leave: order.enqueue({ namespace, isWrite: true, ...claim }).leave });
    while (unfinished.length > step % 23) unfinished.shift()?.leave();
    const expected = keys.filter((each) => unfinished.some((write) => write.key === each));
    moments.push({ expected, writes: unfinishedWrites({ order, transport }, namespace) });
  }
  for (const { expected, writes } of moments)
    expect(keys.filter((key) => writes.includes(key))).toEqual(expected);
});

test('a call waits for a range write on its key, and is compared with a bounded number of them', () => {
  const order = newOrder();
  const places = Array.from({ length: 1_000 }, (_, n) =>
    order.enqueue({ namespace, keys: [], range: { prefix: `${n}/` }, isWrite: true }),
  );
  const earlierOf = new Map(places.map(({ completion, earlier }) => [completion, earlier]));
  const awaited = new Set(order.enqueue({ namespace, keys: ['0/a'], isWrite: false }).earlier);
  for (const each of awaited) for (const earlier of earlierOf.get(each) ?? []) awaited.add(earlier);
  expect(awaited).toContain(places[0]?.completion);
  const all = order.enqueue({ namespace, keys: [], range: {}, isWrite: true });
  expect(all.earlier.length).toBeLessThan(200);
});

test('waits that share a signal add one listener to it, and leave none', async () => {
  const { signal } = new AbortController();
  const waits = Array.from({ length: 100 }, () => sleep(1, signal));
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  await Promise.all(waits);
  expect(getEventListeners(signal, 'abort')).toHaveLength(0);
});

describe.each(['transact', 'update'] as const)('%s with a function that hangs', (method) => {
  let store: ScriptedStore;
  beforeAll(async () => {
    store = await ScriptedStore.start(() => ({ status: 404, code: 'KEY_NOT_FOUND' }));
  });
  afterAll(() => store.close());

  const call = (onRun: () => void, options: object) => {
    const kv = new KvClient(store.address, { timeout: '1m' });
    const hang = () => new Promise<never>(onRun);
    return method === 'transact' ? kv.transact(hang, options) : kv.update('a', hang, options);
  };

  test('ends at its signal', async () => {
    const stopping = new AbortController();
    const stop = () => stopping.abort(new Error('stopped'));
    await expect(call(stop, { signal: stopping.signal })).rejects.toThrow('stopped');
  });

  test('ends at its timeout', async () => {
    const ended = call(() => undefined, { timeout: '200ms' });
    await expect(ended).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
  });
});
