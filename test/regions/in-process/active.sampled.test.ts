/** Active-active between two clusters: replicas stay equal through a restart of the leader, and the backlog is freed. */
import { type ClusterClient, LINEARIZABLE } from '@kvstore/cluster-client';
import { encodeActiveParts } from '@kvstore/features/regions/apply';
import {
  type ActiveAction,
  type ActivePosition,
  type ActiveState,
  FEATURE_LEVEL,
  type Query,
} from '@kvstore/state-machine';
import { decodeUtf8, type NodeId, revision } from '@kvstore/std';
import { Dice, eventually, LocalCluster, range } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { del, put } from '../../support/requests.ts';
import { Loops } from '../../support/workloads/loops.ts';

const TIMEOUT_MS = 60_000;
const ORIGIN = { namespace: 'default', principal: 'test', idempotencyKey: undefined } as const;

const east = new LocalCluster({ members: 3, comparisonRestMs: 10, openStores: lastingStores() });
const west = new LocalCluster({ members: 1, openStores: lastingStores() });

beforeAll(() => Promise.all([east.startAll(), west.startAll()]));
afterAll(async () => {
  await Promise.all([east.stopAll(), west.stopAll()]);
  expect([...east.failures, ...west.failures]).toEqual([]);
});

async function ask<const Asked extends Query>(client: ClusterClient, query: Asked) {
  const answer = await client.query(query, LINEARIZABLE, TIMEOUT_MS);
  if (answer.kind === 'failure') throw new Error(answer.detail);
  return answer.result;
}

function read(client: ClusterClient, after?: ActivePosition) {
  return ask(client, { kind: 'active', namespace: 'default', after });
}

async function act(client: ClusterClient, action: ActiveAction): Promise<void> {
  expect(
    await client.write({ kind: 'active-active', ...ORIGIN, action }, TIMEOUT_MS),
  ).toMatchObject({
    outcome: { kind: 'mirrored' },
  });
}

/** Pulls from `peer`, and returns the backlog before the pull. */
async function pull(client: ClusterClient, peer: ClusterClient): Promise<number> {
  const { cursor, step, backlog } = (await read(client)).states[0] as ActiveState;
  const page = await read(peer, cursor);
  await act(peer, { kind: 'offer' });
  for (const part of encodeActiveParts(cursor, page, [])) {
    await act(client, { kind: 'merge', step, holder: 'test', isFirst: true, syncedAt: 0, part });
  }
  return backlog;
}

async function entries(client: ClusterClient): Promise<string[]> {
  const page = await ask(client, range({}));
  return page.entries.map(({ key, record }) => `${decodeUtf8(key)} ${String(record?.value)}`);
}

test('both clusters end with the same keys, and no replica is fenced', async () => {
  const [a, b] = [east.client(), west.client()];
  await eventually('the levels have risen', () =>
    [a, b].every(({ featureLevel }) => featureLevel >= FEATURE_LEVEL),
  );
  for (const [n, client] of [a, b].entries()) {
    const settings = { peer: 'other', winsTies: n === 0, backlogMax: 99, emptyAt: revision(0) };
    await act(client, { kind: 'add', epoch: n + 1, ...settings });
  }
  const dice = new Dice(1);
  const writeTo = (client: ClusterClient) => () => {
    const key = `k${dice.below(40)}`;
    const some = put(key, `${dice.below(999)}`);
    return client.write(dice.pick([some, some, del(key)]), TIMEOUT_MS);
  };
  const steps = [writeTo(a), writeTo(b), () => pull(a, b), () => pull(b, a)];
  const work = new Loops(steps.length, (loop) => steps[loop]!());
  const first = east.leader as NodeId;
  await east.stop(first);
  await east.start(first);
  const compared = () => east.member(east.leader ?? first).replica.comparisonResults;
  for (let pass = 0; pass < 2; pass++) {
    const { passedAtMs } = compared();
    await eventually('the replicas are compared', () => compared().passedAtMs > passedAtMs);
  }
  await work.stop();
  await eventually(
    'the backlogs are freed',
    async () => (await pull(a, b)) + (await pull(b, a)) === 0,
  );
  expect(await entries(a)).not.toEqual([]);
  expect(await entries(a)).toEqual(await entries(b));
  expect(compared().differences).toBe(0);
  expect(east.nodes.map((node) => east.member(node).replica.counters.fences)).toEqual([0, 0, 0]);
});
