/**
 * Storages whose data differs from the others although they applied the right log are detected by
 * comparison, and repaired.
 */
import type { ClusterClient } from '@kvstore/cluster-client';
import { keptPairs } from '@kvstore/state-machine';
import { type NodeId, nodeId } from '@kvstore/std';
import { eventually, LocalCluster, longTest, type MemoryReplicaStore } from '@kvstore/testing';
import { hashOf } from '../../sim/invariants/state-hash.ts';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { get, put } from '../../support/requests.ts';

const nodes = ['node-1', 'node-2', 'node-3'].map(nodeId) as [NodeId, NodeId, NodeId];
const IDEMPOTENCY_KEYS = '00 04';
const VERSIONS = '01';

let cluster: LocalCluster;
let client: ClusterClient;
let stores: Map<NodeId, MemoryReplicaStore>;

beforeEach(async () => {
  stores = new Map();
  const open = lastingStores();
  cluster = new LocalCluster({
    members: 3,
    comparisonRestMs: 10,
    openStores: (node) => {
      const opened = open(node);
      stores.set(node, opened.store as MemoryReplicaStore);
      return opened;
    },
  });
  await cluster.startAll();
  client = cluster.client();
  await eventually('the cluster serves', () => client.notReadyReason === undefined);
  await write(30);
  await eventually('all have applied the writes', areEqual);
});
afterEach(() => cluster.end());

async function write(count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    expect(await client.write(put(`k${i}`, `value ${i}`), 10_000)).toMatchObject({
      kind: 'decided',
    });
  }
}

const storeOf = (node: NodeId): MemoryReplicaStore => stores.get(node) as MemoryReplicaStore;
const replicaOf = (node: NodeId) => cluster.member(node).replica;
const fences = (): number[] => nodes.map((node) => replicaOf(node).counters.fences);
const compared = () => replicaOf(cluster.leader as NodeId).comparisonResults;

/** Corrupts the last byte of one value under `prefix`, bypassing the log. */
function spoil(node: NodeId, prefix: string, by = 1): void {
  const start = Buffer.from(prefix.replaceAll(' ', ''), 'hex');
  const isWanted = (key: Uint8Array): boolean => start.equals(key.subarray(0, start.length));
  const { key, value } = [...keptPairs(storeOf(node))].find((pair) => isWanted(pair.key))!;
  const bytes = value.slice();
  bytes[bytes.length - 1]! ^= by;
  storeOf(node).put(key.slice(), bytes);
}

/** Each poll writes a new revision, so that the storages need not wait for one. */
const whileWriting = (what: string, condition: () => boolean): Promise<void> =>
  eventually(what, async () => {
    await client.write(put('busy', 'value'), 10_000);
    return condition();
  });

const areEqual = (): boolean =>
  new Set(nodes.map((node) => `${storeOf(node).applied.index} ${hashOf(storeOf(node))}`)).size ===
  1;

test('equal storages compare everything while entries come, and find nothing', async () => {
  await eventually('the feature level has risen', () => compared().passedAtMs > 0);
  const { passedAtMs } = compared();
  await eventually('another pass', async () => {
    await write(5);
    return compared().passedAtMs > passedAtMs;
  });
  expect(compared()).toMatchObject({ differences: 0, peers: 2 });
  expect(compared().slices).toBeGreaterThan(5);
  expect(fences()).toEqual([0, 0, 0]);
});

test.each(['beside the leader', 'elsewhere'])(
  'a storage %s with one changed byte is rebuilt from the others',
  async (where) => {
    const isBeside = where === 'beside the leader';
    const wrong = nodes.find((node) => (node === cluster.leader) === isBeside) as NodeId;
    spoil(wrong, VERSIONS);
    expect(areEqual()).toBe(false);
    await whileWriting('it is fenced', () => replicaOf(wrong).counters.fences === 1);
    await eventually('it serves again', () => replicaOf(wrong).status().healthy);
    await eventually('it has the same data', areEqual);
    expect(fences().toSorted()).toEqual([0, 0, 1]);
    expect(await client.get(get('k7'), 5_000)).toMatchObject({ kind: 'found' });
  },
);

test('a difference in what only apply reads is found, too', async () => {
  const wrong = nodes.find((node) => node !== cluster.leader) as NodeId;
  await client.write(put('once', 'value', { idempotencyKey: 'a' }), 10_000);
  await eventually('all have it', areEqual);
  spoil(wrong, IDEMPOTENCY_KEYS);
  await whileWriting('it is fenced', () => replicaOf(wrong).counters.fences === 1);
  await eventually('it has the same data', areEqual);
  expect(fences().toSorted()).toEqual([0, 0, 1]);
});

longTest()('without a majority every storage stops to serve, and keeps its data', async () => {
  nodes.forEach((node, place) => spoil(node, VERSIONS, place + 1));
  const before = nodes.map((node) => hashOf(storeOf(node)));
  await eventually('none serves', () => nodes.every((node) => !replicaOf(node).status().healthy));
  for (const node of nodes) {
    expect(replicaOf(node).fenceReason).toBe('no majority of the storages has the same data');
  }
  expect(fences()).toEqual([1, 1, 1]);
  expect(nodes.map((node) => hashOf(storeOf(node)))).toEqual(before);
});

longTest()('while the member that could decide is silent, no storage is accused', async () => {
  await eventually('a pass', () => compared().passedAtMs > 0);
  const [wrong, silent] = nodes.filter((node) => node !== cluster.leader) as [NodeId, NodeId];
  await cluster.stop(silent);
  spoil(wrong, VERSIONS);
  await eventually('differences are seen', () => compared().differences > 2);
  expect(replicaOf(wrong).counters.fences).toBe(0);
  await cluster.start(silent);
  await whileWriting('it is fenced', () => replicaOf(wrong).counters.fences === 1);
  await eventually('it has the same data', areEqual);
  expect(fences().toSorted()).toEqual([0, 0, 1]);
});
