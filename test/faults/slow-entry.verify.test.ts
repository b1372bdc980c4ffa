/** Tests how a real node tells a slow log entry from a hang. */
import { eventually } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { preloaded } from './preloaded/preloaded.ts';

const WAIT_MS = 120_000;
const TEST_MS = 300_000;

const directory = temporaryDirectory();
let cluster: Cluster;

beforeAll(async () => {
  cluster = await Cluster.start({
    dataDir: directory.path,
    layout: 'nodes',
    args: ['--no-restart'],
    env: preloaded(directory.path, 'slow-values'),
  });
  const hasLevel = async () => ((await cluster.status()).feature_level ?? 1) > 1;
  await eventually('transactions are allowed', hasLevel, WAIT_MS);
}, TEST_MS);
afterAll(async () => {
  await cluster.stop();
  directory.remove();
}, TEST_MS);

const apiBeside = (node: string): string => `${cluster.httpWithout(node)[0]}/api/v1`;

/** Commits one entry, of which each put takes `putMs` on `node`. */
async function commitEntry(node: string, puts: number, putMs: number): Promise<void> {
  const value = `sleep ${node} ${putMs}`.padEnd(1_000);
  const operations = Array.from({ length: puts }, (_, n) => ({ type: 'PUT', key: `k${n}`, value }));
  const response = await fetch(`${apiBeside(node)}/transaction?timeout=30s`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ operations }),
  });
  expect(await response.json()).toMatchObject({ succeeded: true });
}

test(
  'a leader that applies an entry for 35 s says so, hands over and survives',
  async () => {
    const slow = await cluster.leader();
    await commitEntry(slow, 35, 1_000);
    const hasHandedOver = async (): Promise<boolean> => {
      const status = await (await fetch(`${apiBeside(slow)}/admin/status?timeout=1s`)).text();
      const [, leader = slow] = /"leader":"(.*?)"/.exec(status) ?? [];
      return status.includes('"fault":"slow"') && leader !== slow;
    };
    await eventually('the node is slow, and another one leads', hasHandedOver, WAIT_MS);
    await commitEntry(slow, 1, 0);
    await cluster.untilEqual(WAIT_MS);
    cluster.expectAllRun();
    expect(await cluster.metric(slow, 'kvstore_storage_slow_entries_total')).toBe(1);
  },
  TEST_MS,
);

test(
  'a node that hangs within an entry is killed',
  async () => {
    await commitEntry('node-1', 1, TEST_MS);
    await eventually('it is killed', () => cluster.member('node-1').state === 'exited', WAIT_MS);
  },
  TEST_MS,
);
