/** Indexes in a cluster: the leader drives a build through writes and restarts, and replicas stay equal. */
import { type ClusterClient, Definitions, LINEARIZABLE } from '@kvstore/cluster-client';
import { decodeIndexState, indexId } from '@kvstore/features/indexes/apply';
import { encodeIndexSpec, INDEXES_LEVEL, type IndexQuery } from '@kvstore/state-machine';
import { decodeUtf8, type NodeId, revision } from '@kvstore/std';
import { amount, Dice, eventually, LocalCluster, range } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { del, put } from '../../support/requests.ts';
import { Loops } from '../../support/workloads/loops.ts';

const TIMEOUT_MS = 60_000;
const KEYS = amount(1_500, 6_000);
const NONE = new Uint8Array(0);

let cluster: LocalCluster;
let clients: readonly [ClusterClient, ...ClusterClient[]];
let definitions: Definitions;

beforeAll(async () => {
  cluster = new LocalCluster({ members: 3, comparisonRestMs: 10, openStores: lastingStores() });
  await cluster.startAll();
  clients = [cluster.client(), ...cluster.nodes.slice(1).map((node) => cluster.client(node))];
  await eventually('the level has risen', () =>
    clients.every(({ featureLevel }) => featureLevel >= INDEXES_LEVEL),
  );
  definitions = new Definitions(clients[0], 'test');
});
afterAll(() => cluster.end());

async function add(namespace: string, isUnique: boolean): Promise<void> {
  const body = encodeIndexSpec({
    prefix: NONE,
    fields: [{ type: 'number', path: '/n' }],
    isUnique,
  });
  const done = await definitions.set(indexId(namespace, 'n'), body, 0, TIMEOUT_MS);
  expect(done).toMatchObject({ kind: 'definition-changed' });
}

async function isReady(): Promise<boolean> {
  const found = await definitions.get(indexId('default', 'n'), TIMEOUT_MS);
  return found !== undefined && 'state' in found && decodeIndexState(found.state).phase === 'ready';
}

/** Lists all entries at the read point as `n key`, from the index or by a scan. */
async function entries(client: ClusterClient, by: 'index' | 'range', at: IndexQuery['at']) {
  const found: string[] = [];
  const all = { kind: 'index', name: 'n', equal: [], from: undefined, keysOnly: false } as const;
  for (let resumeAt: Uint8Array | undefined, isFirst = true; isFirst || resumeAt; isFirst = false) {
    const scan = range({ at, resumeAt });
    const query = by === 'range' ? scan : { ...scan, ...all, to: undefined };
    const answer = await client.query(query, LINEARIZABLE, TIMEOUT_MS);
    if (answer.kind === 'failure') throw new Error(answer.detail);
    const page = 'page' in answer.result ? answer.result.page : answer.result;
    for (const { key, record } of page?.entries ?? []) {
      found.push(`${decodeUtf8(record?.value ?? NONE)} ${decodeUtf8(key)}`);
    }
    resumeAt = page?.resumeAt;
  }
  return found;
}

test('a build continues while clients write and the leader restarts, and no replica is fenced', async () => {
  const dice = new Dice(1);
  const value = () => `{"n":${100 + dice.below(900)}}`;
  const puts = Array.from({ length: KEYS }, (_, n) => put(`k${n}`, value()));
  await Promise.all(puts.map((each) => clients[0].write(each, TIMEOUT_MS)));
  const writers = new Loops(clients.length, async (writer) => {
    const key = `k${dice.below(KEYS)}`;
    const brief = put(key, value(), { ttlMs: 50 });
    await clients[writer]!.write(dice.pick([put(key, value()), brief, del(key)]), TIMEOUT_MS);
  });
  await add('default', false);
  const first = cluster.leader as NodeId;
  await cluster.stop(first);
  await cluster.start(first);
  await eventually('it is ready', isReady);
  const compared = () => cluster.member(cluster.leader ?? first).replica.comparisonResults;
  for (let pass = 0; pass < 2; pass++) {
    const { passedAtMs } = compared();
    await eventually('the replicas are compared', () => compared().passedAtMs > passedAtMs);
  }
  const at = {
    revision: revision(cluster.member(first).replica.status().revision),
    logTime: undefined,
  };
  await writers.stop();
  const scanned = (await entries(clients[0], 'range', at)).toSorted();
  expect(scanned.length).toBeGreaterThan(100);
  for (const client of clients) expect(await entries(client, 'index', at)).toEqual(scanned);
  expect(compared().differences).toBe(0);
  const fences = cluster.nodes.map((node) => cluster.member(node).replica.counters.fences);
  expect(fences).toEqual([0, 0, 0]);
});

test('only one of many writers of the same unique value succeeds, across several gateways', async () => {
  const namespace = 'unique';
  await add(namespace, true);
  const results = await Promise.all(
    clients.flatMap((client, n) =>
      Array.from({ length: 20 }, (_, k) =>
        client.write(put(`${n}/${k}`, '{"n":1}', { namespace }), TIMEOUT_MS),
      ),
    ),
  );
  const kinds = results.map((done) => (done.kind === 'decided' ? done.outcome.kind : done.code));
  expect(kinds.toSorted()).toEqual(['put', ...Array.from({ length: 59 }, () => 'rejected')]);
});
