import { type KvClient, KvError } from '@kvstore/client';
import { Progress } from '../progress.ts';
import { ImportWriter } from './writer.ts';

/** Imports keys that each time out so many times, and resolves with the number of written ones. */
async function importWithTimeouts(timeouts: number[]): Promise<number> {
  const put = async (key: string): Promise<void> => {
    if (timeouts[Number(key)]!-- > 0) throw new KvError('DEADLINE_EXCEEDED', 'too late');
  };
  const written = new Progress('keys', false);
  const writer = new ImportWriter({ put } as unknown as KvClient, false, written);
  for (const n of timeouts.keys()) {
    await writer.add({ place: `line ${n + 1}`, key: String(n), value: new Uint8Array(0) });
  }
  await writer.flush();
  return written.count;
}

test('keys that time out are sent again as long as others succeed', async () => {
  expect(await importWithTimeouts([0, 2, 1])).toBe(3);
  await expect(importWithTimeouts([0, 1, Infinity])).rejects.toThrow(/line 3/);
});
