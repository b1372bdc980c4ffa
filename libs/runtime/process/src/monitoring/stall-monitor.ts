/**
 * Logs event loop stalls of several seconds, during which other processes may have considered this
 * one down. The line is written when the process resumes.
 *
 * Node.js records the duration of each turn of the event loop. A timer reads the longest duration
 * whenever `performance.now()` reaches a multiple of five seconds. The liveness checks of
 * connections (`Liveness`) run at the same moments, so an idle process wakes only once for both.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { EventLog } from '@kvstore/lifecycle/logs';

/** The shortest stall that is logged. It is longer than a Raft election. */
const STALL_MS = 2_000;
const POLL_MS = 5_000;

/** Durations of event loop turns, in nanoseconds. */
export interface TurnTimes {
  readonly max: number;
  reset(): void;
}

export function monitorStalls(log: EventLog): void {
  const turns = monitorEventLoopDelay({ samplePerIteration: true });
  turns.enable();
  const check = (): void => {
    logStall(log, turns);
    const now = performance.now();
    setTimeout(check, (Math.floor(now / POLL_MS) + 1) * POLL_MS - now).unref();
  };
  check();
}

/** Checks the measurements since the last call. */
export function logStall(log: EventLog, turns: TurnTimes): void {
  const stalledMs = Math.round(turns.max / 1e6);
  turns.reset();
  if (stalledMs < STALL_MS) return;
  log.event('warn', `this process was stalled for ${Math.round(stalledMs / 1_000)} s`, {
    duration_ms: stalledMs,
    cause: 'the process or its machine was paused, or had no CPU time or memory left',
    remedy:
      'give the process more CPU time and memory, and keep the machine from swapping and sleeping',
  });
}
