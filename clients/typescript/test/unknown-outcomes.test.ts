/** A write whose answer was lost is never reported as refused, and never sent as a new write. */
import { KvClient, type KvClientOptions } from '@kvstore/client';

type Reply = () => Response;

const UNKNOWN = { code: 'COMMIT_UNKNOWN', retryable: false };
const PROBLEM = { 'content-type': 'application/problem+json' };

const lost: Reply = () => {
  throw new Error('the connection broke');
};
const written: Reply = () => Response.json({ version: 1, revision: 7 });

function fromProxy(status: number, headers = {}): Reply {
  return () => new Response('<h1>Proxy</h1>', { status, headers });
}

function fromStore(code: string, members = {}): Reply {
  return () => Response.json({ code, detail: code, ...members }, { status: 400, headers: PROBLEM });
}

/** The last reply is repeated. */
function clientWith(replies: readonly Reply[], options: KvClientOptions = {}) {
  const sent: Readonly<Record<string, string>>[] = [];
  const kv = new KvClient('store.invalid', {
    timeout: '1m',
    fetch: async (_url, { headers }) => {
      sent.push(headers);
      return (replies[Math.min(sent.length, replies.length) - 1] as Reply)();
    },
    ...options,
  });
  return { kv, sent };
}

test.each<[string, Reply[]]>([
  ["a proxy's 403", [lost, fromProxy(403)]],
  ["a proxy's 404", [lost, fromProxy(404)]],
  ["a proxy's 408", [fromProxy(408), fromProxy(403)]],
  ["a proxy's 429", [lost, fromProxy(429, { 'retry-after': '3600' })]],
  ["a proxy's problem", [lost, () => Response.json({}, { status: 403, headers: PROBLEM })]],
  ['an unreadable success', [fromProxy(200), fromProxy(403)]],
  ['PERMISSION_DENIED', [lost, fromStore('PERMISSION_DENIED')]],
  ['UNAUTHENTICATED', [lost, fromStore('UNAUTHENTICATED')]],
  ['SCHEMA_VIOLATION', [lost, fromStore('SCHEMA_VIOLATION')]],
  ['INTERNAL', [fromStore('INTERNAL')]],
])('a batch that may have been applied is not split after %s', async (_name, replies) => {
  const { kv, sent } = clientWith(replies);
  const results = await Promise.allSettled([kv.increment('a'), kv.increment('b')]);
  expect(results).toMatchObject([{ reason: UNKNOWN }, { reason: UNKNOWN }]);
  expect(new Set(sent.map((headers) => headers['idempotency-key'])).size).toBe(1);
});

test('a failed condition is final only if an idempotency key remembers it', async () => {
  const replies = [lost, fromStore('CONDITION_FAILED')];
  const put = clientWith(replies).kv.put('a', 1, { ifRevision: 3 });
  await expect(put).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
  const removal = clientWith(replies).kv.call('RoleDelete', { role: 'a' });
  await expect(removal).rejects.toMatchObject(UNKNOWN);
});

test('a retried revocation that finds no lease may have deleted its keys', async () => {
  const replies = [lost, fromStore('LEASE_NOT_FOUND')];
  const revocation = clientWith(replies).kv.call('LeaseRevoke', { lease: 1 });
  await expect(revocation).rejects.toMatchObject(UNKNOWN);
  const lease = await clientWith([() => Response.json({ lease: 1 }), ...replies]).kv.lease('1h');
  await expect(lease.release()).resolves.toBeUndefined();
});

test('an item that only the retry of a batch refuses has an unknown outcome', async () => {
  const results = [{ status: 'ok' }, { code: 'CONDITION_FAILED' }, { code: 'PERMISSION_DENIED' }];
  const { kv } = clientWith([lost, () => Response.json({ results, revision: 7 })]);
  const reply = await kv.call('BatchDelete', { keys: ['a', 'b', 'c'] });
  expect(reply.results?.map(({ code }) => code)).toEqual([
    undefined,
    'CONDITION_FAILED',
    'COMMIT_UNKNOWN',
  ]);
});

test('a range delete whose retry is refused still names the part that was done', async () => {
  const { kv } = clientWith([fromStore('COMMIT_UNKNOWN', { deleted: 9 }), lost, fromProxy(403)]);
  await expect(kv.deleteRange('a')).rejects.toMatchObject({ ...UNKNOWN, details: { deleted: 9 } });
});

test('a range delete reports the highest count of its attempts', async () => {
  const after = (deleted: number) =>
    fromStore('COMMIT_UNKNOWN', { deleted, detail: `${deleted} keys were deleted` });
  const outOfTime = fromStore('COMMIT_UNKNOWN', { deleted: 1, retry_after_seconds: 3_600 });
  for (const last of [outOfTime, fromProxy(403)]) {
    const { kv } = clientWith([after(5), after(9), after(2), last]);
    await expect(kv.deleteRange('a')).rejects.toMatchObject({
      ...UNKNOWN,
      message: expect.stringContaining('9 keys were deleted'),
      details: { deleted: 9 },
    });
  }
});

test('the count of a range delete does not hide a failover', async () => {
  const replies = [{ deleted: 9 }, { promoted: true }].map((members) =>
    fromStore('COMMIT_UNKNOWN', members),
  );
  await expect(clientWith(replies).kv.deleteRange('a')).rejects.toMatchObject({
    details: { deleted: 9, promoted: true },
  });
});

test("a proxy's 429 is retried after its Retry-After, unless that is past the timeout", async () => {
  const startedAt = performance.now();
  await clientWith([fromProxy(429, { 'retry-after': '1' }), written]).kv.put('a', 1);
  expect(performance.now() - startedAt).toBeGreaterThan(900);
  const inAnHour = new Date(Date.now() + 3_600_000).toUTCString();
  const { kv } = clientWith([fromProxy(429, { 'retry-after': inAnHour }), written]);
  await expect(kv.put('a', 1)).rejects.toMatchObject({ code: 'UNAVAILABLE', retryable: true });
});

test('unknownOutcomeTimeout extends only a write that may have been applied', async () => {
  const options = { timeout: '1ms', unknownOutcomeTimeout: '1h' } as const;
  const { kv, sent } = clientWith([lost, lost, written], options);
  await kv.put('a', 1);
  expect([...new Set(sent.map((headers) => headers['idempotency-key']))]).toEqual([
    expect.stringMatching(/;ttl=62m$/),
  ]);
  const refused = clientWith([fromStore('NO_LEADER', { retryable: true }), written], options);
  await expect(refused.kv.put('a', 1)).rejects.toMatchObject({ code: 'NO_LEADER' });
});
