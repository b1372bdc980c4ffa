/** What happens to a store in its life. Each step changes the store and its model alike. */
import { eventually } from '@kvstore/testing';
import {
  EMPTY,
  idOf,
  type Point,
  restoredRange,
  restoredWhole,
  type State,
  withoutLease,
} from './ledger.ts';
import { expectState, type Life, PREFIXES } from './life.ts';
import { metric, type Node } from './site.ts';
import { loginOf, NAMESPACES, passwordOf, type StoreApi, USERS } from './store-api.ts';

export const STEPS = {
  changeUsers,
  changeRetention,
  shareLeases,
  expire: (life: Life) => life.putAndExpire(),
  backUp,
  kill,
  putBackACopy,
  runACopyBeside,
  unmount,
  replaceTheNode,
  restoreAPrefix,
  restoreInPlace,
  restoreElsewhere: (life: Life) => restoreElsewhere(life, life.pick(life.points)),
  restoreNamespacesElsewhere,
  loseEverything,
} satisfies Record<string, (life: Life) => Promise<unknown>>;

async function changeUsers(life: Life): Promise<void> {
  const { api, state } = life;
  const setUser = (name: string, rights: object) =>
    api.json('PUT', `admin/users/${name}`, { ...rights, password: passwordOf(name) });
  const users = new Set([...state.users, 'ann']);
  if (state.users.length === 0) {
    const permissions = ['kvstore:*', 'backup:*'];
    await api.json('PUT', 'admin/roles/app', { permissions });
    await api.json('PUT', 'admin/roles/admin', { permissions: [...permissions, 'cluster:*'] });
    await setUser('ann', { roles: ['admin'] });
  }
  const name = life.pick(USERS.slice(1));
  if (users.delete(name)) await api.json('DELETE', `admin/users/${name}`);
  else {
    await setUser(name, { roles: ['app'], namespace_prefix: 'app/' });
    users.add(name);
  }
  life.state = { ...state, users: [...users].toSorted() };
}

async function changeRetention(life: Life): Promise<void> {
  const retentionSeconds = life.pick([7, 30, 90]) * 86_400;
  await life.api.json('PUT', 'admin/retention', { age_seconds: retentionSeconds, revisions: 0 });
  life.state = { ...life.state, retentionSeconds };
}

/** The owner of a lease can revoke it, whatever keys others attach. Another user cannot revoke an empty one. */
async function shareLeases(life: Life): Promise<void> {
  while (life.state.users.length < 2) await changeUsers(life);
  const user = life.api.as(loginOf(life.pick(life.state.users.slice(1))));
  const foreign = await life.api.as(loginOf('ann')).grant('default');
  const own = await user.grant('default');
  await life.putLeased(idOf('default', 'secret/attached'), own);
  const revoke = async (lease: number) => (await user.send('DELETE', `leases/${lease}`)).ok;
  expect({ own: await revoke(own), foreign: await revoke(foreign) }).toEqual({
    own: true,
    foreign: false,
  });
  life.state = withoutLease(life.state, own);
}

async function backUp(life: Life): Promise<void> {
  const made = (await metric(life.nodes, 'made_total')) ?? 0;
  await life.api.json('POST', 'admin/backup', {});
  await eventually('it is made', async () => (await metric(life.nodes, 'made_total')) === made + 1);
}

async function kill(life: Life): Promise<void> {
  await beSingle(life);
  await life.write();
  await life.node.process.kill();
  life.nodes = [await life.site.start(life.node.folder)];
}

/** The store goes on from an older copy of its directory: what came after the copy is abandoned. */
async function putBackACopy(life: Life): Promise<void> {
  const copy = await copyData(life);
  const { state } = life;
  await life.settle();
  if (life.pick([true, false])) await backUp(life);
  await life.node.process.stop();
  life.site.putBack(copy, life.node.folder);
  life.nodes = [await life.site.start(life.node.folder)];
  Object.assign(life, { state, points: [] });
  await life.settle();
  await restoreElsewhere(life);
}

/** A staging store with the same configuration. Both can be restored, each as it was. */
async function runACopyBeside(life: Life): Promise<void> {
  const copy = await copyData(life);
  const staging = life.branch(await life.site.start(copy));
  await staging.write();
  // Either of them may be the one that begins another history.
  life.points = [];
  for (const each of [staging, life, staging, life]) await each.settle();
  expect(staging.source).not.toBe(life.source);
  await staging.node.process.stop();
  await restoreElsewhere(life.pick([life, staging]));
}

async function unmount(life: Life): Promise<void> {
  const before = async (name: string): Promise<() => Promise<boolean>> => {
    const value = (await metric(life.nodes, name)) ?? 0;
    return async () => ((await metric(life.nodes, name)) ?? 0) > value;
  };
  const [hasFailed, isBackedUp] = [await before('failures_total'), await before('made_total')];
  const mount = life.site.unmount();
  await life.write();
  await eventually('a failure is counted', hasFailed);
  expect(mount()).toEqual([]);
  await eventually('a full backup follows', isBackedUp, 120_000);
  life.points = [];
}

/** A node joins and leads, and then the one that makes the backups leaves. */
async function replaceTheNode(life: Life): Promise<void> {
  type Members = { members: { node: string; role: string }[] };
  const old = life.node;
  const [{ node: name } = { node: '' }] = (await old.api.json<Members>('GET', 'admin/members'))
    .members;
  const added = await life.site.start(life.site.newFolder(), '--join', old.process.rest);
  await eventually('it votes', async () => {
    const listed = await added.api.json<Members>('GET', 'admin/members').catch(() => undefined);
    return listed?.members.filter(({ role }) => role === 'voter').length === 2;
  });
  Object.assign(life, { nodes: [added, old], hasGrown: true });
  await life.settle();
  const { members } = await added.api.json<Members>('GET', 'admin/members');
  await added.api.json('POST', 'admin/leader', {
    node: members.find(({ node }) => node !== name)?.node,
  });
  await life.settle();
  await backUp(life);
  await added.api.json('DELETE', `admin/members/${name}`);
  await old.process.stop();
  life.nodes = [added];
  await eventually('it serves alone', async () => (await added.api.send('GET', 'keys')).ok);
}

async function restoreAPrefix(life: Life): Promise<void> {
  const range = { namespace: life.pick(NAMESPACES), prefix: life.pick(PREFIXES) };
  await life.putLeased(idOf(range.namespace, `${range.prefix}lock`));
  const point = life.pick(life.points);
  const request = { ...fieldsOf(life, point), only_namespace: range.namespace, replace: true };
  const confined = life.state.users.find((user) => user !== 'ann');
  let { api } = life;
  if (confined !== undefined) {
    const user = api.as(loginOf(confined));
    const refused = await user.restore({ ...request, prefix: 'secret/' });
    expect(refused).toMatchObject({ outcome: 'PERMISSION_DENIED' });
    if (range.prefix === 'app/') api = user;
  }
  expect(await api.restore({ ...request, prefix: range.prefix })).toMatchObject(DONE);
  life.state = restoredRange(life.state, point.state, range);
}

/** Everything goes back but the locks. The store then has no history, and its older backups still pass verification. */
async function restoreInPlace(life: Life): Promise<void> {
  const { api } = life;
  await backUp(life);
  await life.settle();
  await life.putLeased();
  const [{ id } = { id: '' }] = (await api.backups()).backups ?? [];
  const point = life.pick(life.points);
  await restoreAskingForSource(life, api, { ...fieldsOf(life, point), replace: true });
  for (const namespace of NAMESPACES) {
    life.state = restoredRange(life.state, point.state, { namespace, prefix: '' });
  }
  expect(await api.verify(id)).toEqual({ filesOnly: true });
}

/** Without a point: everything that was acknowledged. */
async function restoreElsewhere(life: Life, point?: Point): Promise<void> {
  const sources = life.site.sources();
  const node = await restoreWhole(life, point);
  await node.process.kill();
  life.site.removeSourcesBut(sources);
}

async function restoreNamespacesElsewhere(life: Life): Promise<void> {
  // A restore of no keys looks right from any source.
  for (const namespace of NAMESPACES) await life.put(idOf(namespace, 'app/kept'));
  await life.settle();
  const sources = life.site.sources();
  const { api, process } = await life.site.startOpen();
  let expected: State = EMPTY;
  for (const namespace of NAMESPACES) {
    await restoreAskingForSource(life, api, { only_namespace: namespace });
    expected = restoredRange(expected, life.state, { namespace, prefix: '' });
    await expectState(api, expected);
    await eventually('it has a backup of its own', async () =>
      Boolean((await api.backups()).backups?.length),
    );
  }
  await process.kill();
  life.site.removeSourcesBut(sources);
}

/** The store goes on as a restored one. */
async function loseEverything(life: Life): Promise<void> {
  for (const { process } of life.nodes) await process.kill();
  const node = await restoreWhole(life, undefined);
  await node.process.stop();
  const nodes = [await life.site.start(node.folder)];
  Object.assign(life, { nodes, state: restoredWhole(life.state), points: [], hasGrown: false });
}

const DONE = { outcome: 'done' };
/** The revisions of two restored stores must not meet within this many writes. */
const WRITES_MAX = 10_000;

async function restoreWhole(life: Life, point: Point | undefined): Promise<Node> {
  const node = await life.site.startOpen();
  const { api } = node;
  const hasLimit = life.pick([true, true, false]);
  if (hasLimit) await api.json('PUT', 'admin/limits/batch', { requests_per_second: 1_000 });
  await restoreAskingForSource(life, api, point === undefined ? {} : fieldsOf(life, point));

  const expected = restoredWhole(point?.state ?? life.state);
  const revisions = await expectState(api, expected);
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

/** Members keep their ports, which another test may take while they are stopped. */
async function beSingle(life: Life): Promise<void> {
  if (!life.hasGrown) return;
  await loseEverything(life);
  await life.settle();
}

async function copyData(life: Life): Promise<string> {
  await beSingle(life);
  const { folder, process } = life.node;
  await process.stop();
  const copy = life.site.copy(folder);
  life.nodes = [await life.site.start(folder)];
  return copy;
}
