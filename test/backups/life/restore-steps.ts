/** The steps that restore. A restore gives an earlier state, or is refused and has changed nothing. */
import { randomUUID } from 'node:crypto';
import { eventually } from '@kvstore/testing';
import { Loops } from '../../support/workloads/loops.ts';
import {
  breachesOf,
  EMPTY,
  idOf,
  type Point,
  type Range,
  restoredInPlace,
  restoredRange,
  restoredWhole,
  type State,
} from './ledger.ts';
import { expectState, type Life, PREFIXES } from './life.ts';
import { backUp } from './operations.ts';
import type { Destination, Node } from './site.ts';
import { loginOf, NAMESPACES, type StoreApi } from './store-api.ts';

export async function restoreAPrefix(life: Life): Promise<void> {
  const range = { namespace: life.pick(NAMESPACES), prefix: life.pick(PREFIXES) };
  await life.putLeased(idOf(range.namespace, `${range.prefix}lock`));
  await rollBack(life, range, life.pick(life.points));
}

export async function rollBack(life: Life, range: Range, point: Point): Promise<void> {
  const request = { ...fieldsOf(life, point), only_namespace: range.namespace, replace: true };
  const confined = life.state.users.find((user) => user !== 'ann');
  let { api } = life;
  if (confined !== undefined) {
    const user = api.as(loginOf(confined));
    const refused = await user.restore({ ...request, prefix: 'secret/' });
    expect(refused).toMatchObject({ outcome: 'PERMISSION_DENIED' });
    if (range.prefix === 'app/') api = user;
  }
  const restored = restoredRange(life.state, point.state, range);
  const ranged = { ...request, prefix: range.prefix };
  if (breachesOf(restored).length > 0) return expectRefusal(life, api, ranged);
  const first = await api.restore(ranged);
  // A restore that would empty the range names the plan that confirms it.
  const plan = first.outcome === 'EMPTY_SOURCE' && /--plan (\w+)/.exec(first.detail)?.[1];
  expect(plan ? await api.restore({ ...ranged, expected_plan: plan }) : first).toMatchObject(DONE);
  life.state = restored;
}

async function expectRefusal(life: Life, api: StoreApi, request: object): Promise<void> {
  const revision = await life.api.revision();
  expect(await api.restore({ ...request, from: life.source })).toMatchObject({
    outcome: 'REFUSED',
  });
  await expectState(life.api, life.state);
  expect(await life.api.revision()).toBe(revision);
}

/**
 * Rolls back everything except the locks. The store then has no history, and its older backups
 * still pass verification.
 */
export async function restoreInPlace(life: Life): Promise<void> {
  const { api } = life;
  await backUp(life);
  await life.settle();
  await life.putLeased();
  const [{ id } = { id: '' }] = (await api.backups()).backups ?? [];
  const point = life.pick(life.points);
  const request = { ...fieldsOf(life, point), replace: true, all: true };
  const restored = restoredInPlace(life.state, point.state);
  if (breachesOf(restored).length > 0) return expectRefusal(life, api, request);
  await whileClientsWrite(api, () => restoreAskingForSource(life, api, request));
  life.state = restored;
  expect(await api.verify(id)).toEqual({ filesOnly: true });
}

/** Only the log has the skips of these restores. There are several, so that a random revision does not pass them. */
export async function restoreBeforeSkips(life: Life): Promise<void> {
  const point = life.pick(life.points);
  for (let skips = 0; skips < SKIPS; skips++) {
    const { revision, state } = life.points.at(-1) as Point;
    const restored = restoredInPlace(life.state, state);
    if (breachesOf(restored).length === 0) {
      await restoreAskingForSource(life, life.api, { revision, replace: true, all: true });
      life.state = restored;
    }
    await life.settle();
  }
  await restoreElsewhere(life, point);
  await restoreFromFiles(life, 'first', point);
}

/** The clients write keys that no point has, in a namespace that the model does not read. */
async function whileClientsWrite(api: StoreApi, work: () => Promise<void>): Promise<void> {
  const write = () => api.json('PUT', `keys/${randomUUID()}?namespace=busy`, '');
  await new Loops(4, write).during(work());
}

/** Without `point`, restores everything that was acknowledged. */
export async function restoreElsewhere(life: Life, point?: Point): Promise<void> {
  const sources = life.site.sources();
  if (point !== undefined) await grantLeases(life);
  const node = await restoreWhole(life, point);
  await node.process.kill();
  life.site.removeSourcesBut(sources);
}

export async function restoreNamespacesElsewhere(life: Life): Promise<void> {
  // A restore of no keys looks right from any source.
  for (const namespace of NAMESPACES) await life.put(idOf(namespace, 'app/kept'));
  await life.settle();
  const sources = life.site.sources();
  const { api, process } = await life.site.startOpen(undefined, '--etcd-port', '0');
  // A health probe does not count as use of the store.
  const probe = { method: 'POST', body: JSON.stringify({ key: btoa('health') }) };
  expect((await fetch(`${process.etcd}/v3/kv/range`, probe)).ok).toBe(true);
  let expected: State = EMPTY;
  for (const namespace of NAMESPACES) {
    await restoreAskingForSource(life, api, { only_namespace: namespace });
    expected = restoredRange(expected, life.state, { namespace, prefix: '' });
    await expectState(api, expected);
    await expectNewIds(life, api);
    await eventually('it has a backup of its own', async () =>
      Boolean((await api.backups()).backups?.length),
    );
  }
  await process.kill();
  life.site.removeSourcesBut(sources);
}

/** Loses all nodes, and continues with a restored store. */
export async function loseEverything(life: Life): Promise<void> {
  for (const { process } of life.nodes) await process.kill();
  const node = await restoreWhole(life, undefined);
  await node.process.stop();
  const nodes = [await life.site.start(node.folder)];
  Object.assign(life, { nodes, state: restoredWhole(life.state), points: [], hasGrown: false });
}

/** Restores with `kvstore restore`. Without `point`, restores everything that the destination has now. */
export async function restoreFromFiles(
  life: Life,
  from: Destination,
  point?: Point,
): Promise<void> {
  const { site } = life;
  if (point !== undefined) await grantLeases(life);
  const [sources, folder] = [site.sources(), site.newFolder()];
  const source = ['--backup-folder', site.placeOf(from), '--from', life.source];
  if (point !== undefined) source.push('--revision', String(point.revision));
  expect(await site.run(folder, 'restore', ...source)).not.toContain('skipped');
  const { api, process } = await site.startOpen(folder);
  await expectState(api, restoredWhole(point?.state ?? life.state));
  await expectNewIds(life, api);
  await process.kill();
  site.removeSourcesBut(sources);
}

/**
 * A restored store knows nothing of these leases, and has fewer entries than it takes to pass their
 * ids by chance.
 */
export async function grantLeases(life: Life): Promise<void> {
  for (let lease = 0; lease < LOST_LEASES; lease++) await life.grant('default');
}

async function expectNewIds({ issued }: Life, restored: StoreApi): Promise<void> {
  const successor = issued.copy();
  successor.lease(await restored.grant('default'));
  successor.revision(await restored.revision());
}

const LOST_LEASES = 20;
const SKIPS = 3;
const DONE = { outcome: 'done' };
/** The revisions of two restored stores must not overlap within this many writes. */
const WRITES_MAX = 10_000;

async function restoreWhole(life: Life, point: Point | undefined): Promise<Node> {
  const node = await life.site.startOpen();
  const { api } = node;
  // Clients may find the new store before it is restored.
  const early = life.issued.unrelated();
  for (let lease = 0; lease < LOST_LEASES; lease++) early.lease(await api.grant('default'));
  const hasLimit = life.pick([true, true, false]);
  if (hasLimit) await api.json('PUT', 'admin/limits/batch', { requests_per_second: 1_000 });
  await restoreAskingForSource(life, api, point === undefined ? {} : fieldsOf(life, point));

  const expected = restoredWhole(point?.state ?? life.state);
  const revisions = await expectState(api, expected);
  await expectNewIds(life, api);
  const status = expected.users.length === 0 ? 200 : 401;
  expect(await api.as(undefined).access()).toEqual([status, status]);
  if (hasLimit) {
    const { limits } = await api.json<{ limits: unknown }>('GET', 'admin/limits');
    expect(limits).toContainEqual(expect.objectContaining({ namespace: 'batch' }));
  }
  const isNear = (other: number) => revisions.some((each) => Math.abs(each - other) < WRITES_MAX);
  expect([...life.restoredRevisions].filter(isNear)).toEqual([]);
  for (const each of revisions) life.restoredRevisions.add(each);
  return node;
}

/** A restore that does not ask for its source has to have taken the right one. */
async function restoreAskingForSource(life: Life, api: StoreApi, request: object): Promise<void> {
  let restored = await api.restore(request);
  if (restored.outcome === 'SEVERAL_CLUSTERS') {
    expect(restored.detail).toContain(life.source);
    restored = await api.restore({ ...request, from: life.source });
  }
  expect([restored.outcome, restored.detail]).toEqual(['done', restored.detail]);
}

function fieldsOf(life: Life, { revision, timeMs }: Point): object {
  return life.pick([{ revision }, { time: new Date(timeMs).toISOString() }]);
}

/**
 * Reduces the store to a single node, because members keep their ports, which another test may take
 * while they are stopped.
 */
export async function beSingle(life: Life): Promise<void> {
  if (!life.hasGrown) return;
  await loseEverything(life);
  await life.settle();
}
