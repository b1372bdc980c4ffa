import type { NodeStatus } from '@kvstore/cluster-client';
import type { StorageMemory, StorageStatus, StorageUsage } from '@kvstore/contract';
import type { KeyAccesses } from '../access/guard/key-monitor.ts';
import { findings, skippedChecks } from './rules.ts';

const MIB = 1024 ** 2;
const GIB = 1024 * MIB;

interface Changes {
  readonly memory?: Partial<StorageMemory>;
  readonly usage?: Partial<StorageUsage>;
  readonly storage?: Partial<StorageStatus>;
  readonly syncP99Us?: number;
  readonly key?: Pick<KeyAccesses, 'reads' | 'writes'>;
}

/** A busy node that needs no advice, apart from `changes`. It has only the fields that rules read. */
function node({ memory, usage, storage, syncP99Us = 2_000 }: Changes = {}): NodeStatus {
  return {
    node: 'node-1',
    consensus: { usage: { syncP99Us } },
    storage: {
      keys: 1_000,
      bytes: 100 * MIB,
      segmentBytes: 150 * MIB,
      revision: 2_000_000,
      history: { oldest: 1_000_000, ageMs: 86_400_000, revisions: 1_000_000 },
      capacity: [{ resource: 'storage', limit: 10 * GIB }],
      usage: { writes: 6_000, cacheMisses: 10_000, cacheHitPercent: 99, ...usage },
      memory: {
        limitBytes: 512 * MIB,
        neededBytes: 180 * MIB,
        poolBytes: 0,
        cacheSizedBy: 'limit',
        cacheLimitBytes: 40 * MIB,
        cacheBytes: 40 * MIB,
        ...memory,
      },
      ...storage,
    },
  } as unknown as NodeStatus;
}

function found(nodes: readonly NodeStatus[], key?: Changes['key']) {
  const keys = key === undefined ? [] : [{ namespace: 'default', key: 'flags', ...key }];
  return findings({ nodes, hotKeys: { seconds: 60, keys } });
}

const missing = { usage: { cacheHitPercent: 50 } };
const history = { storage: { segmentBytes: 2 * GIB } };
const busy = (threadCpuPercent: number, used: number, auto: number): Changes => ({
  usage: { threadCpuPercent },
  memory: { gatewayThreads: { used, auto } },
});
const indexCache = (neededMib: number, indexCacheMisses: number): Changes => ({
  usage: { indexCacheMisses },
  memory: { indexCache: { limitBytes: 20 * MIB, neededBytes: neededMib * MIB } },
});
const pooled = { poolBytes: 150 * MIB };

test.each<[string, Changes, string | undefined]>([
  ['a healthy node', {}, undefined],
  ['a limit below the need', { memory: { limitBytes: 128 * MIB } }, 'memory_limit 270MB'],
  [
    'misses in too little memory',
    { ...missing, memory: { limitBytes: 64 * MIB, ...pooled } },
    'memory_limit 270MB',
  ],
  ['slow fsyncs', { syncP99Us: 150_000 }, 'data_dir a directory on a local SSD'],
  ['one slow fsync of an idle node', { syncP99Us: 150_000, usage: { writes: 3 } }, undefined],
  ['a saturated thread', busy(90, 1, 3), 'gateway_threads auto'],
  ['a thread with time to spare', busy(60, 1, 3), undefined],
  ['a saturated thread on a small machine', busy(90, 1, 1), undefined],
  ['a saturated storage behind several threads', busy(90, 2, 3), undefined],
  ['an index cache that is too small', indexCache(50, 5_000), 'index_cache_size 75MB'],
  ['a small index cache that is seldom missed', indexCache(50, 20), undefined],
  ['an index cache that is still filling', indexCache(10, 5_000), undefined],
  ['misses without tuning', missing, 'tuning auto'],
  ['misses with tuning', { ...missing, memory: pooled }, 'memory_limit 1024MB'],
  [
    'misses of a pool that no limit enlarges',
    { ...missing, memory: { ...pooled, cacheSizedBy: 'default' } },
    'block_cache_size 300MB',
  ],
  [
    'misses of a cache whose size is set',
    { ...missing, memory: { cacheSizedBy: 'option' } },
    'block_cache_size 80MB',
  ],
  [
    'misses without a cache',
    { ...missing, memory: { cacheSizedBy: 'option', cacheLimitBytes: 0, cacheBytes: 0 } },
    'block_cache_size 8MB',
  ],
  ['misses of a cache that still fills', { ...missing, memory: { cacheBytes: MIB } }, undefined],
  ['few misses', { usage: { cacheHitPercent: 0, cacheMisses: 100 } }, undefined],
  ['large history', history, 'retention.revisions 250000'],
  ['history that the disk has room for', { storage: { segmentBytes: 900 * MIB } }, undefined],
  ['much live data', { storage: { segmentBytes: 2 * GIB, bytes: GIB } }, undefined],
  ['the history of two minutes', { ...history, usage: { writes: 400_000 } }, undefined],
  ['history that a sink holds', { storage: { ...history.storage, revision: 9e6 } }, undefined],
  ['a key that is read often', { key: { reads: 60_000, writes: 2 } }, 'watch "flags"'],
  ['a key that also changes often', { key: { reads: 60_000, writes: 9_000 } }, undefined],
  ['a key that is read now and then', { key: { reads: 600, writes: 0 } }, undefined],
])('advice for %s', (_, changes, expected) => {
  const advice = found([node(changes)], changes.key).map((each) => `${each.option} ${each.value}`);
  expect(advice).toEqual(expected === undefined ? [] : [expected]);
});

test('history is reported once for the cluster, with a command that keeps the age', () => {
  const [finding, ...others] = found([node(history), node(history)]);
  expect([finding?.node, others]).toEqual([undefined, []]);
  expect(finding?.remedy).toContain('kvstore retention set 86400s 250000');
});

test('a larger cache that would not fit names the limit that it needs', () => {
  const memory = { cacheSizedBy: 'option', limitBytes: 256 * MIB } as const;
  expect(found([node({ ...missing, memory })])[0]?.remedy).toContain('memory_limit to 330MB');
});

test('a cache size for a tuned node says that it disables tuning', () => {
  const memory = { ...pooled, cacheSizedBy: 'default' } as const;
  expect(found([node({ ...missing, memory })])[0]?.remedy).toContain('remove tuning: auto');
});

test('nodes that are too old or silent have no findings, and are named as unchecked', () => {
  const nodes = [
    { node: 'old', consensus: {}, storage: { keys: 1, bytes: 1, segmentBytes: GIB } },
    { node: 'down' },
    node(),
  ] as unknown as NodeStatus[];
  expect(found(nodes)).toEqual([]);
  expect(skippedChecks(nodes)).toEqual([
    'old: its consensus is too old to report fsyncs',
    'old: its storage is too old to report its memory',
    'down: its consensus does not answer',
    'down: its storage does not answer',
  ]);
});

test.each<[string, readonly (readonly string[] | undefined)[], readonly string[]]>([
  ['a first node that others have joined', [['node-1'], undefined], ['node-1']],
  ['a node that is alone', [['node-1']], []],
  ['nodes that wait for init', [undefined, undefined], []],
  [
    'founders that are all of the members',
    [
      ['node-1', 'node-2'],
      ['node-1', 'node-2'],
    ],
    [],
  ],
])('who could found a second store: %s', (_, founders, named) => {
  const nodes = founders.map(
    (foundsWith, i) => ({ node: `node-${i + 1}`, consensus: { foundsWith } }) as NodeStatus,
  );
  const expected = named.map((name) => ({
    rule: 'second-store',
    node: name,
    option: 'wait_for_init',
  }));
  expect(found(nodes)).toMatchObject(expected);
});

test('the finding about a second store marks a founder that has been removed', () => {
  const consensus = { foundsWith: ['node-1', 'node-2', 'node-3'] };
  const nodes = [
    { node: 'node-2', consensus },
    { node: 'node-3', consensus },
    { node: 'node-4', consensus: {} },
  ] as unknown as NodeStatus[];
  const evidence =
    'a second, empty store could be founded if node-1 (removed), node-2, node-3 started without data while node-4 could not be reached';
  expect(found(nodes)).toMatchObject([{ evidence }, { evidence }]);
});

test('a node that detects another store is the first finding', () => {
  const hearing = { node: 'node-2', consensus: { otherStore: 'node-1 calls' } } as NodeStatus;
  expect(found([node({ syncP99Us: 500_000 }), hearing])).toMatchObject([
    { rule: 'other-store', node: 'node-2', evidence: expect.stringContaining('node-1 calls') },
    { rule: 'slow-fsync' },
  ]);
});
