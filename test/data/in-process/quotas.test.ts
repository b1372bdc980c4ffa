/**
 * Quotas in a cluster: the leader drives their counting, and writers of several gateways cannot
 * exceed them.
 */
import { type ClusterClient, Definitions } from '@kvstore/cluster-client';
import {
  decodeQuota,
  encodeQuotaLimits,
  type Quota,
  quotaId,
} from '@kvstore/features/quotas/apply';
import { KvApi } from '@kvstore/service';
import { eventually, LocalCluster } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { put } from '../../support/requests.ts';

const TIMEOUT_MS = 60_000;

let cluster: LocalCluster;
let clients: readonly ClusterClient[];
let definitions: Definitions;

beforeAll(async () => {
  cluster = new LocalCluster({ members: 3, openStores: lastingStores() });
  await cluster.startAll();
  clients = cluster.nodes.slice(0, 2).map((node) => cluster.client(node));
  await eventually('the level has risen', () => clients.every((each) => each.featureLevel >= 9));
  definitions = new Definitions(clients[0]!, 'test');
});
afterAll(() => cluster.end());

async function limit(namespace: string, bytes: number): Promise<void> {
  const limits = encodeQuotaLimits({ keys: undefined, bytes });
  const done = await definitions.set(quotaId(namespace), limits, undefined, TIMEOUT_MS);
  expect(done).toMatchObject({ kind: 'definition-changed' });
}

async function usageOf(namespace: string): Promise<Quota> {
  const found = await definitions.get(quotaId(namespace), TIMEOUT_MS);
  if (found === undefined || 'code' in found) throw new Error(`no quota: ${found?.detail}`);
  return decodeQuota(found);
}

test('64 writers send four times the quota, and usage never exceeds it', async () => {
  const namespace = 'busy';
  await limit(namespace, 64 * 100);
  const answers = await Promise.all(
    Array.from({ length: 64 }, async (_, writer) => {
      const kv = new KvApi(clients[writer % 2]!);
      const kinds: string[] = [];
      for (let n = 0; n < 4; n++) {
        const request = put(`${100 + writer}/${n}`, 'x'.repeat(95), { namespace });
        const done = await kv.put(request, TIMEOUT_MS);
        kinds.push(done.kind === 'failure' ? done.code : done.kind);
      }
      return kinds;
    }),
  );
  // Nothing is deleted, so the usage at the end is the highest.
  const counts = Object.groupBy(answers.flat(), (kind) => kind);
  expect([counts['put']?.length, counts['QUOTA_EXCEEDED']?.length]).toEqual([64, 192]);
  expect(await usageOf(namespace)).toMatchObject({ keys: 64, bytes: 64 * 100 });
});

test('a large value of unknown size is refused at the first chunk above the quota, and frees its room', async () => {
  const namespace = 'large';
  await limit(namespace, 300_000);
  const parts = (async function* () {
    yield new Uint8Array(2_000_000);
  })();
  let chunks = 0;
  clients[0]!.onWriteDecided = ({ kind }) => void (chunks += Number(kind === 'upload-chunk'));
  const kv = new KvApi(clients[0]!);
  const done = await kv.putParts(
    put('k', '', { namespace }),
    { bytes: undefined, parts },
    TIMEOUT_MS,
  );
  expect(done).toMatchObject({ code: 'QUOTA_EXCEEDED' });
  // No chunk is sent twice, because those after the refused chunk can never be stored.
  expect(chunks).toBeLessThanOrEqual(8);
  await eventually('it is discarded', async () => (await usageOf(namespace)).uploadBytes === 0);
});

test('an idle cluster finishes counting by itself', async () => {
  const namespace = 'old';
  const puts = Array.from({ length: 2_100 }, (_, n) => put(`${1_000 + n}`, '', { namespace }));
  await Promise.all(puts.map((each) => clients[0]!.write(each, TIMEOUT_MS)));
  await limit(namespace, 1);
  await eventually('it is counted', async () => !(await usageOf(namespace)).isCounting);
  expect(await usageOf(namespace)).toMatchObject({ keys: 2_100, bytes: 4 * 2_100 });
});

test('a failed comparison names the present version', async () => {
  const id = { kind: 'anchor', namespace: '', name: 'a' };
  const made = await definitions.set(id, Uint8Array.of(1), 0, TIMEOUT_MS);
  const claimed = await definitions.claim(id, 'gateway-1', 60_000, TIMEOUT_MS);
  if (made.kind === 'failure' || claimed.kind === 'failure') throw new Error('it is refused');
  expect(await definitions.delete(id, made.version, TIMEOUT_MS)).toMatchObject({
    code: 'CONDITION_FAILED',
    extra: { version: claimed.version },
  });
  expect(await definitions.list('anchor', TIMEOUT_MS)).toMatchObject([{ id }]);
});
