import { type KvClient, KvError } from '@kvstore/client';
import { Progress } from '../progress.ts';
import { StoreClock } from '@kvstore/client/folders';
import { ImportWriter } from './writer.ts';

/**
 * Imports keys that each fail the given number of times, and resolves with the number of
 * written ones.
 */
async function importWithFailures(
  failures: number[],
  error = new KvError('DEADLINE_EXCEEDED', 'too late'),
): Promise<number> {
  const put = async (key: string): Promise<void> => {
    if (failures[Number(key)]!-- > 0) throw error;
  };
  const written = new Progress('keys', false);
  const writer = new ImportWriter({ put } as unknown as KvClient, false, written, new StoreClock());
  for (const n of failures.keys()) {
    await writer.add({ place: `line ${n + 1}`, key: String(n), value: new Uint8Array(0) });
  }
  await writer.flush();
  return written.count;
}

test('keys that time out are sent again in smaller parts, until a small part times out', async () => {
  const timeouts = Array.from({ length: 600 }, () => 1);
  expect(await importWithFailures(timeouts.with(2, 2))).toBe(600);
  await expect(importWithFailures(timeouts.with(2, Infinity))).rejects.toThrow(/^line 3/);
});

test('an import waits for a rate limit for as long as it admits some keys', async () => {
  const limited = new KvError('RATE_LIMITED', 'too many', { problem: { retry_after_seconds: 0 } });
  const refusals = Array.from({ length: 30 }, (_, n) => n);
  expect(await importWithFailures(refusals, limited)).toBe(30);
  await expect(importWithFailures([0, Infinity], limited)).rejects.toThrow(/^line 2/);
});

test('keys that may have been written are not sent as new writes', async () => {
  const once = Array.from({ length: 20 }, () => 1);
  const unknown = new KvError('COMMIT_UNKNOWN', 'no answer');
  await expect(importWithFailures(once, unknown)).rejects.toThrow('May have been written: "0"');
});
