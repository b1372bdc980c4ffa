/** The read-modify-write loops retry a lost race, and no other refusal. */
import { KvClient } from '@kvstore/client';
import { z } from 'zod';
import type { Store } from '../../support/store.ts';
import { recordingClient } from './recording-client.ts';

const LEASE_KEYS_MAX = 1_000;
const LEASE_FULL = { code: 'CONDITION_FAILED', reason: 'lease-full', retryable: false };

export function testConflicts(store: Store): void {
  describe('a refused write', () => {
    function connect() {
      const other = recordingClient(store).kv;
      const kv = new KvClient(store.endpoints, { namespace: other.namespaceName });
      return { kv, other };
    }

    test('a full lease fails put, update and transact at the first attempt', async () => {
      const { kv } = connect();
      await using lease = await kv.lease('1h');
      const entries = Array.from({ length: LEASE_KEYS_MAX }, (_, i) => ({
        key: `full/${i}`,
        value: '',
        lease: lease.id,
      }));
      await kv.call('BatchPut', { entries });
      let runs = 0;
      const value = (): number => {
        if (++runs > 2) throw new Error('the function was called again');
        return 1;
      };
      await expect(kv.update('a', value, { lease })).rejects.toMatchObject(LEASE_FULL);
      const transaction = kv.transact((tx) => tx.put('a', value(), { lease }));
      await expect(transaction).rejects.toMatchObject(LEASE_FULL);
      // These share a batch.
      const puts = await Promise.allSettled(['a', 'b'].map((key) => kv.put(key, 1, { lease })));
      expect(puts).toMatchObject([{ reason: LEASE_FULL }, { reason: LEASE_FULL }]);
    });

    test('update and the patch of a collection retry a lost race', async () => {
      const { kv, other } = connect();
      let races = 2;
      const overtake = async (): Promise<boolean> => {
        if (races-- > 0) await other.update<{ n: number }>('c/a', (a) => ({ n: (a?.n ?? 0) + 1 }));
        return true;
      };
      await kv.update<object>('c/a', (a) => overtake().then(() => ({ ...a, updated: true })));
      expect((await kv.get('c/a'))?.value).toEqual({ n: 2, updated: true });
      races = 2;
      await kv.collection('c/', z.looseObject({}).refine(overtake)).patch('a', { patched: true });
      expect((await kv.get('c/a'))?.value).toEqual({ n: 4, patched: true });
    });

    test('a held lock and an ordinary key have different reasons', async () => {
      const { kv, other } = connect();
      await using _held = await other.lock('held');
      await other.put('ordinary', 1);
      await expect(kv.lock('held', { wait: 0 })).rejects.toMatchObject({ reason: 'lock-held' });
      await expect(kv.lock('ordinary', { wait: 0 })).rejects.toMatchObject({
        reason: 'not-a-lock',
      });
    });
  });
}
