/**
 * `kv.transact` gives what a transaction of the server gives. Each random program runs in one folder
 * as a function, and in an equal folder as a request.
 */
import 'reflect-metadata';
import { type Entry, KvClient, KvError, type PutOptions } from '@kvstore/client';
import { amount, Dice } from '@kvstore/testing';
import { PeopleHarness } from '../../test-support/people-harness.ts';

type Step =
  | { readonly type: 'get'; readonly name: string }
  | { readonly type: 'delete'; readonly name: string }
  | {
      readonly type: 'put';
      readonly name: string;
      readonly value: unknown;
      readonly options: Pick<PutOptions, 'ttl' | 'lease' | 'tags'>;
    };
/** Runs `step` only if the last read has found a key, or only if it has found none. */
type Line = { readonly step: Step; readonly ifFound: boolean | undefined };

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];
const VALUES = ['', 'text', 7, null, { list: [1] }, Uint8Array.of(0xff)];
const LARGE = 'v'.repeat(400_000);
const SEEDS = Array.from({ length: amount(1, 20, 5) }, (_, n) => n + 1);
const PROGRAMS = 15;
const UNKNOWN_LEASE = 987_654_321;
/** More keys than the log entries of all programs remove. */
const BACKLOG_KEYS = 2_500;

let store: PeopleHarness;
let admin: KvClient;
let folders = 0;

/** Each test has a new store, because the backlogs make one in memory slow. */
async function startStore(): Promise<void> {
  store = await new PeopleHarness().start();
  await store.setRole('visitor', 'kvstore:read:public/*');
  admin = store.admin;
}

beforeEach(startStore);
afterEach(() => store.close());

/** Makes keys with a time to live of 2 s expire behind a backlog, so that they are not yet removed. */
async function expireWithoutRemoval(keys = 1_000): Promise<void> {
  const folder = `backlog/${folders++}/`;
  for (let at = 0; at < keys; at += 500) {
    const puts = admin.atomic();
    for (let n = at; n < at + 500; n++) puts.set(folder + n, '', { ttl: '1s' });
    await puts.commit();
  }
  store.gateway.client.nowMs += 2_000;
}

function randomPut(dice: Dice, name: string, leases: readonly number[]): Step {
  const expiry = dice.pick<PutOptions>([
    {},
    { ttl: '2s' },
    { ttl: '2s' },
    { ttl: '1h' },
    { ttl: 'keep' },
    { lease: dice.pick(leases) },
  ]);
  const tags = dice.oneIn(4) ? { tags: { team: 'x' } } : {};
  return { type: 'put', name, value: dice.pick(VALUES), options: { ...expiry, ...tags } };
}

/** Returns two folders with equal keys, of which some have expired, and a lease that is left. */
async function equalFolders(dice: Dice) {
  const [own, plain] = [`public/${folders++}/`, `public/${folders++}/`];
  const grant = async (seconds: number) =>
    (await admin.call('LeaseGrant', { ttl_seconds: seconds })).lease ?? 0;
  const leases = [await grant(2), await grant(3_600)];
  const steps = NAMES.filter(() => !dice.oneIn(5)).map((name) => randomPut(dice, name, leases));
  for (const folder of [own, plain]) await asOneRequest(admin, folder, steps);
  if (dice.oneIn(8))
    for (const folder of [own, plain]) await admin.put(`${folder}a`, LARGE, { ttl: '2s' });
  return { own, plain, lease: leases[1] as number };
}

/** A request may write a key only once. The clock stands still, so a second request does as well. */
async function asRequests(kv: KvClient, folder: string, steps: readonly Step[]) {
  const requests: Step[][] = [[]];
  for (const step of steps) {
    const isWritten = requests
      .at(-1)
      ?.some(({ type, name }) => type !== 'get' && name === step.name);
    if (isWritten === true && step.type !== 'get') requests.push([]);
    requests.at(-1)?.push(step);
  }
  const reads = [];
  for (const request of requests) reads.push(...(await asOneRequest(kv, folder, request)));
  return reads;
}

async function asOneRequest(kv: KvClient, folder: string, steps: readonly Step[]) {
  const request = kv.atomic().get(`${folder}none`);
  for (const step of steps) {
    const key = folder + step.name;
    if (step.type === 'put') request.set(key, step.value, step.options);
    else request[step.type](key);
  }
  const result = await request.commit();
  const results = result.ok ? result.results.slice(1) : [];
  return results.filter((_, n) => steps[n]?.type === 'get').map(({ entry }) => entry);
}

/** Returns the steps that the last run has taken, and what it has read. */
async function asFunction(kv: KvClient, folder: string, program: readonly Line[]) {
  let steps: Step[] = [];
  const reads = await kv
    .transact(async (tx) => {
      const entries: (Entry | undefined)[] = [];
      steps = [];
      for (const { step, ifFound } of program) {
        if (ifFound !== undefined && ifFound !== (entries.at(-1) !== undefined)) continue;
        steps.push(step);
        const key = folder + step.name;
        if (step.type === 'put') tx.put(key, step.value, step.options);
        else if (step.type === 'delete') tx.delete(key);
        else entries.push(await tx.get(key));
      }
      return entries;
    })
    .catch(codeOf);
  return { steps, reads };
}

function codeOf(error: unknown): string {
  if (!KvError.is(error)) throw error;
  return error.code;
}

function contentOf(entry: Entry | undefined) {
  return entry && { value: entry.value, type: entry.contentType, tags: entry.tags };
}

function contentsOf(reads: string | readonly (Entry | undefined)[]) {
  return typeof reads === 'string' ? reads : reads.map(contentOf);
}

/** Leaves out versions, because `transact` sends only the last write of each key. */
async function stateOf(folder: string) {
  const entries = await admin.getMany(NAMES.map((name) => folder + name));
  return entries.map((entry) => [contentOf(entry), entry?.expiresAt, entry?.lease]);
}

function randomProgram(dice: Dice, randomStep: (name: string) => Step): Line[] {
  return Array.from({ length: 2 + dice.below(10) }, () => ({
    step: randomStep(dice.pick(NAMES)),
    ifFound: dice.oneIn(3) ? dice.oneIn(2) : undefined,
  }));
}

/** Prepares the folders of all programs, and then lets time pass once. */
async function preparedFolders(dice: Dice) {
  const prepared = [];
  for (let n = 0; n < PROGRAMS; n++) prepared.push(await equalFolders(dice));
  await expireWithoutRemoval(BACKLOG_KEYS);
  return prepared;
}

describe('a transaction as a function', () => {
  const connect = (token?: string) =>
    new KvClient(store.address, { ...(token && { token }), timeout: '30s' });

  test.each(SEEDS)(
    'programs that write read the same, and leave the same keys (seed %d)',
    async (seed) => {
      const dice = new Dice(seed);
      await using kv = connect(store.token);
      for (const { own, plain, lease } of await preparedFolders(dice)) {
        const program = randomProgram(dice, (name) =>
          dice.oneIn(3)
            ? randomPut(dice, name, [lease])
            : { type: dice.pick(['get', 'get', 'get', 'delete'] as const), name },
        );
        if (dice.oneIn(10)) {
          const step = { type: 'put', name: 'other', value: 1, options: { lease: UNKNOWN_LEASE } };
          program.unshift({ step: step as Step, ifFound: undefined });
        }
        const { steps, reads } = await asFunction(kv, own, program);
        const expected = await asRequests(admin, plain, steps).catch(codeOf);
        expect([steps, contentsOf(reads)]).toEqual([steps, contentsOf(expected)]);
        expect([steps, await stateOf(own)]).toEqual([steps, await stateOf(plain)]);
      }
    },
  );

  test.each(SEEDS)(
    'programs of a caller who may only read see the same keys (seed %d)',
    async (seed) => {
      const dice = new Dice(seed);
      await using reader = connect();
      for (const { own, plain } of await preparedFolders(dice)) {
        const program = randomProgram(dice, (name) => ({ type: 'get', name }));
        const { steps, reads } = await asFunction(reader, own, program);
        const expected = await asOneRequest(reader, plain, steps);
        expect([steps, contentsOf(reads)]).toEqual([steps, contentsOf(expected)]);
      }
    },
  );

  test('two keys with one expiry are both there or both gone', async () => {
    await using reader = connect();
    const readBoth = (between: () => unknown) =>
      reader.transact(async (tx) => {
        const first = await tx.get('public/a');
        await between();
        return [first?.value, (await tx.get('public/b'))?.value];
      });
    const ttl = { ttl: '2s' } as const;
    await admin.atomic().set('public/a', 1, ttl).set('public/b', 1, ttl).commit();
    expect(await readBoth(() => undefined)).toEqual([1, 1]);
    expect(await readBoth(expireWithoutRemoval)).toEqual([1, 1]);
    expect(await readBoth(() => undefined)).toEqual([undefined, undefined]);
  });
});

test('the failed checks of a reader count a key as gone once it has expired', async () => {
  const reader = store.as({});
  const { revision } = await admin.put('public/expired', 1, { ttl: '2s' });
  const kept = await admin.put('public/kept', 1, { ttl: '1h' });
  await expireWithoutRemoval();
  const failedChecks = async (...revisions: readonly [expired: number, kept: number]) => {
    const checks = ['public/expired', 'public/kept'].map((key, n) => ({
      key,
      revision: revisions[n] as number,
    }));
    const result = await reader
      .atomic()
      .check(...checks)
      .commit();
    return result.ok || result.failedChecks();
  };
  expect(await failedChecks(revision, kept.revision)).toEqual([
    { key: 'public/expired', revision: 0 },
  ]);
  expect(await failedChecks(0, 0)).toEqual([{ key: 'public/kept', revision: kept.revision }]);
});

test('a snapshot of many keys does not see a write between its reads', async () => {
  const { revision } = await admin.atomic().set('public/a', 1).set('public/b', 1).commit();
  const { client } = store.gateway;
  const read = client.get.bind(client);
  const keys = [...Array.from({ length: 100 }, () => 'public/a'), 'public/b', 'public/c'];
  jest.spyOn(client, 'get').mockImplementationOnce(async (...call) => {
    await store.admin.atomic().set('public/b', 2).set('public/c', 2).commit();
    return read(...call);
  });
  const reply = await admin.call('BatchGet', { keys, snapshot: true });
  expect(reply).toMatchObject({ revision, log_time: new Date(client.nowMs).toISOString() });
  expect(reply.results?.slice(-2)).toMatchObject([
    { mod_revision: revision },
    { code: 'KEY_NOT_FOUND' },
  ]);
});

test('a snapshot tells a caller without permission neither the revision nor the time', async () => {
  const reply = await store.as({}).call('BatchGet', { keys: ['private'], snapshot: true });
  expect(reply).toEqual({ revision: 0, results: [expect.objectContaining({ status: 'error' })] });
});

test('the cursor of an edge on the last page keeps the log time of its listing', async () => {
  await admin
    .atomic()
    .set('public/a', 1)
    .set('public/b', 1, { ttl: '2s' })
    .set('public/c', 1)
    .commit();
  await expireWithoutRemoval();
  const edgesAfter = async (after?: string) => {
    const query = `query ($after: String) { keys(prefix: "public/", after: $after) { edges { cursor node { key } } } }`;
    const answer = await store.gateway.request('/graphql', {
      method: 'POST',
      headers: { authorization: `Bearer ${store.token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ query, variables: { after } }),
    });
    return answer.json<{ data: { keys: { edges: { cursor: string }[] } } }>().data.keys.edges;
  };
  const [first] = await edgesAfter();
  expect(await edgesAfter(first?.cursor)).toMatchObject([{ node: { key: 'public/c' } }]);
});
