/**
 * A real node with `tuning: auto` in 256 MiB, under a load that writes, reads and writes again. Where a memory cgroup can be
 * made, the kernel kills a node that needs more.
 */
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { MemoryCgroup } from '../support/host/memory-cgroup.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const MIB = 1024 ** 2;
const LIMIT_BYTES = 256 * MIB;
const KEYS = 100_000;
const BATCH = 250;
const VALUE = 'v'.repeat(800);
/** The load takes minutes of processor time. A node that hangs fails sooner, by the client's timeout. */
const TIMEOUT_MS = 1_800_000;

const group = MemoryCgroup.create(LIMIT_BYTES);
const directory = temporaryDirectory();

afterAll(async () => {
  await killLeftovers();
  await group?.remove();
  directory.remove();
});

async function memoryOf(node: Member) {
  const text = await node.metricsPage();
  const gauge = (name: string): number =>
    Number(new RegExp(`^kvstore_storage_${name}.* (\\S+)$`, 'm').exec(text)?.[1]);
  return {
    pool: gauge('memory_pool_bytes'),
    limit: gauge('block_cache_limit_bytes'),
    cached: gauge('cache_bytes.*"blocks"'),
    memtables: gauge('memtable_bytes'),
  };
}

const limited = group === undefined ? ' (NOT enforced: that needs root and memory cgroups)' : '';

test(
  `memory moves to the cache and back, within the pool and 256 MiB${limited}`,
  async () => {
    const node = await Member.start({
      dataDir: directory.path,
      cgroup: group,
      env: { KVSTORE_TUNING: 'auto', KVSTORE_MEMORY_LIMIT: '256MB' },
    });
    const kv = new KvClient(node.rest, { timeout: '60s' });
    const phase = async (send: (keys: readonly string[]) => Promise<void>) => {
      const samples = [];
      for (let from = 0; from < KEYS; from += BATCH) {
        await send(Array.from({ length: BATCH }, (_, i) => `key-${((from + i) * 7_919) % KEYS}`));
        samples.push(await memoryOf(node));
      }
      for (const { pool, cached, memtables } of samples) {
        expect(cached + memtables).toBeLessThanOrEqual(pool);
      }
      return samples.map(({ pool, cached }) => cached / pool);
    };
    const write = async (keys: readonly string[]): Promise<void> => {
      const entries = keys.map((key) => ({ key, value: VALUE }));
      await eventually('a batch is written', async () => {
        const { results = [] } = await kv.call('BatchPut', { entries });
        return results.every(({ status }) => status !== 'error');
      });
    };
    const read = async (keys: readonly string[]): Promise<void> => {
      const { results = [] } = await kv.call('BatchGet', { keys: [...keys] });
      expect(JSON.stringify(results).split(VALUE)).toHaveLength(BATCH + 1);
    };

    await phase(write);
    // Without tuning, the cache has 0.27 of this memory.
    expect(Math.max(...(await phase(read)))).toBeGreaterThan(0.7);
    const { pool, limit } = await memoryOf(node);
    expect((await kv.call('Status', {})).tuning).toEqual([
      { node: 'node-1', pool_bytes: pool, block_cache_bytes: limit, write_bytes: pool - limit },
    ]);
    const again = await phase(write);
    expect(Math.min(...again)).toBeLessThan(0.3);
    expect(await node.stop()).toBe(0);
  },
  TIMEOUT_MS,
);
