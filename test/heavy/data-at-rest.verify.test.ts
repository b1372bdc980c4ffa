/**
 * A restarted node in 512 MiB, whose documents are in value files. These tests count the blocks that
 * requests open, cached or not. Each value that is read opens one, whereas a block of a segment
 * holds about a hundred keys. `grown-store.sampled.test.ts` has the exact counts of each query.
 */
import { encodeUtf8, xxh32 } from '@kvstore/std';
import { amount } from '@kvstore/testing';
import type { Member } from '../support/member.ts';
import { type Answer, base64, type Clients, etcdRange } from './clients.ts';
import { PREFIX, times } from './contents.ts';
import type { Fields } from './rest-request.ts';
import { addIndexes, putInBatches } from './workload.ts';
import { Stage } from './stage.ts';
import { report } from './trial.ts';

const KEYS = amount(3_000, 40_000, 3_000);
const FOLDERS = 10;
const BURST = 300;
const TEST_MS = 600_000;
const DOCUMENT = { tags: ['open'], text: 'x'.repeat(2_000) };
const ALL = etcdRange(PREFIX);

/** The keys are not written in their order. */
const keyOf = (n: number) => `${PREFIX}${n % FOLDERS}/${xxh32(encodeUtf8(String(n)), 0)}-${n}`;

const stage = new Stage();
let node: Member;
let clients: Clients;

beforeAll(async () => {
  // All values fit in the cache. Those that pass by a full one would not be counted.
  node = await stage.node(512, { env: { KVSTORE_BLOCK_CACHE_SIZE: '128MB' } });
  const trial = stage.trial(node);
  await addIndexes(trial, 1);
  await putInBatches(trial, KEYS, (n) => ({ key: keyOf(n), json: DOCUMENT }));
  expect(await node.stop()).toBe(0);
  await node.restart();
  ({ clients } = stage.trial(node));
}, TEST_MS);
afterAll(() => stage.clear());

async function blocksOpened(): Promise<number> {
  const text = await node.metricsPage();
  const counts = [
    ...text.matchAll(/^kvstore_storage_cache_lookups_total\{.*"blocks".*\} (\S+)$/gm),
  ];
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

/** Sends `count` requests at once, which must all succeed. Returns the average for one. */
async function blocksOpenedBy(count: number, send: (n: number) => Promise<Answer>) {
  const before = await blocksOpened();
  const answers = await Promise.all(times(count, send));
  expect(answers.filter(({ code }) => code !== 'OK')).toEqual([]);
  const blocks = ((await blocksOpened()) - before) / count;
  report(`${expect.getState().currentTestName}: ${blocks.toFixed(1)} blocks`);
  return blocks;
}

test(
  "etcd's first Range with a limit counts all keys with fewer blocks than one for each",
  async () => {
    const send = () => clients.sendEtcd('etcd gRPC', 'Range', { ...ALL, limit: 10 });
    // Filling the cache of counts takes a seek in every layer of the store for each 32 keys.
    expect(await blocksOpenedBy(1, send)).toBeLessThan(KEYS);
  },
  TEST_MS,
);

test.each<[string, () => Promise<Answer>]>([
  ["etcd's keys_only", () => clients.sendEtcd('etcd gRPC', 'Range', { ...ALL, keys_only: true })],
  ['the list of namespaces', () => clients.send('REST', 'Namespaces', {})],
  ['usage', () => clients.send('REST', 'Usage', { prefix: PREFIX })],
  ['a count', () => clients.send('REST', 'List', { prefix: PREFIX, count_only: true })],
  [
    'a new quota for folders',
    () =>
      clients.send('REST', 'FolderQuotaSet', { namespace: 'default', prefix: PREFIX, keys: KEYS }),
  ],
])(
  '%s opens far fewer blocks than there are keys',
  async (_, send) => {
    expect(await blocksOpenedBy(1, send)).toBeLessThan(KEYS / 5);
  },
  TEST_MS,
);

/** A larger page, or one on a shared connection, may have to wait for memory, and is then read again. */
const LIMIT = 20;

test.each([
  ['listings', 'List', { prefix: PREFIX }, { key: 0, entry: 1 }],
  // An index query looks up the key of each row, and once more to read its value.
  ['index queries', 'IndexQuery', { name: 'tags-0', eq: ['open'] }, { key: 1, entry: 3 }],
] as const)(
  'a burst of %s reads each returned value once, and none with keys_only',
  async (_, name, request, blocksPer) => {
    const blocksPerKey = async (keysOnly: boolean) => {
      const page = { ...request, limit: LIMIT, keys_only: keysOnly };
      return (await blocksOpenedBy(BURST, () => clients.send('REST', name, page))) / LIMIT;
    };
    expect(await blocksPerKey(true)).toBeCloseTo(blocksPer.key, 0);
    expect(await blocksPerKey(false)).toBeCloseTo(blocksPer.entry, 0);
  },
  TEST_MS,
);

test.each<[string, 'Range' | 'Txn', (key: string) => Fields]>([
  ['keys_only', 'Range', (key) => ({ key, keys_only: true })],
  ['count_only', 'Range', (key) => ({ key, count_only: true })],
  ['a compared revision', 'Txn', (key) => ({ compare: [{ key, target: 'MOD' }] })],
])(
  "a burst of etcd's reads of one key with %s opens one block for each",
  async (_, name, requestOf) => {
    // A Txn also asks for the current revision, and a gateway takes 1,024 such queries at a time.
    const count = name === 'Range' ? 1_500 : BURST;
    const send = (n: number) => clients.sendEtcd('etcd gRPC', name, requestOf(base64(keyOf(n))));
    expect(await blocksOpenedBy(count, send)).toBeCloseTo(1, 0);
  },
  TEST_MS,
);
