/** A cluster moves its revision ahead, as a restore of everything does first. */
import type { ClusterClient } from '@kvstore/cluster-client';
import { type NodeId, revision } from '@kvstore/std';
import { eventually, LocalCluster } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { get, put } from '../../support/requests.ts';

const TO = revision(1_000_000_000);
const WAIT_MS = 10_000;

let cluster: LocalCluster;
let clients: readonly [ClusterClient, ClusterClient];

beforeEach(async () => {
  cluster = new LocalCluster({ members: 3, openStores: lastingStores() });
  await cluster.startAll();
  const [one, other] = cluster.nodes as [NodeId, NodeId];
  clients = [cluster.client(one), cluster.client(other)];
  await eventually('ready', () => clients.every((client) => client.notReadyReason === undefined));
});
afterEach(() => cluster.end());

const revisions = (): readonly (number | undefined)[] =>
  cluster.nodes.map((node) => cluster.member(node).replica.status().revision);

test('every member continues from the new revision, also after a restart', async () => {
  const [client, other] = clients;
  await client.write(put('k', 'old'), WAIT_MS);
  expect(await client.untilHighestLevel(WAIT_MS)).toBeUndefined();
  const origin = { namespace: 'default', principal: '', idempotencyKey: undefined };
  const skip = { kind: 'skip-ahead', ...origin, revision: TO, idBase: 0 } as const;
  expect(await client.write(skip, WAIT_MS)).toMatchObject({
    outcome: { revision: TO, oldest: TO },
  });
  await eventually('all are there', () => revisions().every((at) => at === TO));
  expect(await other.get(get('k', { atRevision: revision(1) }), WAIT_MS)).toMatchObject({
    code: 'REVISION_COMPACTED',
    extra: { oldest: TO },
  });
  expect(await other.write(put('k', 'new'), WAIT_MS)).toMatchObject({
    outcome: { revision: TO + 1, version: 2 },
  });
  for (const node of cluster.nodes) {
    await cluster.stop(node);
    await cluster.start(node);
    await eventually('it has caught up', () => revisions().every((at) => at === TO + 1));
  }
  expect(await client.get(get('k'), WAIT_MS)).toMatchObject({ revision: TO + 1 });
});
