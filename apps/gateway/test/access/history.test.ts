/** For guests and people with rights by claims, history ends two minutes ago. */
import 'reflect-metadata';
import type { KvClient, KvError, OperationName } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { JsonStream } from '../../test-support/etcd-stream.ts';
import { ask } from '../../test-support/graphql-client.ts';
import { type Login, loginOf, PeopleHarness } from '../../test-support/people-harness.ts';

const TWO_MINUTES = 120_001;
const TOO_OLD = { code: 'REVISION_COMPACTED', message: expect.stringContaining('kvstore:history') };

const base64 = (text: string) => Buffer.from(text).toString('base64');

let store: PeopleHarness;

beforeEach(async () => {
  store = await new PeopleHarness().start();
});
afterEach(() => store.close());

function pass(ms: number): void {
  store.gateway.client.nowMs += ms;
}

/** Writes two secrets, and then overwrites one and deletes the other. */
async function replaceSecrets(folder: string, kv = store.admin) {
  await store.admin.addIndex('team', { prefix: folder, fields: ['/team'] });
  const kept = await kv.put(`${folder}kept`, { team: 'a' });
  await kv.put(`${folder}deleted`, { team: 'a', secret: 1 });
  const { revision: before } = await kv.put(`${folder}phone`, { team: 'a', secret: 2 });
  await kv.delete(`${folder}deleted`);
  const { revision: after } = await kv.put(`${folder}phone`, { team: 'a' });
  return { first: kept.revision, before, after };
}

/** The requests that read a folder as it was at a revision. */
function readsAt(prefix: string, revision: number): [OperationName, object][] {
  const position = `${revision - 1}.0.0.`;
  return [
    ['Get', { key: `${prefix}phone`, revision }],
    ['List', { prefix, revision }],
    ['List', { prefix, revision, count_only: true }],
    ['IndexQuery', { name: 'team', prefix, eq: ['a'], revision }],
    ['Usage', { prefix, revision }],
    ['Aggregate', { prefix, field: '/secret', revision }],
    ['SeriesGet', { name: `${prefix}series`, revision }],
    ['Changes', { prefix, after: String(revision) }],
    ['MirrorRead', { mirror: '00000000000c2', only_namespace: 'default', prefix, position }],
  ];
}

async function codesOf(kv: KvClient, requests: [OperationName, object][]): Promise<string[]> {
  const codeOf = ([name, request]: [OperationName, object]) =>
    kv.call(name, request as never).then(
      () => 'OK',
      (error: Error & { code: string }) =>
        error.code === 'REVISION_COMPACTED' ? error.code : `${name}: ${error.message}`,
    );
  return [...new Set(await Promise.all(requests.map(codeOf)))];
}

/** Reads server-sent events until they contain `end`, or the answer is complete. */
async function watchUntil(headers: Login, query: string, end: string, onOpen = async () => {}) {
  const { body } = await fetch(`http://${store.address}/api/v1/watch/${query}`, { headers });
  await onOpen();
  let text = '';
  for await (const part of body!.pipeThrough(new TextDecoderStream())) {
    text += part;
    if (text.includes(end)) break;
  }
  return text;
}

describe.each([
  { who: 'a guest', folder: 'public/', role: 'visitor', keys: 'public/*', sub: undefined },
  { who: 'a person', folder: 'users/ann/', role: 'member', keys: 'users/${sub}/*', sub: 'ann' },
])('$who', ({ folder, role, keys, sub }) => {
  const phone = `${folder}phone`;
  let login: Login;
  let kv: KvClient;

  beforeEach(async () => {
    login = sub === undefined ? {} : await loginOf(sub);
    kv = store.as(login);
  });

  test('reads a replaced state for two minutes, however old it is, and then only with kvstore:history', async () => {
    await store.admin.put('other', '');
    pass(3_600_000);
    const { before, after } = await replaceSecrets(folder);
    pass(100_000);
    expect(await codesOf(kv, readsAt(folder, before))).toEqual(['OK']);
    pass(TWO_MINUTES - 100_000);
    expect(await codesOf(kv, readsAt(folder, before))).toEqual(['REVISION_COMPACTED']);
    expect(await codesOf(kv, readsAt(folder, after).slice(0, -1))).toEqual(['OK']);
    expect(await codesOf(store.admin, readsAt(folder, before))).toEqual(['OK']);
    await store.setRole(role, `kvstore:*:${keys}`, `kvstore:history:${folder}kept`);
    await expect(kv.call('List', { prefix: folder, revision: before })).rejects.toMatchObject({
      ...TOO_OLD,
      details: { oldest: after },
    });
    await store.setRole(role, `kvstore:*:${keys}`, `kvstore:history:${keys}`);
    expect(await codesOf(kv, readsAt(folder, before))).toEqual(['OK']);
  });

  test('reads at a time for two minutes, and learns nothing about earlier times', async () => {
    const startMs = store.gateway.client.nowMs;
    const listAt = (ms: number, prefix = folder) =>
      kv.call('List', { prefix, time: new Date(startMs + ms).toISOString() });
    const refusalAt = (ms: number) => listAt(ms).catch(({ message }: KvError) => message);
    const { after } = await replaceSecrets(folder);
    pass(1_000);
    expect((await listAt(0)).revision).toBe(after);
    await expect(listAt(0, 'secret/')).rejects.toThrow('kvstore:list');
    const beforeHistory = await refusalAt(-1);
    expect(beforeHistory).toContain('kvstore:history');
    pass(TWO_MINUTES);
    // Its revision is still current, but an answer would show that nobody has written since.
    expect(await refusalAt(0)).toBe(beforeHistory);
    await store.admin.put(phone, {});
    pass(TWO_MINUTES + 10_000);
    await store.setRole(role, `kvstore:*:${keys}`, `kvstore:history:${folder}kept`);
    await expect(listAt(0)).rejects.toMatchObject(TOO_OLD);
    await store.setRole(role, `kvstore:*:${keys}`, `kvstore:history:${keys}`);
    expect((await listAt(0)).revision).toBe(after);
  });

  test('is not told where history begins in a namespace that it may not read', async () => {
    const read = kv.namespace('other').count('', { time: new Date(0) });
    await expect(read).rejects.toThrow('kvstore:read');
  });

  test('gets the versions of a key from the horizon on, also with an earlier cursor', async () => {
    const { after } = await replaceSecrets(folder);
    const { next_cursor: cursor = '' } = await kv.call('History', { key: phone, limit: 1 });
    pass(TWO_MINUTES);
    const revisionsOf = async (request: object) =>
      (await kv.call('History', { key: phone, ...request })).entries?.map((it) => it.mod_revision);
    expect(await revisionsOf({})).toEqual([after]);
    expect((await revisionsOf({ cursor })) ?? []).toEqual([]);
    expect((await revisionsOf({ key: `${folder}deleted` })) ?? []).toEqual([]);
    const { revision } = await store.admin.put(phone, {});
    const page = await kv.call('History', { key: phone, limit: 1 });
    expect(page).toMatchObject({ entries: [{ mod_revision: revision }], oldest: after });
    expect(await revisionsOf({ cursor: page.next_cursor })).toEqual([after]);
  });

  test('gets the revisions of a folder from the horizon on', async () => {
    const { after } = await replaceSecrets(folder);
    pass(TWO_MINUTES);
    const { revision } = await store.admin.put(phone, {});
    const page = await kv.call('Revisions', { prefix: folder });
    expect(page).toMatchObject({ revisions: [{ revision }], oldest: after });
  });

  test('continues an old listing in the present, and reads only kept versions in a batch', async () => {
    await store.admin.put(`${folder}a`, '');
    await store.admin.put(phone, 'secret');
    const page = await kv.call('List', { prefix: folder, limit: 1 });
    await store.admin.put(phone, 'new');
    pass(TWO_MINUTES);
    const next = (cursor: unknown) => kv.call('List', { prefix: folder, cursor: String(cursor) });
    const refusal = (await next(page.next_cursor).catch((error: unknown) => error)) as KvError;
    expect(refusal).toMatchObject(TOO_OLD);
    expect(await next(refusal.details['next_cursor'])).toMatchObject({
      entries: [{ value: 'new' }],
    });
    const batch = { keys: [`${folder}a`, phone], revision: page.revision ?? 0 };
    expect((await kv.call('BatchGet', batch)).results).toMatchObject([
      { status: 'ok' },
      { status: 'error' },
    ]);
  });

  test('cannot watch from before the horizon, and a view starts over', async () => {
    const { first } = await replaceSecrets(folder);
    pass(TWO_MINUTES);
    for (const options of ['', '&previous=true', '&limit=5', '&index=team']) {
      const text = await watchUntil(login, `${folder}?from_revision=${first}${options}`, 'oldest');
      expect(text).toContain('kvstore:history');
      expect(text).not.toContain('secret');
    }
    const view = await watchUntil(login, `${folder}?from_revision=${first}&current=true`, phone);
    expect(view).toContain(`${folder}kept`);
    expect(view).not.toContain('secret');
  });

  test('resumes a watch on a quiet store, and gets the value that a change has just replaced', async () => {
    const { revision } = await store.admin.put(phone, 'old');
    pass(3_600_000);
    const query = `${folder}?from_revision=${revision}&previous=true`;
    const change = async () => void (await store.admin.put(phone, 'new'));
    expect(await watchUntil(login, query, '"old"', change)).toContain('"new"');
    expect(await watchUntil(login, query, '"old"')).toContain('"new"');
  });

  test('gets no replaced value from the retry of a transaction', async () => {
    await store.admin.put(phone, 'secret');
    await store.admin.put(`${folder}kept`, 'kept');
    const transact = (key: string) =>
      kv.call('Transaction', {
        idempotency_key: `an idempotency key for ${key}`,
        operations: [
          { type: 'get', key },
          { type: 'put', key: `${folder}log`, value: '' },
        ],
      });
    const [, answer] = [await transact(phone), await transact(`${folder}kept`)];
    await store.admin.put(phone, 'new');
    expect(JSON.stringify(await transact(phone))).toContain('secret');
    pass(TWO_MINUTES);
    await expect(transact(phone)).rejects.toMatchObject({ ...TOO_OLD, code: 'COMMIT_UNKNOWN' });
    expect(await transact(`${folder}kept`)).toEqual(answer);
  });

  test('has the same horizon in GraphQL', async () => {
    const { before } = await replaceSecrets(folder);
    const query = `{ key(key: "${phone}", revision: ${before}) { text } }`;
    const read = async () => (await ask(store.gateway, query, {}, { headers: login })).answer.text;
    expect(await read()).toContain('secret');
    pass(TWO_MINUTES);
    expect(await read()).toContain('REVISION_COMPACTED');
  });

  test('finds the etcd port compacted at the horizon, and a Txn changes nothing', async () => {
    const { before, after } = await replaceSecrets(folder, store.admin.namespace('etcd'));
    pass(TWO_MINUTES);
    const compacted = { message: expect.stringContaining('has been compacted') };
    const range = { key: base64(phone), revision: before };
    expect(await store.etcd.post('kv/range', range, login)).toMatchObject(compacted);
    const success = [{ request_put: { key: base64(`${folder}log`) } }, { request_range: range }];
    expect(await store.etcd.post('kv/txn', { success }, login)).toMatchObject(compacted);
    expect(await store.admin.namespace('etcd').get(`${folder}log`)).toBeUndefined();
    const stream = new JsonStream(store.etcd, 'watch', login);
    stream.send({ create_request: { key: base64(phone), start_revision: before } });
    await stream.next();
    expect(JSON.stringify(await stream.next())).toContain(`"compact_revision":"${after + 1}"`);
    stream.close();
  });
});

test('the horizon moves in an idle store, whose log time stands still', async () => {
  const { before } = await replaceSecrets('public/');
  const { client } = store.gateway;
  client.readGatewayClock = () => client.nowMs + TWO_MINUTES;
  expect(await codesOf(store.as({}), readsAt('public/', before))).toEqual(['REVISION_COMPACTED']);
});

test('a gateway that does not know the log time yet goes by the last entry', async () => {
  const { before } = await replaceSecrets('public/');
  pass(TWO_MINUTES);
  store.gateway.client.readGatewayClock = () => 0;
  expect(await codesOf(store.as({}), readsAt('public/', before))).toEqual(['REVISION_COMPACTED']);
});

test('the horizon is found among many revisions, also after a compaction', async () => {
  await store.admin.put('public/a', '');
  await store.gateway.client.compact();
  const revisions: number[] = [];
  for (let n = 0; n < 40; n++) {
    revisions.push((await store.admin.put('public/a', String(n))).revision);
    pass(10_000);
    const { oldest } = await store.as({}).call('History', { key: 'public/a' });
    if (n >= 11) expect(oldest).toBe(revisions[n - 11]);
  }
});

test('a watch that replays old changes ends when its caller loses kvstore:history', async () => {
  const { first } = await replaceSecrets('public/');
  pass(TWO_MINUTES);
  await store.setRole('visitor', 'kvstore:*:public/*', 'kvstore:history');
  const { calls, stores } = store.gateway.gateway.service;
  const { client } = stores.of((await calls.authenticate(undefined)) as never);
  const range = { kind: 'prefix', namespace: 'default', prefix: Buffer.from('public/') } as const;
  const told: string[] = [];
  client.watch(
    { range, after: first as never, timeoutMs: 60_000 },
    {
      open: () => undefined,
      deliver: () => told.push('change') === 0,
      end: ({ code }) => told.push(code),
    },
  );
  await eventually('the watch is paused', () => told.length === 1);
  await store.setRole('visitor', 'kvstore:*:public/*');
  await eventually('the watch has ended', () => told.length === 2);
  expect(told).toEqual(['change', 'REVISION_COMPACTED']);
});

test('a sink of a person neither begins nor is read before the horizon', async () => {
  await store.setRole('member', 'kvstore:*:users/${sub}/*', 'cluster:write', 'cluster:read');
  const ann = store.as(await loginOf('ann'));
  const sink = { name: 'own', destination: 'pull', prefix: 'users/ann/' };
  await ann.call('SinkAdd', sink);
  const { first } = await replaceSecrets(sink.prefix);
  pass(TWO_MINUTES);
  const requests: [OperationName, object][] = [
    ['SinkAdd', { ...sink, name: 'other', after: String(first) }],
    ['SinkResume', { name: 'own', after: String(first) }],
    ['SinkResume', { name: 'own' }],
    ['Changes', { sink: 'own' }],
  ];
  expect(await codesOf(ann, requests)).toEqual(['REVISION_COMPACTED']);
  expect(JSON.stringify(await store.admin.call('Changes', { sink: 'own' }))).toContain('secret');
});
