/** The bound on a client's requests in flight. */
import { REQUESTS_IN_FLIGHT_MAX as MAX } from '../src/http/lane.ts';
import { type Fetch, KvClient, type KvClientOptions } from '../src/index.ts';

/** A client whose requests are answered only when the test says so. */
function heldClient(options: KvClientOptions = {}) {
  const held: { url: string; answer: () => void }[] = [];
  const sent: string[] = [];
  const fetch: Fetch = (url, { signal }) =>
    new Promise((resolve, reject) => {
      sent.push(url);
      held.push({
        url,
        answer: () => resolve(new Response('{}', { headers: { 'kv-revision': '1' } })),
      });
      signal.addEventListener('abort', () => reject(new Error('aborted')));
    });
  const kv = new KvClient('store.test', { fetch, ...options });
  const put = (key: string, given = {}) => kv.call('Put', { key, value: 'v' }, given);
  const burst = (count: number, given = {}) =>
    Array.from({ length: count }, (_, i) => put(`k${i}`, given));
  const answerAll = async () => {
    for (await turn(); held.length > 0; await turn()) {
      expect(held.length).toBeLessThanOrEqual(MAX);
      for (const { answer } of held.splice(0)) answer();
    }
  };
  return { kv, held, sent, put, burst, answerAll };
}

const turn = () => new Promise((resolve) => setImmediate(resolve));
const expectHeld = (held: readonly unknown[], count: number) =>
  turn().then(() => expect(held).toHaveLength(count));

test('a burst is sent in order, with a bounded number in flight', async () => {
  const { held, sent, burst, answerAll } = heldClient();
  const calls = burst(2_000);
  await expectHeld(held, MAX);
  await answerAll();
  await Promise.all(calls);
  expect(sent.map((url) => /k(\d+)\?/.exec(url)?.[1])).toEqual(calls.map((_, i) => String(i)));
});

test('long polls, renewals and reads that wait for a revision neither starve others nor wait for them', async () => {
  const { kv, held, burst } = heldClient();
  const calls = [
    ...Array.from({ length: 2 * MAX }, (_, i) => [
      kv.call('Changes', { wait_seconds: 5 }),
      kv.call('LockAcquire', { name: `l${i}`, lease: 1, wait: true }),
    ]).flat(),
    ...Array.from({ length: MAX }, (_, i) => kv.call('Get', { key: `r${i}`, min_revision: 9 })),
    ...burst(MAX),
    kv.call('LeaseKeepAlive', { lease: 1 }),
  ];
  await expectHeld(held, calls.length);
  for (const { answer } of held) answer();
  await Promise.all(calls);
});

test('a call that ends in the queue is not sent, fails for certain, and frees no place', async () => {
  const { held, sent, put, burst, answerAll } = heldClient();
  const calls = burst(MAX);
  const controller = new AbortController();
  const aborted = put('aborted', { signal: controller.signal });
  await expect(put('late', { timeout: '20ms' })).rejects.toMatchObject({
    code: 'DEADLINE_EXCEEDED',
    message: expect.stringContaining('was not sent'),
  });
  controller.abort('enough');
  await expect(aborted).rejects.toBe('enough');
  await answerAll();
  await Promise.all(calls);
  expect(sent).toHaveLength(MAX);

  const next = burst(MAX + 1);
  await expectHeld(held, MAX);
  await answerAll();
  await Promise.all(next);
});

test('the default timeout of a queued call starts when it is sent', async () => {
  const { sent, put, burst, answerAll } = heldClient({ timeout: '10s', retry: false });
  const calls = [...burst(MAX), put('last')];
  await new Promise((resolve) => setTimeout(resolve, 300));
  await answerAll();
  await Promise.all(calls);
  // The store gets 90 % of what is left. With the wait deducted, that would be at most 8,730 ms.
  expect(Number(/timeout=(\d+)/.exec(sent.at(-1)!)?.[1])).toBeGreaterThan(8_730);
});
