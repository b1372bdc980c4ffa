/**
 * Every two seconds, blocks the main thread of this node for as long as the setting `stall-NODE` says. Each stall appends
 * one byte to the file `stalled-NODE`.
 *
 * The thread sleeps instead of spinning, so that it takes no CPU time from the other threads.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { readSetting } from './settings.ts';

const PERIOD_MS = 2_000;

const { TEST_FAULTS: folder = '', KVSTORE_NODE_ID: node } = process.env;
if (isMainThread && node !== undefined) {
  const stall = (): void => {
    const forMs = readSetting(folder, `stall-${node}`) ?? 0;
    if (forMs === 0) return;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs);
    appendFileSync(join(folder, `stalled-${node}`), '.');
  };
  setInterval(stall, PERIOD_MS).unref();
}
