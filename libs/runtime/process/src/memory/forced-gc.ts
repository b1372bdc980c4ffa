/**
 * Forces garbage collections, one at a time. After each scavenge (V8's minor GC), `GcMonitor`
 * decides from the growth of `heldBytes` whether a collection is due.
 *
 * The dead buffers that a scavenge finds are freed by another thread. So `heldBytes` still includes
 * them when the scavenge ends, which could trigger a needless collection. The check is therefore
 * repeated a moment later, unless the process is near its memory limit.
 *
 * A follow-up collection runs a few seconds after the last forced one. It frees memory that has
 * become garbage in between, such as a memtable whose flush has finished. That memory would
 * otherwise stay allocated until the next burst of traffic.
 */
import { type Clock, crash, type Timer, type Timers } from '@kvstore/std';
import type { GcMonitor } from './gc-monitor.ts';

const RECHECK_MS = 10;
const FOLLOW_UP_MS = 5_000;

export interface Collector {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the bytes in off-heap buffers and in V8's old generation. */
  readonly heldBytes: () => number;
  readonly collect: () => Promise<void> | void;
}

/**
 * Returns the callback for the end of each scavenge. If a collection is due, the callback starts it
 * at once when the process is near its limit. Otherwise the callback checks again after
 * `RECHECK_MS`, and starts the collection only if it is still due.
 */
export function createScavengeHandler(
  monitor: GcMonitor,
  { clock, timers, heldBytes, collect }: Collector,
  isNearLimit: () => boolean,
): () => void {
  // True while a collection runs or a repeated check is scheduled.
  let isBusy = false;
  let followUp: Timer | undefined;
  const isDue = (): boolean => monitor.isDue(heldBytes(), clock.monotonicMs());
  const runCollection = async (): Promise<void> => {
    isBusy = true;
    const beganMs = clock.monotonicMs();
    await collect();
    monitor.recordCollection(beganMs, clock.monotonicMs());
    isBusy = false;
  };
  const collectWithFollowUp = (): void => {
    followUp?.cancel();
    followUp = timers.after(FOLLOW_UP_MS, () => {
      if (!isBusy) runCollection().catch(crash);
    });
    runCollection().catch(crash);
  };
  const checkAgain = (): void => {
    isBusy = false;
    if (isDue()) collectWithFollowUp();
  };
  return () => {
    if (isBusy || !isDue()) return;
    if (isNearLimit()) collectWithFollowUp();
    else {
      isBusy = true;
      timers.after(RECHECK_MS, checkAgain);
    }
  };
}
