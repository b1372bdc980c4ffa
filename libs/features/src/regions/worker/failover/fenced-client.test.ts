/** Tests what callers get when the failover lease expires before or during their request. */
import { type KvCluster, LINEARIZABLE } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { encodeUtf8 } from '@kvstore/std';
import { eventually, LocalCluster } from '@kvstore/testing';
import { FencedClient } from './fenced-client.ts';

const NOT_PRIMARY = failure('NOT_PRIMARY', 'no promise');
const at = { namespace: 'default', key: encodeUtf8('k') };
const DELETE = {
  kind: 'delete',
  ...at,
  conditions: [],
  principal: 'test',
  idempotencyKey: undefined,
} as const;
const GET = { ...at, ...LINEARIZABLE, atRevision: undefined };

let cluster: LocalCluster;
let client: KvCluster;

beforeAll(async () => {
  cluster = new LocalCluster({ members: 1 });
  await cluster.startAll();
  client = cluster.client();
  await eventually('the level has risen', () => client.featureLevel === FEATURE_LEVEL);
});
afterAll(() => cluster.stopAll());

/** A client whose lease is valid for the first `checks` checks. */
function promisedFor(checks: number): FencedClient {
  return new FencedClient(client, () => (checks-- > 0 ? undefined : NOT_PRIMARY));
}

test.each([
  [0, { code: 'NOT_PRIMARY' }, { code: 'NOT_PRIMARY' }],
  [1, { code: 'COMMIT_UNKNOWN' }, { code: 'NOT_PRIMARY' }],
  [2, { kind: 'decided' }, { kind: 'not-found' }],
])(
  'with a lease valid for %d checks, a write is %j and a read %j',
  async (checks, written, read) => {
    expect(await promisedFor(checks).write(DELETE, 10_000)).toMatchObject(written);
    expect(await promisedFor(checks).get(GET, 10_000)).toMatchObject(read);
  },
);

test('a read that may be stale needs no lease', async () => {
  const eventual = { ...GET, consistency: { kind: 'eventual' } } as const;
  expect(await promisedFor(0).get(eventual, 10_000)).toMatchObject({ kind: 'not-found' });
});

test.each([0, 1])('a watch with a lease valid for %d checks ends once', async (checks) => {
  const fenced = promisedFor(checks);
  const ends: Failure[] = [];
  let isOpen = false;
  fenced.watch(
    { range: { kind: 'key', ...at }, after: undefined, timeoutMs: 10_000 },
    { open: () => void (isOpen = true), deliver: () => true, end: (why) => void ends.push(why) },
  );
  await eventually('it opens or ends', () => isOpen || ends.length > 0);
  expect(isOpen).toBe(checks === 1);
  fenced.endWatches(NOT_PRIMARY);
  fenced.endWatches(NOT_PRIMARY);
  expect(ends).toEqual([NOT_PRIMARY]);
});
