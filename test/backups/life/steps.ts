/** The steps that can happen to a store in its life. Each step changes the store and its model alike. */
import { eventually } from '@kvstore/testing';
import { damage } from './damage-steps.ts';
import { changeMasterKey, overwriteMasterKey } from './key-steps.ts';
import { idOf, withoutLease } from './ledger.ts';
import type { Life } from './life.ts';
import { backUp } from './operations.ts';
import {
  beSingle,
  grantLeases,
  loseEverything,
  restoreAPrefix,
  restoreBeforeSkips,
  restoreElsewhere,
  restoreFromFiles,
  restoreInPlace,
  restoreNamespacesElsewhere,
} from './restore-steps.ts';
import { changeRules, restoreAgainstIndex, restoreAgainstQuota } from './rule-steps.ts';
import { metric } from './site.ts';
import { loginOf, passwordOf, USERS } from './store-api.ts';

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
  restoreFromFiles: (life: Life) => restoreFromFiles(life, 'first', life.pick(life.points)),
  restoreBeforeSkips,
  recoverAnOlderDisk,
  recoverACopyTwice,
  changeRules,
  restoreAgainstIndex,
  restoreAgainstQuota,
  damageAFile: (life: Life) => damage(life, 'first', 'file'),
  damageTheLog: (life: Life) => damage(life, 'first', 'log'),
  damageAFileOfTheCopy: (life: Life) => damage(life, 'copy', 'file'),
  damageTheLogOfTheCopy: (life: Life) => damage(life, 'copy', 'log'),
  changeMasterKey,
  overwriteMasterKey,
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
    await setUser(name, { roles: ['app'], namespace_prefix: 'app/', namespaces: ['*'] });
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

async function kill(life: Life): Promise<void> {
  await beSingle(life);
  await life.write();
  await life.node.process.kill();
  life.nodes = [await life.site.start(life.node.folder)];
}

/** The store continues from an older copy of its directory: what came after the copy is abandoned. */
async function putBackACopy(life: Life): Promise<void> {
  const copy = await copyData(life);
  const { state } = life;
  const issued = life.issued.copy();
  await life.settle();
  await grantLeases(life);
  if (life.pick([true, false])) await backUp(life);
  await life.node.process.stop();
  life.site.putBack(copy, life.node.folder);
  life.nodes = [await life.site.start(life.node.folder)];
  Object.assign(life, { state, points: [] });
  life.issued.forgetRevisionsSince(issued);
  await life.putLeased();
  await life.settle();
  await restoreElsewhere(life);
}

/** A staging store with the same configuration. Both can be restored, each as it was. */
async function runACopyBeside(life: Life): Promise<void> {
  const copy = await copyData(life);
  const staging = life.branch(await life.site.start(copy));
  await staging.write();
  // Either store may be the one that begins another history.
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

async function copyData(life: Life): Promise<string> {
  await beSingle(life);
  const { folder, process } = life.node;
  await process.stop();
  const copy = life.site.copy(folder);
  life.nodes = [await life.site.start(folder)];
  return copy;
}

/** The disk that is left lacks the last writes, and the leases that were granted with them. */
async function recoverAnOlderDisk(life: Life): Promise<void> {
  const survivor = await copyData(life);
  const { state } = life;
  await life.write();
  await life.putLeased();
  await life.node.process.kill();
  await life.site.run(survivor, 'recover', '--without-log', '--yes');
  Object.assign(life, { nodes: [await life.site.start(survivor)], state, points: [] });
  await life.putLeased();
}

/**
 * The operator says that the directory is an older copy. Both recoveries skip the lost revisions,
 * each to a different revision.
 */
async function recoverACopyTwice(life: Life): Promise<void> {
  const copy = await copyData(life);
  const { state, issued } = life;
  await life.write();
  const recover = async (): Promise<number> => {
    const { folder, process } = life.node;
    await process.stop();
    life.site.putBack(copy, folder);
    await life.site.run(folder, 'recover', '--older-copy', '--yes');
    const nodes = [await life.site.start(folder)];
    Object.assign(life, { nodes, state, issued: issued.copy(), points: [] });
    await life.grant('default');
    return life.write(1);
  };
  expect(await recover()).not.toBe(await recover());
}
