/**
 * Every two seconds the main thread of this node stands still for as many milliseconds as the file `stall-<node>` in the data
 * directory says. Each time is one more byte in `stalled-<node>`.
 *
 * Why it waits and does not compute: another thread of the process would have less CPU time, too.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

const PERIOD_MS = 2_000;

const { KVSTORE_NODE_ID: node, KVSTORE_DATA_DIR: directory } = process.env;
if (isMainThread && node !== undefined && directory !== undefined) {
  const file = join(directory, `stall-${node}`);
  const stall = (): void => {
    if (!existsSync(file)) return;
    const forMs = Number(readFileSync(file, 'utf8'));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs);
    appendFileSync(join(directory, `stalled-${node}`), '.');
  };
  setInterval(stall, PERIOD_MS).unref();
}
