/** Sinks of a whole gateway with users: a webhook that misbehaves, owners who lose their rights, and readers that pull. */
import { createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { KvClient } from '@kvstore/client';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { ownerAccessCheck, ownerAuthorsCheck, SinkWorker } from '@kvstore/features/feed/api';
import { configuredDestinations, Dispatcher } from '@kvstore/features/sinks/worker';
import { AnswerBudget, eventOf } from '@kvstore/service';
import { eventually, realClock, realTimers } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';
import 'reflect-metadata';

interface CloudEvent {
  readonly id: string;
  readonly data: { readonly key: string };
}

const NO_LOG = { event: () => undefined };
const password = 'correct horse battery';
const key = randomBytes(32);
const ROLES = {
  admin: ['kvstore:*', 'cluster:*'],
  maker: ['cluster:write', 'kvstore:*:own/*'],
  reader: ['kvstore:*:pull/*'],
  other: ['kvstore:*:pull/*'],
};

const gateway = new GatewayHarness();
const as = (username?: keyof typeof ROLES): KvClient =>
  gateway.connect({ retry: false, ...(username && { user: { username, password } }) });
let admin: KvClient;
/** The first delivery of each event in the current test. */
const received = new Map<string, CloudEvent>();
const earlier = new Set<string>();
/** The delays that the delivery has waited. */
const waits = new Set<number>();
/** Returns whether the callback has handled the request. */
let misbehave: ((body: string, answer: ServerResponse) => unknown) | undefined;

const receiver = createServer((request, answer) => {
  const take = (bytes: Buffer): unknown => {
    const [body, { headers }] = [bytes.toString(), request];
    const signed = `${String(headers['webhook-id'])}.${String(headers['webhook-timestamp'])}.${body}`;
    const signature = `v1,${createHmac('sha256', key).update(signed).digest('base64')}`;
    if (headers['webhook-signature'] !== signature) return answer.writeHead(401).end();
    if (misbehave?.(body, answer)) return undefined;
    for (const event of JSON.parse(body) as CloudEvent[]) {
      if (!earlier.has(event.id)) received.set(event.id, event);
    }
    return answer.end();
  };
  buffer(request).then(take, () => undefined);
});

const hook = (more: object = {}) => ({
  name: 'hook',
  type: 'webhook',
  secret: '${SECRET}',
  max_event_size: '128KB',
  url: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/in?token=hidden`,
  ...more,
});
const env = { SECRET: `whsec_${key.toString('base64')}` };

beforeAll(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const destinations = await configuredDestinations([hook()], env, NO_LOG);
  const { client, metrics, log } = gateway;
  // Moves the store's clock ahead, so that claims are valid by the wall clock.
  client.nowMs = Date.now() + 3_600_000;
  const after = (ms: number, callback: () => void) => {
    waits.add(ms);
    return realTimers.after(ms / 20, callback);
  };
  gateway.sinks = new SinkWorker(
    ['hook'],
    ({ stores }) =>
      new Dispatcher({
        answers: new AnswerBudget(),
        gateway: 'gateway-1',
        cluster: 'dev',
        client,
        destinations,
        metrics,
        log,
        clock: realClock,
        timers: { ...realTimers, after },
        show: eventOf,
        ownerAuthorsCheckOf: (sink) => ownerAuthorsCheck(stores, sink),
        ownerAccessCheckOf: (sink) => ownerAccessCheck(stores, sink),
      }),
  );
  await gateway.start({}, [], userAuthenticator(gateway, { password: async () => true }));
  admin = as('admin');
  for (const [role, permissions] of Object.entries(ROLES)) {
    const by = role === 'admin' ? as() : admin;
    await by.call('RoleSet', { role, permissions });
    await by.call('UserSet', { username: role, roles: [role], password });
  }
  await as('maker').call('SinkAdd', { name: 'out', destination: 'hook', prefix: 'own/' });
});

beforeEach(() => {
  misbehave = undefined;
  for (const id of received.keys()) earlier.add(id);
  received.clear();
});

afterAll(async () => {
  await gateway.close();
  receiver.close().closeAllConnections();
});

const keys = (): string[] => [...received.values()].map(({ data }) => data.key);
const untilReceived = (key: string) => eventually(`${key} arrives`, () => keys().includes(key));

test('an event has the author and message of its revision', async () => {
  await admin.put('own/attributed', 1, { message: 'why\r\nx-header: 1' });
  await untilReceived('own/attributed');
  expect([...received.values()]).toMatchObject([
    { data: { author: 'admin', message: 'why\r\nx-header: 1' } },
  ]);
});

function metric(name: string): number {
  const family = gateway.metrics
    .families()
    .find((each) => each.name === `kvstore_gateway_sink_${name}`);
  return (family!.series[0] as { readonly value: number }).value;
}

async function untilState(state: string, detail = /^/): Promise<string> {
  let shown = '';
  await eventually(
    () => `the sink is ${state}: ${shown}`,
    async () => {
      const { sink } = await admin.call('SinkGet', { name: 'out' });
      shown = sink?.detail ?? '';
      return sink?.state === state && detail.test(shown);
    },
  );
  return shown;
}

test('events are signed CloudEvents, and a value that is too large for anyone is left out', async () => {
  misbehave = (body, answer) => body.length > 50_000 && answer.writeHead(413).end();
  const sizes = [16 * 1024 * 1024, 200_000, 60_000];
  for (const size of sizes) await admin.put(`own/${size}`, 'x'.repeat(size));
  await admin.put('elsewhere', '');
  const { revision } = await admin.put('own/small', 'é');
  await untilReceived('own/small');
  expect([...received.values()]).toMatchObject([
    ...sizes.map((size) => ({ data: { omitted_bytes: size } })),
    {
      specversion: '1.0',
      id: `00000000000c1:${revision}:0`,
      source: '/kvstore/dev',
      type: 'kvstore.put',
      subject: 'default/own/small',
      time: new Date(gateway.client.nowMs).toISOString(),
      data: { value: 'é', encoding: 'utf8', version: 1, mod_revision: revision },
    },
  ]);
});

test.each<[string, typeof misbehave, string, RegExp]>([
  [
    'redirects',
    (_, answer) => answer.writeHead(307, { location: '/else' }).end(),
    'failing',
    /307.*not followed/,
  ],
  ['wants a login', (_, answer) => answer.writeHead(401).end(), 'failing', /401: check/],
  ['hangs', () => true, 'failing', /no answer within 10 s/],
  ['fails', (_, answer) => answer.writeHead(503).end(), 'failing', /503/],
])(
  'a receiver that %s is named in the state, and misses nothing',
  async (_, fault, state, detail) => {
    misbehave = fault;
    await admin.put('own/a', '');
    expect(await untilState(state, detail)).not.toContain('hidden');
    expect(metric('failures_total')).toBeGreaterThan(0);
    misbehave = undefined;
    await untilReceived('own/a');
    await untilState('running');
  },
);

test('a retry waits as long as the receiver asks for', async () => {
  misbehave = (_, answer) => answer.writeHead(429, { 'retry-after': '17' }).end();
  await admin.put('own/a', '');
  await eventually('it waits', () => waits.has(17_000));
  misbehave = undefined;
  await untilReceived('own/a');
  await untilState('running');
});

test('an event that is refused for ever blocks those after it, until someone skips it', async () => {
  misbehave = (body, answer) => body.includes('own/bad') && answer.writeHead(422).end();
  const entries = ['a', 'bad', 'z'].map((name) => ({ key: `own/${name}`, value: '' }));
  await admin.call('BatchPut', { entries });
  const [, after = ''] = /sink resume out --after (\S+)`/.exec(await untilState('blocked')) ?? [];
  expect(keys()).toEqual(['own/a']);
  await admin.call('SinkResume', { name: 'out', after });
  await untilReceived('own/z');
  expect(keys()).toEqual(['own/a', 'own/z']);
});

test('a replay has new ids, so that a receiver does not drop it, and they are cursors too', async () => {
  const { revision } = await admin.put('own/again', '');
  await eventually('its cursor is stored', async () => {
    const { sink } = await admin.call('SinkGet', { name: 'out' });
    return sink?.lag === 0;
  });
  await admin.call('SinkResume', { name: 'out', after: String(revision - 1) });
  await eventually('it arrives twice', () => received.size === 2);
  expect(keys()).toEqual(['own/again', 'own/again']);
  const [, after = ''] = received.keys();
  expect(await admin.call('Changes', { after })).toMatchObject({
    next: `00000000000c1:${revision}`,
  });
});

test('a sink delivers nothing while its owner lacks read permission, not even events that it has already read', async () => {
  await as('maker').call('SinkResume', { name: 'out' });
  misbehave = (_, answer) => answer.writeHead(503).end();
  await admin.put('own/before', '');
  await untilState('failing');
  await admin.call('RoleSet', { role: 'maker', permissions: ['kvstore:*:own/some/*'] });
  const sinkOf = async () =>
    await gateway.client.query(
      { kind: 'definitions', prefix: [], resumeAt: undefined },
      LINEARIZABLE,
      1,
    );
  await eventually('the delivery knows it', async () => {
    const found = await sinkOf();
    return (
      found.kind === 'answered' &&
      Buffer.from(found.result.definitions[0]!.body).includes('"denied"')
    );
  });
  misbehave = undefined;
  await admin.put('own/after', '');
  await untilState('denied', /maker lacks kvstore:list/);
  const sinkProblems = async () =>
    (await admin.call('Status', {})).problems?.filter(({ code }) => code === 'sink');
  expect(await sinkProblems()).toMatchObject([
    { subject: 'out', text: expect.stringContaining('is denied') },
  ]);
  const before = metric('failures_total');
  await eventually('it has tried again', () => metric('failures_total') > before);
  expect(metric('failing')).toBe(1);
  expect(keys()).toEqual([]);
  await admin.call('SinkResume', { name: 'out' });
  await untilReceived('own/after');
  expect(keys()).toEqual(['own/before', 'own/after']);
  await eventually('the problem is gone', async () => (await sinkProblems())?.length === 0);
  await admin.call('SinkRemove', { name: 'out' });
});

test('a pull sink says that it has no reader, before the first read and minutes after the last', async () => {
  const name = 'unread';
  const shown = async () => (await admin.call('SinkGet', { name })).sink;
  const unread = { state: 'running', detail: expect.stringContaining('No reader') };
  await admin.call('SinkAdd', { name, destination: 'pull' });
  expect(await shown()).toMatchObject(unread);
  await admin.call('Changes', { sink: name });
  const read = await shown();
  expect([read?.detail, read?.read_at]).toEqual([undefined, expect.any(String)]);
  await admin.call('Changes', { sink: name });
  expect((await shown())?.read_at).toBe(read?.read_at);

  const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 4 * 60_000);
  try {
    expect(await shown()).toMatchObject(unread);
    await admin.call('Changes', { sink: name });
    expect((await shown())?.detail).toBeUndefined();
  } finally {
    clock.mockRestore();
  }
  await admin.call('SinkRemove', { name });
});

test('only its reader pulls a sink: the present keys, changes as they come, and the keys again after a gap', async () => {
  for (const name of ['a', 'b']) await admin.put(`pull/${name}`, '');
  const settings = { prefix: 'pull/', snapshot: true, on_gap: 'resync', reader: 'reader' };
  await admin.call('SinkAdd', { name: 'pulled', destination: 'pull', ...settings });
  const sink = { sink: 'pulled' };
  await expect(as('other').call('Changes', sink)).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
  });
  let after = '';
  const pull = async (count: number): Promise<string[]> => {
    const seen: string[] = [];
    while (seen.length < count) {
      const page = await as('reader').call('Changes', {
        ...sink,
        after,
        limit: 1,
        wait_seconds: 30,
      });
      seen.push(...(page.changes ?? []).map(({ type, key }) => `${type} ${key}`));
      after = page.next ?? '';
    }
    return seen;
  };
  expect(await pull(3)).toEqual(['reset pull/', 'put pull/a', 'put pull/b']);
  const [waited] = await Promise.all([pull(1), admin.delete('pull/a')]);
  expect(waited).toEqual(['delete pull/a']);
  await admin.put('pull/c', '');
  gateway.client.nowMs += 86_400_000;
  await gateway.client.compact();
  expect(await pull(3)).toEqual(['reset pull/', 'put pull/b', 'put pull/c']);
  await admin.call('SinkPause', { name: 'pulled' });
  await expect(pull(1)).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
});

test.each([
  { name: 'all', range: {}, limit: 1_000 },
  { name: 'all-by-one', range: {}, limit: 1 },
  { name: 'some', range: { prefix: 'pull/' }, limit: 1 },
  { name: 'none', range: { only_namespace: 'empty' }, limit: 1_000 },
])(
  'the reader of $name gets each event once, and its sink passes the snapshot',
  async ({ name, range, limit }) => {
    await admin.call('SinkAdd', { name, destination: 'pull', snapshot: true, ...range });
    await admin.put('pull/later', '');
    await admin.namespace('empty').put(name, '');
    await admin.namespace('empty').delete(name);
    const ids: unknown[] = [];
    for (let after = '', isLast = false; !isLast;) {
      const page = await admin.call('Changes', { sink: name, after, limit });
      ids.push(...(page.changes ?? []).map(({ id }) => id));
      expect(new Set(ids).size).toBe(ids.length);
      isLast = page.next === after;
      after = page.next ?? '';
    }
    const { sink } = await admin.call('SinkGet', { name });
    expect(sink).toMatchObject({ state: 'running', lag: 0 });
  },
);

test.each<[object, RegExp]>([
  [{ secret: 'short' }, /secret must be whsec_/],
  [{ secret: '${NONE}' }, /variable NONE/],
  [{ url: 'ftp://127.0.0.1/' }, /does not begin with https/],
  [{ headers: { 'Webhook-Id': 'a' } }, /webhook-id cannot be set/],
  [{ name: 'pull' }, /name pull/],
  [{ uri: '' }, /no field "uri"/],
])('a destination with %j is refused at startup', async (fields, message) => {
  await expect(configuredDestinations([hook(fields)], env, NO_LOG)).rejects.toThrow(message);
});

test('a sink reads a range that its owner has by a claim', async () => {
  const prefix = 'users/password~maker/';
  const permissions = [...ROLES.maker, 'kvstore:*:users/${sub}/*'];
  await admin.call('RoleSet', { role: 'maker', permissions });
  await admin.call('UserSet', { username: 'maker', roles: ['maker'], password });
  await as('maker').call('SinkAdd', { name: 'personal', destination: 'hook', prefix });
  await admin.put(`${prefix}a`, 'v');
  await eventually('the change is delivered', () =>
    [...received.values()].some(({ data }) => data.key === `${prefix}a`),
  );
});

test('adding a sink does not warn that no gateway has claimed it', async () => {
  const { sink } = await admin.call('SinkAdd', { name: 'fresh', destination: 'hook' });
  await admin.call('SinkRemove', { name: 'fresh' });
  expect(sink?.detail).toBeFalsy();
});
