/** The client's watch delivers whole revisions, resumes exactly once, and holds a bounded number of bytes. */
import 'reflect-metadata';
import { KvClient, type WatchBatch, type WatchOptions } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();
const sent: string[] = [];
let kv: KvClient;

class RecordingSocket extends WebSocket {
  override send(text: string): void {
    sent.push((JSON.parse(text) as { op: string }).op);
    super.send(text);
  }
}

beforeEach(() => {
  gateway.client.clear();
  sent.length = 0;
  const { address } = gateway;
  kv = new KvClient(address, { timeout: '60s', WebSocket: RecordingSocket });
});
afterEach(() => kv.close());

async function setPair(n: number): Promise<number> {
  return (await kv.atomic().set('c/host', n).set('c/port', n).commit()).revision;
}

function summaryOf({ events, ...others }: WatchBatch) {
  return { ...others, values: events.map((event) => event.type === 'put' && event.value) };
}

const STARTS: readonly WatchOptions[] = [
  {},
  { current: true },
  { current: true, onReset: () => undefined },
  { current: true, limit: 5 },
];

test('returning from the batches ends a read that waits', async () => {
  const batches = kv.watch('c/').batches();
  const waiting = batches.next();
  await batches.return();
  expect(await waiting).toMatchObject({ done: true });
});

test.each(STARTS)(
  'a reader with %j that restarts after each batch misses and repeats nothing',
  async (options) => {
    let fromRevision = await setPair(0);
    const expected = [];
    for (let n = 1; n <= 5; n++) expected.push({ revision: await setPair(n), values: [n, n] });
    const seen = [];
    while (seen.length < expected.length) {
      const watch = kv.watch('c/', { ...options, fromRevision });
      for await (const batch of watch.batches()) {
        fromRevision = batch.revision;
        if (batch.events.length === 0) continue;
        seen.push(summaryOf(batch));
        break;
      }
      expect(watch.revision).toBe(fromRevision);
    }
    expect(seen).toEqual(expected);
  },
);

test('a snapshot is one batch with reset, and each later revision is one, however late they are read', async () => {
  const first = await setPair(0);
  const watch = kv.watch('c/', { current: true });
  const witness = kv.watch('c/', { fromRevision: first });
  await watch.ready;
  const later = [await setPair(1), await setPair(2)];
  for await (const { revision } of witness) if (revision === later[1]) break;
  const seen = [];
  for await (const batch of watch.batches()) if (seen.push(summaryOf(batch)) === 3) break;
  expect(seen).toEqual([
    { revision: first, reset: true, values: [0, 0] },
    { revision: later[0], values: [1, 1] },
    { revision: later[1], values: [2, 2] },
  ]);
});

test.each(['abort', 'close', 'close of the client'])(
  '%s ends the loop before the next event',
  async (how) => {
    await setPair(0);
    const stopping = new AbortController();
    const watch = kv.watch('c/', { current: true, signal: stopping.signal });
    await watch.ready;
    const keys = [];
    for await (const { key } of watch) {
      keys.push(key);
      if (how === 'abort') stopping.abort();
      else if (how === 'close') watch.close();
      else await kv.close();
    }
    expect([keys, watch.revision]).toEqual([['c/host'], 0]);
  },
);

describe('with more unread bytes than a watch holds', () => {
  const KEYS = Array.from({ length: 70 }, (_, n) => `big/${100 + n}`);
  const VALUE = 'v'.repeat(300_000);

  test('the watch pauses, and resumes when they are read', async () => {
    const watch = kv.watch('big/');
    await watch.ready;
    for (const key of KEYS) await kv.put(key, VALUE);
    await eventually('the pause', () => sent.includes('unsubscribe'));
    const keys = [];
    for await (const { key } of watch) if (keys.push(key) === KEYS.length) break;
    expect(keys).toEqual(KEYS);
  });

  test.each([{}, { limit: 100 }])(
    'a snapshot with %j is ready, and arrives whole',
    async (query) => {
      for (const key of KEYS) await kv.put(key, VALUE);
      const watch = kv.watch('big/', { ...query, current: true });
      await watch.ready;
      const { value } = await watch.batches().next();
      expect(value?.events.map(({ key }) => key)).toEqual(KEYS);
    },
  );
});
