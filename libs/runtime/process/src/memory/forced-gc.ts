/**
 * Starts the collections that `GcMonitor` asks for, one at a time.
 *
 * Dead buffers found by a scavenge (V8's minor GC) are freed by another thread. They still count as
 * held when the scavenge ends, and could trigger a needless collection. So the size is checked
 * again a moment later, unless the process is near its memory limit.
 *
 * One extra collection runs a few seconds after the last one. Memory that was still in use before,
 * such as a memtable during its flush, would otherwise stay until the next burst of traffic.
 */
import { type Clock, crash, type Timer, type Timers } from '@kvstore/std';
import type { GcMonitor } from './gc-monitor.ts';

const RECHECK_MS = 10;
const FOLLOW_UP_MS = 5_000;

export interface Collector {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly heldBytes: () => number;
  readonly collect: () => Promise<void> | void;
}

/** Returns the callback for the end of each scavenge. */
export function checkAfterScavenge(
  monitor: GcMonitor,
  { clock, timers, heldBytes, collect }: Collector,
  isNearLimit: () => boolean,
): () => void {
  let isBusy = false;
  let followUp: Timer | undefined;
  const isDue = (): boolean => monitor.isDue(heldBytes(), clock.monotonicMs());
  const run = async (): Promise<void> => {
    isBusy = true;
    const beganMs = clock.monotonicMs();
    await collect();
    monitor.recordCollection(beganMs, clock.monotonicMs());
    isBusy = false;
  };
  const start = (): void => {
    followUp?.cancel();
    followUp = timers.after(FOLLOW_UP_MS, () => {
      if (!isBusy) run().catch(crash);
    });
    run().catch(crash);
  };
  const checkAgain = (): void => {
    isBusy = false;
    if (isDue()) start();
  };
  return () => {
    if (isBusy || !isDue()) return;
    if (isNearLimit()) start();
    else {
      isBusy = true;
      timers.after(RECHECK_MS, checkAgain);
    }
  };
}
