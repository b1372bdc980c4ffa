/** Writes many small keys to a store, in batches of the maximum size. */
import { setTimeout as sleep } from 'node:timers/promises';

const BATCH = 1_000;
const AT_ONCE = 4;
const TRIES = 100;

/** Zero-padded, so that keys sort in numeric order. */
export function manyKey(prefix: string, i: number): string {
  return `${prefix}${String(i).padStart(7, '0')}`;
}

/** Resolves when all writes are acknowledged. */
export async function putMany(
  gateway: string,
  prefix: string,
  count: number,
  valueOf = (i: number): string => `value ${i}`,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) {
      const from = next;
      next += BATCH;
      const entries = Array.from({ length: Math.min(BATCH, count - from) }, (_, i) => {
        return { key: manyKey(prefix, from + i), value: valueOf(from + i) };
      });
      await putBatch(gateway, JSON.stringify({ entries }));
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
}

/**
 * Retries, because a busy machine may refuse part of a batch or answer too late. Repeating a batch
 * is harmless.
 */
async function putBatch(gateway: string, body: string): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  let why = '';
  for (let tries = 0; tries < TRIES; tries++) {
    const url = `${gateway}/api/v1/batch/put?timeout=60s`;
    const answer = await fetch(url, { method: 'POST', headers, body });
    why = await answer.text();
    if (answer.ok && !why.includes('"status":"error"')) return;
    await sleep(50);
  }
  throw new Error(`a batch was not taken: ${why.slice(0, 1_000)}`);
}
