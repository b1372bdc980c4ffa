/**
 * Measures the latency of one client that sends one request at a time on a keep-alive connection.
 * Every answer is checked outside the measured time; the first error ends the run.
 */
import { percentiles } from '../measure/statistics.ts';
import { type Operation, randomKey } from '../systems/dialect.ts';
import type { Caller } from './calls.ts';
import type { LoadResult } from './load.ts';

export async function runSingleClient(
  caller: Caller,
  operation: Operation,
  seconds: number,
): Promise<LoadResult> {
  // The connection is made before the clock starts.
  await caller.call(operation, randomKey());
  const latencies: number[] = [];
  const end = performance.now() + seconds * 1000;
  while (performance.now() < end) {
    const key = randomKey();
    const start = performance.now();
    const reply = await caller.call(operation, key);
    latencies.push(performance.now() - start);
    caller.check(operation, reply);
  }
  return {
    succeeded: latencies.length + 1,
    errors: 0,
    perSecond: latencies.length / seconds,
    latencyMs: percentiles(latencies),
  };
}
