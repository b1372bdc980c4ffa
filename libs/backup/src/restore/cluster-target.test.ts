import type { ClusterClient } from '@kvstore/cluster-client';
import { ETCD_PORT_NAMESPACE } from '@kvstore/contract';
import {
  decodeQuota,
  encodeQuotaLimits,
  QUOTA_KIND,
  quotaId,
} from '@kvstore/features/quotas/apply';
import type { FoundDefinition } from '@kvstore/state-machine';
import { crc32c, encodeUtf8, logTimeMs, type NodeId } from '@kvstore/std';
import { eventually, LocalCluster, realClock, realTimers } from '@kvstore/testing';
import { areEqualValues } from '../scratch/compare.ts';
import type { LiveKey } from '../scratch/live-keys.ts';
import { ClusterTarget } from './cluster-target.ts';
import { queryCluster } from './cluster-writes.ts';
import { inOrder } from './changes/in-order.ts';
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
  cluster = new LocalCluster({ members: 3 });
  await cluster.startAll();
  client = cluster.client();
  await eventually('the cluster serves', () => client.notReadyReason === undefined);
  expect(await client.untilHighestLevel(10_000)).toBeUndefined();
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

/** Returns false unless the key has the revision `expected`. */
function put(restored: LiveKey, expected = 0): Promise<boolean> {
  const { namespace, key } = restored;
  const writes = [{ key, action: 'put', revision: expected, restored }] as const;
  return target.commit({ namespace, writes, inlineBytes: 0, keepsCreation: true });
}

test('a store is new until a user writes to it, even if the key is deleted again', async () => {
  const putAndDelete = async (namespace: string): Promise<void> => {
    const { key } = keyOf(1, 0);
    await put({ ...keyOf(1, 0), namespace });
    const { modRevision } = (await target.read(namespace, key))!;
    const writes = [{ key, action: 'delete', revision: modRevision, restored: undefined }] as const;
    await target.commit({ namespace, writes, inlineBytes: 0, keepsCreation: true });
  };
  expect(await target.isNew()).toBe(true);
  await putAndDelete(ETCD_PORT_NAMESPACE);
  expect(await target.isNew()).toBe(true);
  await putAndDelete('a');
  await putAndDelete(ETCD_PORT_NAMESPACE);
  expect(await target.isNew()).toBe(false);
});

test('the author of a restored key and of a removed one is the restore', async () => {
  const { key } = keyOf(1, 0);
  const namespace = 'authors';
  await put({ ...keyOf(1, 0), namespace });
  const { modRevision } = (await target.read(namespace, key))!;
  const writes = [{ key, action: 'delete', revision: modRevision, restored: undefined }] as const;
  await target.commit({ namespace, writes, inlineBytes: 0, keepsCreation: true });
  const page = { key, below: undefined, limit: 9, bytesMax: 1e6 };
  const { versions, attributions } = await queryCluster(client, {
    kind: 'history',
    namespace,
    ...page,
  });
  expect(versions.map((each) => attributions?.of(each)?.author)).toEqual([
    '(restore)',
    '(restore)',
  ]);
});

test('keys are restored with all their attributes, even if the leader is lost meanwhile', async () => {
  const endMs = realClock.wallMs() + 10 * MINUTE;
  const keys = async function* () {
    for (let n = 0; n < KEYS; n++) yield keyOf(n, endMs);
  };
  let [written, stopped]: [number, NodeId | undefined] = [0, undefined];
  for await (const _ of inOrder(
    keys(),
    ({ bytes }) => bytes,
    (key) => put(key),
  )) {
    if (++written < KEYS / 3 || stopped !== undefined) continue;
    stopped = cluster.leader;
    if (stopped !== undefined) await cluster.stop(stopped);
  }
  expect(stopped).toBeDefined();
  for await (const { namespace, key, value, bytes: _, checksum: __, ...attributes } of keys()) {
    const found = (await target.read(namespace, key))!;
    expect({ contentEncoding: undefined, ...found }).toMatchObject(attributes);
    const stored = found.chunks ? target.chunksOf(found.chunks) : found.value;
    expect(await areEqualValues(value, stored)).toBe(true);
  }
});

test('ranges are counted, and a key with another revision is not replaced', async () => {
  expect(await target.count({})).toBe(KEYS);
  expect(await target.count({ namespace: 'a' })).toBe(KEYS / 3);
  expect(await target.count({ namespace: 'a', prefix: encodeUtf8('k/00') })).toBe(34);
  for (const key of [keyOf(2, 0), keyOf(50, 0)]) {
    const { modRevision } = (await target.read(key.namespace, key.key))!;
    expect([await put(key), await put(key, modRevision + 1), await put(key, modRevision)]).toEqual([
      false,
      false,
      true,
    ]);
  }
});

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
});

test('a quota refuses a single key, small or large', async () => {
  const limited = (n: number) => put({ ...keyOf(n, 0), namespace: 'limited' });
  await limited(1);
  for (const n of [2, 50]) await expect(limited(n)).rejects.toBeInstanceOf(KeyRefusedError);
});

test('stopping the service ends its pending waits', async () => {
  stopping.abort(new Error('stopped'));
  await expect(target.count({})).rejects.toThrow('stopped');
});
