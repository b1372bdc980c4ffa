import { setImmediate } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';

/** The heap after garbage collection, without compiled code. Needs `--expose-gc`. */
export async function heapBytes(): Promise<number> {
  // Finalizers run in a later turn, and free more.
  for (let pass = 0; pass < 3; pass++) {
    await setImmediate();
    // This flavor also empties the caches of V8, which would otherwise shrink as they age.
    (gc as NodeJS.GCFunction)({ type: 'major', flavor: 'last-resort' });
  }
  return getHeapSpaceStatistics()
    .filter(({ space_name }) => !/code|trusted/.test(space_name))
    .reduce((sum, { space_used_size }) => sum + space_used_size, 0);
}
