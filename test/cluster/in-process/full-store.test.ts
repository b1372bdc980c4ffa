/** Which writes a cluster admits when its members are short of disk space. */
import type { ClusterClient } from '@kvstore/cluster-client';
import { isFailure, SpaceLevel } from '@kvstore/contract';
import { IndexTable } from '@kvstore/features/indexes/apply';
import type { Operation, WriteRequest } from '@kvstore/state-machine';
import { type NodeId, revision } from '@kvstore/std';
import { eventually, LocalCluster, MemoryLogStore } from '@kvstore/testing';
import { addIndex } from '../../../libs/model/state-machine/src/features/indexes.test-support.ts';
import { del, get, put } from '../../support/requests.ts';

const TIMEOUT_MS = 30_000;
const KEYS = 60;
const ORIGIN = { namespace: 'default', principal: 'anonymous', idempotencyKey: undefined };
const COMPACT = { kind: 'compact', ...ORIGIN, revision: revision(1) } as const;

let cluster: LocalCluster;
let client: ClusterClient;
let levels: Map<NodeId, SpaceLevel>;
let logs: MemoryLogStore[];

beforeEach(async () => {
  levels = new Map();
  logs = [];
  cluster = new LocalCluster({
    members: 3,
    spaceOf: (node) => ({
      get level() {
        return levels.get(node) ?? SpaceLevel.ample;
      },
      sizeBytes: 1e9,
    }),
    openStores: () => {
      const log = new MemoryLogStore();
      logs.push(log);
      return { log };
    },
  });
  await cluster.startAll();
  client = await readyClient();
  expect(await answerTo(put('old', 'x'))).toBe('admitted');
  expect(await answerTo(COMPACT)).toBe('admitted');
});
afterEach(() => cluster.end());

async function readyClient(): Promise<ClusterClient> {
  const started = cluster.client();
  await eventually('the gateway is ready', () => started.notReadyReason === undefined);
  return started;
}

async function answerTo(request: WriteRequest, through = client): Promise<string> {
  const result = await through.write(request, TIMEOUT_MS);
  return isFailure(result)
    ? `${result.code}: ${result.operatorDetail ?? result.detail}`
    : 'admitted';
}

async function setLevel(level: SpaceLevel, nodes = cluster.nodes): Promise<void> {
  for (const node of nodes) levels.set(node, level);
  await eventually('the leader admits by that level', () => {
    const { leader } = cluster;
    return !!leader && cluster.member(leader).sequencer.status().space?.admission === level;
  });
}

test('a full store refuses only the growing writes of a batch, and resumes by itself', async () => {
  await setLevel(SpaceLevel.low);
  const refused = expect.stringMatching(/^UNAVAILABLE: .*the disk is full.*kvstore du/);
  const requests = [put('a', 'x'), del('old'), put('b', 'x'), COMPACT];
  const answers = await Promise.all(requests.map((request) => answerTo(request)));
  expect(answers).toEqual([refused, 'admitted', refused, 'admitted']);
  await setLevel(SpaceLevel.ample);
  expect(await answerTo(put('a', 'x'))).toBe('admitted');
});

test('a full store admits a transaction that moves a key, but none that enlarges it', async () => {
  await setLevel(SpaceLevel.low);
  const move = (value: string): WriteRequest => ({
    kind: 'transaction',
    ...ORIGIN,
    compares: [],
    success: [del('old'), put('new', value)] as Operation[],
    failure: [],
  });
  expect(await answerTo(move('xx'))).toContain('the disk is full');
  expect(await answerTo(move('x'))).toBe('admitted');
});

test('the build of an index pauses on every replica while writes are refused', async () => {
  const replicas = cluster.nodes.map((node) => cluster.member(node).replica);
  const space = { volume: 1, flushBytes: 0, mergeBytes: 0 };
  for (const replica of replicas)
    replica.space = { beacon: space, pausesRemovals: false, admitsSnapshot: async () => true };
  const tags = JSON.stringify({ tags: Array.from({ length: 256 }, (_, n) => `t${n}`) });
  await Promise.all(Array.from({ length: KEYS }, (_, n) => answerTo(put(`doc/${n}`, tags))));
  const rows = () => replicas.map((replica) => replica.table(IndexTable).summaries[0]?.rows);
  await answerTo({
    ...addIndex('tags', ['each:/tags'], { prefix: 'doc/' }),
    ...ORIGIN,
  });
  await setLevel(SpaceLevel.low);
  // Each expiry takes an entry without commands, which would be a step of the build.
  const expireLease = async (): Promise<void> => {
    expect(await answerTo({ kind: 'lease-grant', ...ORIGIN, ttlMs: 1_000 })).toBe('admitted');
    await eventually('it has expired', () => replicas.every(({ leaseCount }) => leaseCount === 0));
  };
  await expireLease();
  const paused = rows();
  await expireLease();
  expect(rows()).toEqual(paused);
  expect(paused[0]).toBeLessThan(KEYS);
  await setLevel(SpaceLevel.ample);
  await eventually('the build has resumed', () => rows().every((count) => count === KEYS));
});

test('when compaction needs the rest, deletes are refused, but a new gateway can compact', async () => {
  await setLevel(SpaceLevel.critical);
  const started = await readyClient();
  expect(await answerTo(del('old'), started)).toContain('deletes too until history is compacted');
  expect(await answerTo(COMPACT, started)).toBe('admitted');
});

test('a leader that is short of space hands over, and a minority stops no write', async () => {
  const first = cluster.leader as NodeId;
  levels.set(first, SpaceLevel.low);
  await eventually('another member leads', () => ![first, undefined].includes(cluster.leader));
  expect(await answerTo(put('a', 'x'))).toBe('admitted');
});

test('a storage on a disk of its own stops growing writes too', async () => {
  await eventually('writes are refused', async () => {
    for (const node of cluster.nodes) cluster.member(node).replica.reportSpace(SpaceLevel.low);
    return (await answerTo(put('a', 'x'))).includes('the disk is full');
  });
});

test('the space of a member that is down does not count', async () => {
  const [down, short] = cluster.nodes.filter((node) => node !== cluster.leader) as [NodeId, NodeId];
  await cluster.stop(down);
  await setLevel(SpaceLevel.low, [short]);
  expect(await answerTo(put('a', 'x'))).toContain('the disk is full');
});

test('a gateway whose registration does not fit is ready, reads, and names the cause', async () => {
  for (const log of logs) {
    Object.defineProperty(log, 'spaceError', { value: 'no space left' });
    Object.defineProperty(log, 'roomBytes', { value: 1_000 });
  }
  const started = await readyClient();
  expect(await answerTo(del('old'), started)).toMatch(/^UNAVAILABLE: the disk .* is full/);
  expect(await started.get(get('old'), TIMEOUT_MS)).toMatchObject({ kind: 'found' });
});
