/**
 * Runs the garbage collector in this thread. A thread that waits for its next task collects
 * nothing, and a few small objects can keep the memory of a whole memtable or file.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let collect: (() => void) | undefined;

export function freeMemory(): void {
  collect ??= collector();
  collect();
}

/** V8 gives `gc` to contexts that are created while this flag is set. It stays set: other threads do the same. */
function collector(): () => void {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as () => void;
}
