import type { ClusterClient } from '@kvstore/cluster-client';
import { ETCD_PORT_NAMESPACE, failure } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  decodeQuota,
  encodeQuotaLimits,
  QUOTA_KIND,
  quotaId,
} from '@kvstore/features/quotas/apply';
import type { FoundDefinition } from '@kvstore/state-machine';
import { crc32c, encodeUtf8, logTimeMs, type NodeId, revision } from '@kvstore/std';
import {
  eventually,
  LocalCluster,
  MemoryHardState,
  MemoryLogStore,
  MemoryReplicaStore,
  realClock,
  realTimers,
} from '@kvstore/testing';
import { differenceOf } from '../scratch/compare.ts';
import type { RestorableValue, LiveKey } from '../scratch/live-keys.ts';
import { ClusterTarget } from './cluster-target.ts';
import { readEntry, RESTORE_ORIGIN, write } from './cluster-writes.ts';
import { compareKeys } from './compare-keys.ts';
import { copyKeys } from './copy-keys.ts';
import { KeyRefusedError } from './restore-target.ts';
import { Retrier } from './retry.ts';

const KEYS = 600;
const MINUTE = 60_000;
const CHUNK = new Uint8Array(100_000).fill(7);

let cluster: LocalCluster;
let client: ClusterClient;
let target: ClusterTarget;
const stopping = new AbortController();

beforeAll(async () => {
  cluster = new LocalCluster({
    members: 3,
    openStores: () => ({
      log: new MemoryLogStore(),
      hardStates: new MemoryHardState(),
      store: new MemoryReplicaStore(),
    }),
  });
  await cluster.startAll();
  client = cluster.client();
  await eventually('the cluster serves', () => client.notReadyReason === undefined);
  expect(await client.raiseLevel(10_000)).toBeUndefined();
  const { signal } = stopping;
  const retrier = new Retrier({ clock: realClock, timers: realTimers, signal });
  target = new ClusterTarget({ client, clock: realClock, retrier });
});
afterAll(() => cluster.stopAll());

function keyOf(n: number, endMs: number): LiveKey {
  const isLarge = n % 50 === 0;
  const parts = async function* () {
    for (let i = 0; i < 5; i++) yield CHUNK;
  };
  const whole = new Uint8Array(5 * CHUNK.length).fill(7);
  return {
    namespace: n % 3 === 0 ? 'a' : 'b',
    key: encodeUtf8(`k/${String(n).padStart(4, '0')}`),
    value: isLarge ? { [Symbol.asyncIterator]: parts } : encodeUtf8(`value ${n}`),
    bytes: isLarge ? whole.length : encodeUtf8(`value ${n}`).length,
    version: 1 + (n % 4),
    createdAt: logTimeMs(n),
    updatedAt: logTimeMs(2 * n),
    contentType: n % 2 === 0 ? 'text/plain' : 'application/json',
    contentEncoding: n % 7 === 0 ? 'gzip' : undefined,
    tags: n % 5 === 0 ? [{ name: 'n', value: `${n}` }] : [],
    expiresAt: n % 11 === 0 ? logTimeMs(endMs) : undefined,
    checksum: isLarge ? crc32c(whole) : undefined,
  };
}

test('a store is new until a user writes to it, even if the key is deleted again', async () => {
  const putAndDelete = async (namespace: string): Promise<void> => {
    await target.put({ ...keyOf(1, 0), namespace });
    await target.remove({ namespace }, () => undefined);
  };
  expect(await target.isNew()).toBe(true);
  await putAndDelete(ETCD_PORT_NAMESPACE);
  expect(await target.isNew()).toBe(true);
  await putAndDelete('a');
  await putAndDelete(ETCD_PORT_NAMESPACE);
  expect(await target.isNew()).toBe(false);
});

test('keys are restored with all their attributes, even if the leader is lost meanwhile', async () => {
  const endMs = realClock.wallMs() + 10 * MINUTE;
  const keys = async function* () {
    for (let n = 0; n < KEYS; n++) yield keyOf(n, endMs);
  };
  const nowMs = realClock.wallMs;
  const held = new Set<string>();
  let stopped: NodeId | undefined;
  const copied = await copyKeys(keys(), {
    target,
    nowMs,
    blockedByLease: held,
    earlierProgress: { restored: 0, expired: 0 },
    onCopied: async ({ restored }) => {
      if (restored < KEYS / 3 || stopped !== undefined) return;
      stopped = cluster.leader;
      if (stopped !== undefined) await cluster.stop(stopped);
    },
  });
  expect(stopped).toBeDefined();
  expect(copied).toEqual({ restored: KEYS, expired: 0 });
  const compared = await compareKeys(keys(), {
    target,
    nowMs,
    blockedByLease: held,
    onCompared: () => undefined,
  });
  expect(compared).toEqual({ equal: KEYS, differing: 0, example: undefined });
});

test('a key keeps its version and times, also if it is written a second time', async () => {
  for (const key of [keyOf(2, 0), keyOf(50, 0)]) {
    const { version, createdAt, updatedAt } = key;
    await target.put(key);
    expect(await readEntry(client, key)).toMatchObject({ version, createdAt, updatedAt });
  }
});

test('ranges are counted and removed, and only an empty cluster skips revisions', async () => {
  const prefix = encodeUtf8('k/00');
  expect(await target.count({})).toBe(KEYS);
  expect(await target.count({ namespace: 'a' })).toBe(KEYS / 3);
  expect(await target.count({ namespace: 'a', prefix })).toBe(34);
  let removed = 0;
  await target.remove({ namespace: 'a', prefix }, (keys) => (removed += keys));
  expect(removed).toBe(34);
  expect(await target.count({})).toBe(KEYS - 34);

  const to = revision(1_000_000);
  expect(await target.advanceRevision(to)).toBe(false);
  await target.remove({}, () => undefined);
  expect(await target.count({})).toBe(0);
  expect(await target.isNew()).toBe(false);
  expect(await target.advanceRevision(to)).toBe(true);
  // An interrupted restore repeats this call.
  expect(await target.advanceRevision(to)).toBe(true);
  expect(await target.revision()).toBe(to);
});

test('keys of a live lease are neither removed nor replaced, and other keys are', async () => {
  const endMs = realClock.wallMs() + 10 * MINUTE;
  const origin = { ...RESTORE_ORIGIN, namespace: 'b' };
  const grant = { kind: 'lease-grant', ...origin, ttlMs: 10 * MINUTE } as const;
  const { lease } = await write(client, grant, 'leased');
  // A small value, a large one, and one with a time to live.
  const [locks, others] = [
    [1, 50, 11],
    [2, 100, 22],
  ].map((numbers) => numbers.map((n) => keyOf(n, endMs))) as [LiveKey[], LiveKey[]];
  const content = { value: encodeUtf8('mine'), contentType: '', tags: [], ttlMs: undefined };
  const put = { kind: 'put', ...origin, ...content, conditions: [] } as const;
  for (const { key } of locks) await write(client, { ...put, key, lease }, 'put');
  for (const { key } of others) await write(client, { ...put, key }, 'put');
  const heldNow = () => Promise.all(locks.map((lock) => readEntry(client, lock)));
  const before = await heldNow();

  for (const key of locks) expect(await target.put(key)).toBe(false);
  for (const key of others) {
    expect(await target.put(key)).toBe(true);
    expect(
      await differenceOf({ ...key, expiresAt: undefined }, await withoutEnd(key)),
    ).toBeUndefined();
  }
  // More keys than fit in one transaction, both by count and by size.
  const long = (n: number) => encodeUtf8(`${n}`.padEnd(n < 200 ? 1_024 : 4, '.'));
  await Promise.all(
    Array.from({ length: 800 }, (_, n) => write(client, { ...put, key: long(n) }, 'put')),
  );
  expect(await target.remove({}, () => undefined)).toBe(locks.length);
  expect(await target.count({})).toBe(locks.length);
  await target.advanceRevision(revision(2_000_000));
  expect(await heldNow()).toEqual(before);
});

async function withoutEnd(key: LiveKey): Promise<RestorableValue | undefined> {
  const found = await target.read(key);
  return found && { ...found, expiresAt: undefined };
}

test('an existing definition is kept, and a cluster that is held at an older feature level accepts none', async () => {
  const definition = (keys: number): FoundDefinition => ({
    id: quotaId('limited'),
    version: 7,
    changedAt: logTimeMs(0),
    claim: undefined,
    body: encodeQuotaLimits({ keys, bytes: undefined }),
    state: new Uint8Array(0),
  });
  for (const keys of [1, 2]) expect(await target.addDefinition(definition(keys))).toBeUndefined();
  expect((await target.definitions(QUOTA_KIND)).map(decodeQuota)).toMatchObject([
    { namespace: 'limited', limits: { keys: 1 } },
  ]);

  const held = async () => failure('UNAVAILABLE', 'Upgrade node-2.');
  const calls = { write: held, query: held, get: held, advanceRevision: held };
  const older = new ClusterTarget({
    client: {
      ...calls,
      definitionKinds: DEFINITION_KINDS,
      featureLevel: 7,
      upgradePending: ['node-2'],
    },
    clock: realClock,
    retrier: new Retrier({ clock: realClock, timers: realTimers, signal: stopping.signal }),
  });
  expect(await older.skipAhead(revision(9), 9)).toBe(false);
  expect(await older.definitions(QUOTA_KIND)).toEqual([]);
  expect(await older.addDefinition(definition(1))).toBe('Upgrade node-2.');
});

test('a quota refuses a single key, small or large', async () => {
  const put = (n: number) => target.put({ ...keyOf(n, 0), namespace: 'limited' });
  await put(1);
  for (const n of [2, 50]) await expect(put(n)).rejects.toBeInstanceOf(KeyRefusedError);
});

test('stopping the service ends its pending waits', async () => {
  stopping.abort(new Error('stopped'));
  await expect(target.count({})).rejects.toThrow('stopped');
});
