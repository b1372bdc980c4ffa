import { type KvClient, KvError } from '@kvstore/client';
import { Progress } from '../progress.ts';
import { StoreClock } from '../store-clock.ts';
import { ImportWriter } from './writer.ts';

/**
 * Imports keys that each time out the given number of times, and resolves with the number of
 * written ones.
 */
async function importWithTimeouts(timeouts: number[]): Promise<number> {
  const put = async (key: string): Promise<void> => {
    if (timeouts[Number(key)]!-- > 0) throw new KvError('DEADLINE_EXCEEDED', 'too late');
  };
  const written = new Progress('keys', false);
  const writer = new ImportWriter({ put } as unknown as KvClient, false, written, new StoreClock());
  for (const n of timeouts.keys()) {
    await writer.add({ place: `line ${n + 1}`, key: String(n), value: new Uint8Array(0) });
  }
  await writer.flush();
  return written.count;
}

test('keys that time out are sent again in smaller parts, until a small part times out', async () => {
  const timeouts = Array.from({ length: 600 }, () => 1);
  expect(await importWithTimeouts(timeouts.with(2, 2))).toBe(600);
  await expect(importWithTimeouts(timeouts.with(2, Infinity))).rejects.toThrow(/^line 3/);
});
