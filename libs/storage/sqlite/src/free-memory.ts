/**
 * Runs the garbage collector in this thread. A thread that waits for its next task collects
 * nothing, and a few small objects can retain the memory of a whole memtable or file.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let collect: (() => void) | undefined;

export function freeMemory(): void {
  collect ??= collector();
  collect();
}

/**
 * V8 gives `gc` to contexts that are created while this flag is set. The flag is left set, because
 * other threads rely on it too.
 */
function collector(): () => void {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as () => void;
}
