/**
 * Open-loop load: requests are sent on schedule, whether or not earlier ones were answered. Latency
 * is measured from the scheduled time, so that a server stall shows in every request that it
 * delays.
 */
import type { Clock, Timers } from '@kvstore/std';

export interface OpenLoop {
  /** Requests a second. */
  readonly rate: number;
  readonly seconds: number;
  /** Rejects when the request fails. */
  readonly send: () => Promise<unknown>;
  readonly clock: Clock;
  readonly timers: Timers;
}

export interface OpenLoopResult {
  /** The latencies of successful requests, in order of completion. */
  readonly latencyMs: readonly number[];
  readonly failures: readonly unknown[];
}

/** Timers fire up to this late. That delay is not attributed to the server. */
const TIMER_MS = 1;

/** Resolves when all requests have ended. */
export async function runOpenLoop(loop: OpenLoop): Promise<OpenLoopResult> {
  const { rate, seconds, send, clock, timers } = loop;
  const latencyMs: number[] = [];
  const failures: unknown[] = [];
  const calls: Promise<void>[] = [];
  const startMs = clock.monotonicMs();
  const dueMs = (request: number): number => startMs + (request * 1_000) / rate;
  while (calls.length < rate * seconds) {
    const nowMs = clock.monotonicMs();
    const due = dueMs(calls.length);
    if (due > nowMs) {
      await new Promise<void>((resolve) => void timers.after(due - nowMs, resolve));
      continue;
    }
    const countedFromMs = Math.min(nowMs, due + TIMER_MS);
    const call = send().then(
      () => void latencyMs.push(clock.monotonicMs() - countedFromMs),
      (error: unknown) => void failures.push(error),
    );
    calls.push(call);
  }
  await Promise.all(calls);
  return { latencyMs, failures };
}
