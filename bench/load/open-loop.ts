/**
 * Requests that leave at their time, whether or not those before were answered. Latency is counted from that time, so that a
 * server that stands still is seen in every request that it keeps waiting.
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
  /** Of the requests that succeeded, in the order of their answers. */
  readonly latencyMs: readonly number[];
  readonly failures: readonly unknown[];
}

/** Timers fire up to so much late. That is not the server's time. */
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
