/** An old copy of a node's directory is put back, on real files and processes: nothing that was acknowledged is lost. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();
let cluster: Cluster;

beforeEach(async () => {
  cluster = await Cluster.start({ dataDir: directory.path, args: ['--no-restart'] });
});

const processesOf = (node: number): readonly string[] => [`consensus-${node}`, `storage-${node}`];
const stop = (node: number): Promise<void> => cluster.kill(...processesOf(node));
const start = (node: number): Promise<void> => cluster.startAgain(...processesOf(node));

function copy(node: number): void {
  cpSync(join(directory.path, `node-${node}`), join(directory.path, 'old'), { recursive: true });
}

function putBack(node: number): void {
  const path = join(directory.path, `node-${node}`);
  rmSync(path, { recursive: true });
  cpSync(join(directory.path, 'old'), path, { recursive: true });
}

async function put(key: string): Promise<void> {
  await eventually(`${key} is written`, async () => {
    const url = `${cluster.http[0]}/api/v1/keys/${key}`;
    const answer = await fetch(url, { method: 'PUT', body: key }).catch(() => undefined);
    return answer?.ok === true;
  });
}

async function expectAll(...keys: readonly string[]): Promise<void> {
  await cluster.untilReady();
  for (const key of keys) {
    const answer = await fetch(`${cluster.http[0]}/api/v1/keys/${key}`);
    expect([key, answer.status, await answer.text()]).toEqual([key, 200, key]);
  }
}

const linesOf = (name: string, text: string): number => cluster.log(name).split(text).length - 1;

/**
 * Waits until the consensus of node 2 has served `starts` times. A start that is killed earlier has
 * announced nothing, so the copy would not be outdated.
 */
async function untilServed(starts: number): Promise<void> {
  await eventually(`start ${starts} of node 2`, () => {
    return linesOf('consensus-2', 'consensus serves') === starts;
  });
}

/** Whether node 2 has acknowledged everything to a leader. */
async function followsAgain(): Promise<boolean> {
  const [group] = (await cluster.status()).groups;
  const member = group?.members.find(({ node }) => node === 'node-2');
  const last = await cluster.metric('consensus-2', 'kvstore_raft_commit_index').catch(() => -1);
  return member?.healthy === true && last === group?.commit_index;
}

test('a rolled-back node does not help to elect a member that lacks the entries it has lost', async () => {
  await put('before');
  await stop(2);
  copy(2);
  await start(2);
  await untilServed(2);
  await put('between');
  await cluster.untilEqual();
  await stop(3);
  await put('m');
  await stop(2);
  await stop(1);
  putBack(2);
  await start(2);
  await start(3);
  await eventually('it is known', () => linesOf('consensus-2', 'older copy') > 0);
  await start(1);
  await expectAll('before', 'between', 'm');
  await put('after');
  await cluster.untilEqual();
  expect(linesOf('consensus-2', 'the data directory is an older copy')).toBe(1);
  expect(cluster.log('consensus-1')).not.toMatch(/damage|fatal/);
  cluster.expectAllRun();
});

test.each(['of an earlier start', 'of the present start'])(
  'among members that run, a copy %s is repaired',
  async (which) => {
    const isPresent = which.includes('present');
    await put('before');
    if (!isPresent) await stop(2);
    copy(2);
    if (!isPresent) {
      await start(2);
      await untilServed(2);
    }
    for (let i = 0; i < 20; i++) await put(`later-${i}`);
    await cluster.untilEqual();
    await stop(2);
    putBack(2);
    await start(2);
    // A leader that relies on the lost entries makes the node exit. Any other leader simply resends
    // them.
    await eventually('it is repaired, or needs no repair', async () => {
      if (cluster.member('consensus-2').state === 'exited') await cluster.startAgain('consensus-2');
      const isKnown = linesOf('consensus-2', 'until it has fetched what is missing') > 0;
      return isKnown || (isPresent && (await followsAgain()));
    });
    await put('after');
    await cluster.untilEqual();
    await expectAll('before', 'later-0', 'later-19', 'after');
    cluster.expectAllRun();
  },
);
