/** The largest revisions that apply makes, over the real engine, and with a watcher. */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import {
  KEY_RULES,
  type NestedOperation,
  NestedLimits,
  RejectCode,
  workLimitFor,
  type WriteRequest,
} from '@kvstore/state-machine';
import { eventually, LocalCluster, openMemoryStore, range, realTimers } from '@kvstore/testing';

const KEYS = NestedLimits.deletedKeysMax;
const WRITE = { namespace: 'default', principal: 'alice', idempotencyKey: undefined } as const;
const TIMEOUT_MS = 60_000;
const ALL = { key: Buffer.from('k'), end: Buffer.alloc(0) };

const cluster = new LocalCluster({
  members: 1,
  openStores: async (_node, onFatal) => ({
    store: await openMemoryStore({ timers: realTimers, keys: KEY_RULES, onFatal }),
  }),
});
afterAll(() => cluster.end());

function put(n: number, lease: bigint): NestedOperation {
  const flags = { keepsValue: false, keepsLease: false, withPrevious: false };
  return {
    kind: 'put',
    key: Buffer.from(`k${String(n).padStart(6, '0')}`),
    value: Buffer.from('v'),
    lease,
    ...flags,
  };
}

test('100,000 keys are removed in one revision, by a delete or with their lease, and one more is refused', async () => {
  await cluster.startAll();
  const client = cluster.client();
  const write = async (request: WriteRequest) => {
    const result = await client.write(request, TIMEOUT_MS);
    return result.kind === 'decided' ? result.outcome : result;
  };
  const limit = { bytes: workLimitFor(512 * 1024 ** 2), isAutomatic: true };
  await write({ kind: 'set-work-limit', ...WRITE, limit, ifAutomatic: true });
  const transact = (success: readonly NestedOperation[]) =>
    write({ kind: 'nested-transaction', ...WRITE, compares: [], success, failure: [] });
  const fill = async (lease: bigint): Promise<void> => {
    for (let from = 0; from < KEYS; from += 4_000) {
      expect(
        await transact(Array.from({ length: 4_000 }, (_, n) => put(from + n, lease))),
      ).toMatchObject({ kind: 'nested' });
    }
  };
  const removals: number[] = [];
  const watch = client.watch(
    {
      range: { kind: 'prefix', namespace: 'default', prefix: ALL.key },
      after: undefined,
      timeoutMs: TIMEOUT_MS,
    },
    {
      open: () => undefined,
      deliver({ changes }) {
        if (changes[0]?.record.kind === 'tombstone') removals.push(changes.length);
        return true;
      },
      end: () => undefined,
    },
  );

  await fill(0n);
  await transact([put(KEYS, 0n)]);
  expect(await transact([{ kind: 'delete', ...ALL, withPrevious: false }])).toMatchObject({
    code: RejectCode.tooManyKeys,
  });
  const allButOne = {
    kind: 'delete',
    ...ALL,
    end: Buffer.from(`k${KEYS}`),
    withPrevious: false,
  } as const;
  expect(await transact([allButOne])).toMatchObject({ deleted: [KEYS] });

  await write({ kind: 'lease-grant', ...WRITE, ttlMs: 3_600_000, wide: { id: 7n } });
  await fill(7n);
  expect(await transact([put(KEYS, 7n)])).toMatchObject({ code: RejectCode.leaseFull });
  expect(await write({ kind: 'lease-revoke', ...WRITE, lease: 7n })).toMatchObject({
    deleted: KEYS,
  });

  await eventually('the watcher has both', () => removals.length === 2, TIMEOUT_MS);
  watch.close();
  expect(removals).toEqual([KEYS, KEYS]);
  const last = await client.query(range({ reverse: true, limit: 1 }), LINEARIZABLE, TIMEOUT_MS);
  expect(last).toMatchObject({ result: { count: 1 } });
}, 180_000);
