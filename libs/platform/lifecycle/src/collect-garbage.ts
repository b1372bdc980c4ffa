/** Triggers V8 garbage collection in this thread. */
import { performance } from 'node:perf_hooks';
import { setFlagsFromString } from 'node:v8';
import { measureMemory, runInNewContext } from 'node:vm';

const QUIET_MS = 2_000;
const QUIET_TRIES = 5;
/** A thread counts as quiet below this event-loop utilization. A few dozen requests per second exceed it. */
const QUIET_UTILIZATION = 0.02;

/**
 * Runs a full GC whose marking phase runs on V8's helper threads, so this thread pauses only for
 * the last step. Resolves when the GC is done. If a marking phase is already under way, V8 finishes
 * that GC in one pause.
 *
 * `measureMemory` is called because it is the only API that starts such a collection.
 */
export async function collectConcurrently(): Promise<void> {
  // Suppress Node's warning that this API is experimental, which would end up in the log.
  const emitWarning: unknown = Reflect.get(process, 'emitWarning');
  process.emitWarning = () => undefined;
  const measured = measureMemory({ execution: 'eager' });
  Reflect.set(process, 'emitWarning', emitWarning);
  await measured;
}

/** Pauses this thread for tens of milliseconds. */
export function collectNow(): void {
  exposedGc()();
}

/**
 * Returns the memory used during startup to the system, as soon as this thread is quiet. The
 * collection pauses the thread several times as long as `collectNow`. So it is skipped if the
 * thread is busy at each of `tries` checks.
 */
export function shrinkAfterStart(tries = QUIET_TRIES): void {
  const before = performance.eventLoopUtilization();
  setTimeout(() => {
    const isQuiet = performance.eventLoopUtilization(before).utilization < QUIET_UTILIZATION;
    if (isQuiet) exposedGc()({ type: 'major', flavor: 'last-resort' });
    else if (tries > 1) shrinkAfterStart(tries - 1);
  }, QUIET_MS).unref();
}

let gc: NodeJS.GCFunction | undefined;

/**
 * V8 gives `gc` to contexts that are created while the flag is set. The flag stays set, because
 * other threads rely on it too.
 */
function exposedGc(): NodeJS.GCFunction {
  if (gc !== undefined) return gc;
  setFlagsFromString('--expose-gc');
  return (gc = runInNewContext('gc') as NodeJS.GCFunction);
}
