/**
 * Runs the garbage collector in the segment thread. A thread that waits for its next task collects
 * nothing, and a few small objects can retain the memory of a whole memtable or file.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * Less garbage waits until the thread is idle. A collection takes tens of milliseconds, and discards
 * optimized code that the next task needs.
 */
const GARBAGE_BYTES_MIN = 4 * 1024 * 1024;
const IDLE_MS = 5_000;

let collect: (() => void) | undefined;
let idleTimer: NodeJS.Timeout | undefined;
let sharedGarbageBytes = 0;
let leastBufferBytes = 0;

/** Called after each task. `sharedBytes` is its garbage in shared memory, which V8 does not count. */
export function freeMemory(sharedBytes: number): void {
  clearTimeout(idleTimer);
  sharedGarbageBytes += sharedBytes;
  const bufferBytes = getHeapStatistics().external_memory;
  leastBufferBytes = Math.min(leastBufferBytes, bufferBytes);
  if (sharedGarbageBytes + bufferBytes - leastBufferBytes >= GARBAGE_BYTES_MIN) collectNow();
  else idleTimer = setTimeout(collectNow, IDLE_MS).unref();
}

function collectNow(): void {
  collect ??= collector();
  collect();
  sharedGarbageBytes = 0;
  leastBufferBytes = getHeapStatistics().external_memory;
}

/**
 * V8 gives `gc` to contexts that are created while this flag is set. The flag is left set, because
 * other threads rely on it too.
 */
function collector(): () => void {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as () => void;
}
