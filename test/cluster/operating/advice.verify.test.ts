/**
 * `kvstore advise` against real processes: its advice is followed, and every node of a cluster is
 * covered.
 */
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Cluster, eachLayout } from '../../support/cluster.ts';
import { runCli } from '../../support/command-line.ts';
import { manyKey, putMany } from '../../support/workloads/many-keys.ts';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const KEYS = 10_000;
const directory = directoryForEachTest();

function kvstore(endpoint: string, ...words: readonly string[]) {
  const env = { PATH: process.env['PATH'], KVSTORE_ENDPOINTS: endpoint };
  return runCli(words, { env, cwd: directory.path });
}

/** Reads all keys out of order, and returns the share of the lookups that hit the cache. */
async function readAll(node: Member): Promise<number> {
  const kv = new KvClient(node.rest, { timeout: '60s' });
  for (let from = 0; from < KEYS; from += 500) {
    const keys = Array.from({ length: 500 }, (_, i) => manyKey('k', ((from + i) * 7_919) % KEYS));
    await kv.call('BatchGet', { keys });
  }
  return (await kv.call('Metrics', {})).nodes?.[0]?.cache_hit_percent ?? 0;
}

/** The rule counts the misses of the last minute, so the reads continue while the command starts. */
async function adviseUnderLoad(node: Member): Promise<string> {
  let hasEnded = false;
  const advising = kvstore(node.rest, 'advise', '--timeout', '60s').finally(
    () => (hasEnded = true),
  );
  const keepReading = async (): Promise<void> => {
    while (!hasEnded) await readAll(node);
  };
  const [{ stdout, stderr }] = await Promise.all([advising, keepReading()]);
  expect(stderr).not.toContain('not checked');
  return stdout;
}

test('the advised size of the cache ends the misses, and the finding', async () => {
  const start = (size: string): Promise<Member> =>
    Member.start({
      dataDir: directory.path,
      env: { KVSTORE_BLOCK_CACHE_SIZE: size, KVSTORE_TUNING: 'auto' },
    });
  let node = await start('0');
  expect(node.output).toContain('block_cache_size is set: memory is not rebalanced');
  await putMany(node.rest, 'k', KEYS);
  // A stop flushes the memtable, so that reads go to segments.
  await node.stop();
  node = await start('0');
  expect(await readAll(node)).toBe(0);
  const stdout = await adviseUnderLoad(node);
  expect(stdout).toMatch(/^cache-misses on node-1: \d+ lookups/m);
  await node.stop();
  node = await start(String(/^ {2}block_cache_size: (\S+)$/m.exec(stdout)?.[1]));
  expect(await readAll(node)).toBeGreaterThan(90);
  expect(await adviseUnderLoad(node)).not.toContain('cache-misses');
  for (const age of ['86400s', 'none']) await kvstore(node.rest, 'retention', 'set', age, '250000');
  await node.stop();
});

test.each(eachLayout({ inCi: 'nodes' }))(
  'in the layout %s, each node is tuned and advised',
  async (layout) => {
    const env = { KVSTORE_TUNING: 'auto', KVSTORE_MEMORY_LIMIT: '100MB' };
    const cluster = await Cluster.start({ dataDir: directory.path, layout, env });
    const endpoint = cluster.http[0] as string;
    const kv = new KvClient(endpoint);
    const nodes = ['node-1', 'node-2', 'node-3'];
    await eventually('all nodes answer', async () => {
      const { findings = [], unchecked = [] } = await kv.call('Advice', {});
      const low = findings.filter(({ rule }) => rule === 'memory-limit').map(({ node }) => node);
      return unchecked.length === 0 && nodes.every((node) => low.includes(node));
    });
    await eventually('the status shows the pools', async () => {
      const { stdout } = await kvstore(endpoint, 'status');
      return stdout.match(/^\s*node-\d +[\d.]+ MB +[\d.]+ [KM]?B +[\d.]+ [KM]?B$/gm)?.length === 3;
    });
    await cluster.stop();
  },
);
