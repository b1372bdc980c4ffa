/**
 * Chunks of values in a cluster: they are on every member, and expire by log time, even without
 * further writes.
 */
import type { ClusterClient } from '@kvstore/cluster-client';
import type { NodeId } from '@kvstore/std';
import type { Outcome, UploadOutcome, WriteRequest } from '@kvstore/state-machine';
import { eventually, LocalCluster, realClock } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { del, get, put } from '../../support/requests.ts';

const HOUR = 3_600_000;
const CHUNK = new Uint8Array(256 * 1024).fill(7);
/** The chunk statistics of a member. */
interface Staged {
  readonly uploads: number;
  readonly bytes: number;
  readonly chunks: number;
}

let aheadMs = 0;
let cluster: LocalCluster;
let client: ClusterClient;

beforeEach(async () => {
  aheadMs = 0;
  cluster = new LocalCluster({
    members: 3,
    openStores: lastingStores(),
    clockOf: () => ({
      monotonicMs: () => realClock.monotonicMs(),
      wallMs: () => realClock.wallMs() + aheadMs,
    }),
  });
  await cluster.startAll();
  client = cluster.client();
  await eventually('ready', () => client.notReadyReason === undefined);
});
afterEach(() => cluster.end());

async function write(request: WriteRequest): Promise<Outcome> {
  const result = await client.write(request, 30_000);
  if (result.kind === 'failure') throw new Error(`${result.code}: ${result.detail}`);
  return result.outcome;
}

const common = { namespace: 'default', principal: 'test', idempotencyKey: undefined };

/** Stages an upload, and returns its id. */
async function upload(chunks: number): Promise<number> {
  const { key } = put('k', '');
  const begin = { kind: 'upload-begin', ...common, key, conditions: [], bytes: 0 } as const;
  const { upload: id } = (await write(begin)) as UploadOutcome;
  for (let n = 0; n < chunks; n++) {
    const chunk = { upload: id, n, bytes: CHUNK };
    expect(await write({ kind: 'upload-chunk', ...common, ...chunk })).toMatchObject({
      chunks: n + 1,
    });
  }
  return id;
}

const staged = (node: NodeId): Staged => cluster.member(node).replica.stagedTotals;

/** Waits until every member matches `what`. */
const untilAll = (what: Partial<Staged>): Promise<void> =>
  eventually(`all have ${JSON.stringify(what)}`, () =>
    cluster.nodes.every((node) =>
      Object.entries(what).every(([name, value]) => staged(node)[name as keyof Staged] === value),
    ),
  );

test('the client reports when each write was sent and answered', async () => {
  const decided: unknown[] = [];
  client.onWriteDecided = ({ kind }, sentMs, answeredMs) =>
    decided.push([kind, answeredMs >= sentMs]);
  await upload(1);
  await write(put('a', 'v'));
  expect(decided).toEqual(['upload-begin', 'upload-chunk', 'put'].map((kind) => [kind, true]));
});

test('an upload that is not completed is gone after an hour', async () => {
  await upload(3);
  await untilAll({ uploads: 1, chunks: 3 });
  aheadMs = HOUR / 2;
  await write(put('a', 'v'));
  await untilAll({ uploads: 1, chunks: 3 });
  aheadMs = 1.5 * HOUR;
  await untilAll({ uploads: 0, bytes: 0, chunks: 0 });
});

test('the chunks of a value that was replaced or deleted are removed with its history', async () => {
  for (const key of ['replaced', 'deleted', 'stays']) {
    const chunks = { upload: await upload(2), count: 2, bytes: 2 * CHUNK.length };
    const value = { ...put(key, ''), value: new Uint8Array(0), chunks, checksum: 1 };
    expect(await write({ ...value, kind: 'put-upload' })).toMatchObject({ kind: 'put' });
  }
  await write(put('replaced', 'small'));
  await write(del('deleted'));
  // History keeps the newest change, with what it has replaced.
  await write(put('later', 'v'));
  await untilAll({ uploads: 0, chunks: 6 });
  // Nothing is written, so the leader must wake up by itself to remove the chunks.
  aheadMs = 25 * HOUR;
  await untilAll({ chunks: 2 });
  const found = await client.get(get('stays'), 30_000);
  expect(found).toMatchObject({ kind: 'found', entry: { chunks: { count: 2 } } });
});
