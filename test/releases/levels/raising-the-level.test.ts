/** Raises the feature level of a whole cluster, with real members and with gateways that start meanwhile. */
import type { Delivery } from '@kvstore/bus';
import { type ClusterClient, LINEARIZABLE } from '@kvstore/cluster-client';
import { FEATURE_LEVEL, Subjects } from '@kvstore/contract';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import type { NodeId } from '@kvstore/std';
import { eventually, LocalCluster } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { get, put } from '../../support/requests.ts';

let cluster: LocalCluster;
let isLost: (subject: string) => boolean;

beforeEach(() => {
  isLost = () => false;
  const delivery: Delivery = (subject, deliver) => (isLost(subject) ? undefined : deliver());
  cluster = new LocalCluster({ members: 3, openStores: lastingStores(), delivery });
});
afterEach(() => cluster.end());

const levels = (): readonly (number | undefined)[] =>
  cluster.nodes.map((node) => cluster.member(node).replica.status().featureLevel);
const reached = (clients: readonly ClusterClient[]) => (): boolean =>
  clients.every((client) => client.featureLevel === FEATURE_LEVEL);

test('gateways that start together raise the level, and a later one gets its session at once', async () => {
  await cluster.startAll();
  const first = [cluster.client(), cluster.client(), cluster.client()];
  await eventually('they know the level', reached(first));
  const later = cluster.client();
  await eventually('it is ready', () => later.notReadyReason === undefined);
  await eventually('it knows the level', reached([later]));
  expect(await later.write(put('a', '1'), 5_000)).toMatchObject({ outcome: { version: 1 } });
  await eventually('everywhere', () => levels().every((level) => level === FEATURE_LEVEL));
});

test('one gateway with a limit holds the level for all, and is named in their refusals', async () => {
  await cluster.startAll();
  const held = cluster.client(undefined, false, LEVEL_FLOOR);
  await eventually('it reaches its limit', () => held.featureLevel === LEVEL_FLOOR);
  const other = cluster.client();
  await eventually('the other one is ready', () => other.notReadyReason === undefined);
  await eventually('only the limit is left', () => other.upgradePending.length === 1);
  expect(await other.untilHighestLevel(5_000)).toMatchObject({
    code: 'UNAVAILABLE',
    detail: expect.stringContaining('restart without feature_level_limit: gateway gateway-1'),
  });
  expect(await other.write(put('a', '1'), 5_000)).toMatchObject({ outcome: { version: 1 } });
  await eventually('everywhere', () => levels().every((level) => level === LEVEL_FLOOR));
});

test('a registration whose outcome is lost does not hold the level back until its session expires', async () => {
  await cluster.startAll();
  const { cluster: name, group } = cluster.identity;
  const outcomes = new Subjects(name, group).gatewayOutcomes('gateway-1');
  let sent = 0;
  isLost = (subject) => subject === outcomes && ++sent === 1;
  await eventually('it knows the level', reached([cluster.client()]), 30_000);
  expect(sent).toBeGreaterThan(1);
});

test('a member that is down holds the level back until it returns, and is named under any leader', async () => {
  const [down, ...up] = cluster.nodes as [NodeId, ...NodeId[]];
  for (const node of up) await cluster.start(node);
  const client = cluster.client(up[0]);
  await eventually('it is told why', () => client.upgradePending.length > 0);
  expect(client.upgradePending).toEqual([
    `consensus ${down} (no answer)`,
    `storage ${down} (no answer)`,
  ]);
  await eventually('one leads', () => cluster.leader !== undefined);
  const leader = cluster.leader as NodeId;
  await cluster.stop(leader);
  await cluster.start(down);
  await eventually('another one leads', () => ![undefined, leader].includes(cluster.leader));
  expect(client.featureLevel).toBe(1);
  await cluster.start(leader);
  await eventually('the level is reached', reached([client]));
  await eventually('everywhere', () => levels().every((level) => level === FEATURE_LEVEL));
  expect(client.upgradePending).toEqual([]);
});

test('below the floor, no key is served, and the removal of the missing member lets the level rise', async () => {
  const [down, ...up] = cluster.nodes as [NodeId, ...NodeId[]];
  for (const node of up) await cluster.start(node);
  const client = cluster.client(up[0]);
  const remedy = `remove their members: consensus ${down}`;
  await eventually('it says why', () => client.notReadyReason?.includes(remedy) === true);
  const refusal = { code: 'UNAVAILABLE', detail: expect.stringContaining(remedy) };
  expect(await client.write(put('a', '1'), 100)).toMatchObject(refusal);
  expect(await client.get(get('a'), 100)).toMatchObject(refusal);
  expect(await client.query({ kind: 'retention' }, LINEARIZABLE, 100)).toMatchObject(refusal);
  expect(await client.query({ kind: 'access' }, LINEARIZABLE, 30_000)).toMatchObject({
    kind: 'answered',
  });

  await client.admin.members({ kind: 'remove', node: down }, 30_000);
  await eventually('it is ready', () => client.notReadyReason === undefined);
  expect(await client.get(get('a'), 30_000)).toMatchObject({ kind: 'not-found' });
});
