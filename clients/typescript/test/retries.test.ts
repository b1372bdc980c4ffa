/** Calls over gateways that fail: every call ends, and no retry writes twice. */
import { KvClient, KvError } from '@kvstore/client';
import { type Asked, type Scripted, ScriptedStore } from './scripted-store.ts';

const WRITTEN = { key: 'a', version: 1, revision: 7 };
const NO_LEADER = { status: 503, code: 'NO_LEADER' };
const NOT_PRIMARY = { status: 503, code: 'NOT_PRIMARY' };

const stores: ScriptedStore[] = [];
afterEach(() => {
  for (const store of stores.splice(0)) store.close();
});

async function storeThat(
  answer: (asked: Asked, count: number) => Scripted,
): Promise<ScriptedStore> {
  const store = await ScriptedStore.start(answer);
  stores.push(store);
  return store;
}

async function errorOf(call: Promise<unknown>): Promise<KvError> {
  const error: unknown = await call.then(
    () => new Error('the call succeeded'),
    (thrown: unknown) => thrown,
  );
  if (!KvError.is(error)) throw error;
  return error;
}

test('every attempt of a write sends the same request', async () => {
  const answers: Scripted[] = [NO_LEADER, 'drop', { status: 429, code: 'OVERLOADED' }, WRITTEN];
  const store = await storeThat((_asked, count) => answers[count] ?? WRITTEN);
  const written = await new KvClient(store.address).put('a', 'x', { ifRevision: 3 });
  expect(written.revision).toBe(7);
  const keys = store.asked.map(({ headers }) => headers['idempotency-key']);
  expect(keys).toHaveLength(4);
  expect(new Set(keys).size).toBe(1);
  expect(store.asked.map(({ headers }) => headers['if-match'])).toEqual(Array(4).fill('"3"'));
});

test('a watch waits for a store that is not ready, and fails if a ready one refuses its socket', async () => {
  let probes = 0;
  const store = await storeThat(({ path }) =>
    path === '/readyz' && ++probes <= 3 ? NO_LEADER : {},
  );
  await using kv = new KvClient(store.address);
  const error = await errorOf(kv.watch('a').ready);
  expect(error.message).toContain('not the WebSocket of watches');
  expect(probes).toBeGreaterThanOrEqual(6);
});

test('a watch fails if the certificate of the store is not trusted', async () => {
  const store = await storeThat(() => ({}));
  const cause = { code: 'SELF_SIGNED_CERT_IN_CHAIN' };
  const fetch = () => Promise.reject(new TypeError('fetch failed', { cause }));
  await using kv = new KvClient(store.address, { fetch });
  expect((await errorOf(kv.watch('a').ready)).message).toContain(cause.code);
});

test("an error has the store's last answer, also if the last try got none", async () => {
  const problem = { ...NO_LEADER, detail: 'There is no majority.', retryable: true };
  const headers = { 'content-type': 'application/problem+json' };
  const answers = [Response.json(problem, { status: 503, headers })];
  const refused = new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
  const fetch = async () => answers.pop() ?? Promise.reject(refused);
  const kv = new KvClient((await storeThat(() => ({}))).address, { fetch, timeout: '500ms' });
  expect((await errorOf(kv.get('a'))).message).toContain(problem.detail);
});

test('two writes have different idempotency keys', async () => {
  const store = await storeThat(() => WRITTEN);
  const kv = new KvClient(store.address);
  await kv.put('a', 'x');
  await kv.put('a', 'x');
  const [one, other] = store.asked.map(({ headers }) => headers['idempotency-key']);
  expect(one).not.toBe(other);
});

test("a generated idempotency key lasts as long as the call can be retried, and a caller's key is unchanged", async () => {
  const store = await storeThat(() => WRITTEN);
  const kv = new KvClient(store.address, { timeout: '9m' });
  await kv.put('a', 'x');
  await kv.put('a', 'x', { timeout: '1h' });
  await kv.put('a', 'x', { timeout: '7d' });
  await kv.put('a', 'x', { idempotencyKey: 'mine' });
  const keys = store.asked.map(({ headers }) => headers['idempotency-key']);
  expect(keys).toEqual([
    expect.stringMatching(/;ttl=10m$/),
    expect.stringMatching(/;ttl=61m$/),
    expect.stringMatching(/;ttl=1440m$/),
    'mine',
  ]);
});

test('another gateway takes over from one that is gone', async () => {
  const gone = await storeThat(() => WRITTEN);
  const store = await storeThat(() => WRITTEN);
  gone.close();
  const kv = new KvClient([gone.address, store.address]);
  for (let i = 0; i < 20; i++) await kv.put('a', 'x', { ifExists: true });
  expect(store.asked).toHaveLength(20);
});

test('a paused gateway uses up only part of the timeout', async () => {
  const paused = await storeThat(() => 'hang');
  const store = await storeThat(() => WRITTEN);
  const kv = new KvClient([paused.address, store.address], { timeout: '12s' });
  const done = await Promise.all([
    kv.put('a', 'x', { ifExists: true }),
    kv.put('b', 'x', { ifExists: true }),
  ]);
  expect(done.map(({ revision }) => revision)).toEqual([7, 7]);
  expect(paused.asked.length).toBeGreaterThan(0);
});

test('a write that may have been applied is not later reported as refused', async () => {
  const store = await storeThat((_asked, count) => (count === 0 ? 'drop' : NO_LEADER));
  const error = await errorOf(new KvClient(store.address).put('a', 'x', { timeout: '300ms' }));
  expect(error.code).toBe('COMMIT_UNKNOWN');
});

test('only the retry of a write that may have been applied sends its age', async () => {
  const answers: Scripted[] = [NO_LEADER, 'hang', NO_LEADER];
  const answer = (): Scripted => answers.shift() ?? WRITTEN;
  const asked: Asked[] = [];
  const both = await Promise.all(
    [0, 1].map(() => storeThat((each) => (asked.push(each), answer()))),
  );
  const kv = new KvClient(
    both.map(({ address }) => address),
    { timeout: '3s' },
  );
  await kv.put('a', 'x');
  const ages = asked.map(({ headers }) => headers['kv-retry-age']);
  expect(ages.slice(0, 2)).toEqual([undefined, undefined]);
  // The age counts from the start of the attempt that got no answer.
  expect(ages.slice(2).map((age) => Number(age) >= 500)).toEqual([true, true]);
});

test('a retry that a promoted region refuses is not sent again', async () => {
  const refusal = { status: 504, code: 'COMMIT_UNKNOWN', promoted: true };
  const store = await storeThat((_asked, count) => (count === 0 ? 'drop' : refusal));
  const error = await errorOf(new KvClient(store.address).put('a', 'x'));
  expect([error.code, store.asked.length]).toEqual(['COMMIT_UNKNOWN', 2]);
});

test('calls go to the region that is primary, and follow when that changes', async () => {
  let primary = 1;
  const regions = await Promise.all(
    [0, 1].map((region) => storeThat(() => (region === primary ? WRITTEN : NOT_PRIMARY))),
  );
  const kv = new KvClient(regions.map(({ address }) => address));
  for (let i = 0; i < 5; i++) await kv.put('a', 'x');
  expect(regions.map(({ asked }) => asked.length)).toEqual([1, 5]);
  primary = 0;
  for (let i = 0; i < 5; i++) await kv.put('a', 'x');
  expect(regions.map(({ asked }) => asked.length)).toEqual([6, 6]);
});

test('a read whose answers are lost is refused with the reason', async () => {
  const store = await storeThat(() => 'drop');
  const error = await errorOf(new KvClient(store.address).get('a', { timeout: '300ms' }));
  // The last attempt may be cut short by the call's timeout.
  expect(['UNAVAILABLE', 'DEADLINE_EXCEEDED']).toContain(error.code);
  expect(error.message).toContain(store.address);
});

test('without retries, each response is reported unchanged', async () => {
  const answers: Scripted[] = [NO_LEADER, 'drop'];
  const store = await storeThat((_asked, count) => answers[count] ?? WRITTEN);
  const kv = new KvClient(store.address, { retry: false });
  expect((await errorOf(kv.put('a', 'x'))).code).toBe('NO_LEADER');
  expect((await errorOf(kv.put('a', 'x'))).code).toBe('COMMIT_UNKNOWN');
  expect((await kv.put('a', 'x')).revision).toBe(7);
  const gone = await storeThat(() => WRITTEN);
  gone.close();
  const late = new KvClient(gone.address, { retry: false });
  expect((await errorOf(late.put('a', 'x'))).code).toBe('UNAVAILABLE');
});

test('an invalid request fails immediately', async () => {
  const store = await storeThat(() => ({ status: 400, code: 'INVALID_ARGUMENT' }));
  expect((await errorOf(new KvClient(store.address).put('a', 'x'))).code).toBe('INVALID_ARGUMENT');
  expect(store.asked).toHaveLength(1);
});

test('the error for a response that is not from a store names the address', async () => {
  const store = await storeThat(() => ({ status: 400, code: 'INVALID_ARGUMENT' }));
  const kv = new KvClient(store.address, {
    retry: false,
    fetch: () => Promise.resolve(new Response('<h1>Bad Gateway</h1>', { status: 502 })),
  });
  const read = await errorOf(kv.get('a'));
  expect(read).toMatchObject({ code: 'UNAVAILABLE', retryable: true });
  expect(read.message).toContain('answered 502');
  expect((await errorOf(kv.put('a', 'x'))).code).toBe('COMMIT_UNKNOWN');
});

test('a signal aborts a call with its reason, both before it starts and in flight', async () => {
  const store = await storeThat(() => 'hang');
  const kv = new KvClient(store.address);
  const reason = new Error('enough');
  await expect(kv.get('a', { signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
  const later = new AbortController();
  const read = kv.get('a', { signal: later.signal });
  const listing = kv.count('', { signal: later.signal });
  setImmediate(() => later.abort(reason));
  await expect(read).rejects.toBe(reason);
  await expect(listing).rejects.toBe(reason);
});

test('addresses are checked before anything is sent', () => {
  for (const wrong of ['', 'ftp://x', 'http://a b', 'http://x/?a=1', 'http://me:secret@x']) {
    expect(() => new KvClient(wrong)).toThrow(KvError);
  }
  expect(() => new KvClient([])).toThrow('at least one gateway');
  expect(() => new KvClient('x:80', { timeout: '5 s' })).toThrow('not a duration');
});
