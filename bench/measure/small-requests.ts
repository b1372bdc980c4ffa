/** Measures the latency of small requests during other work: a put and a get every 20 ms. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Caller } from '../load/calls.ts';
import { progress } from '../report/table.ts';
import { percentiles, round } from './statistics.ts';

const PERIOD_MS = 20;
const OPERATIONS = ['put', 'get'] as const;
/** This key exists before anything is measured. */
export const SMALL_KEY = 'small';

export interface SmallRequests {
  readonly name: string;
  readonly seconds: number;
  readonly put: ReturnType<typeof percentiles>;
  readonly get: ReturnType<typeof percentiles>;
}

/** Requests are sent on schedule, whether or not earlier ones were answered. */
export async function smallRequests(
  caller: Caller,
  name: string,
  until: Promise<unknown>,
): Promise<SmallRequests> {
  progress(name);
  const latencyMs = { put: [] as number[], get: [] as number[] };
  const calls: Promise<void>[] = [];
  const begin = performance.now();
  let isOver = false;
  const ended = until.finally(() => (isOver = true));
  for (let at = 1; !isOver; at++) {
    for (const operation of OPERATIONS) {
      const sentMs = performance.now();
      const call = caller.call(operation, SMALL_KEY).then(() => {
        latencyMs[operation].push(performance.now() - sentMs);
      });
      calls.push(call);
    }
    await sleep(Math.max(0, begin + at * PERIOD_MS - performance.now()));
  }
  const seconds = round((performance.now() - begin) / 1_000);
  await Promise.all([ended, ...calls]);
  return { name, seconds, put: percentiles(latencyMs.put), get: percentiles(latencyMs.get) };
}
