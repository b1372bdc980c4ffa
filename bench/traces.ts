/**
 * Measures the cost of tracing per request on the serving thread, in process and without a network:
 * off, not sampled, and sampled.
 */
import { MetricRegistry } from '@kvstore/metrics';
import { RequestMonitor } from '@kvstore/service';
import { Tracer } from '@kvstore/tracing';
import { round } from './measure/statistics.ts';
import { parseOptions } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable } from './report/table.ts';

const PARENT = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00';
const ROUNDS = 7;

const CASES = [
  { name: 'traces are off', rate: undefined, parent: undefined, requests: 500_000 },
  { name: 'not sampled', rate: 0, parent: undefined, requests: 500_000 },
  { name: 'not sampled, as its traceparent says', rate: 1, parent: PARENT, requests: 500_000 },
  // At most this many requests are traced per second.
  { name: 'sampled', rate: 1, parent: undefined, requests: 1_000 },
];

/** Returns the µs that an edge and the cluster client spend on tracing a request, including its metrics. */
async function microsEach({ rate, parent, requests }: (typeof CASES)[number]): Promise<number> {
  const tracer = rate === undefined ? undefined : new Tracer(rate, () => undefined);
  const monitor = new RequestMonitor(new MetricRegistry(), { tracer });
  const put = monitor.monitorFor('rest', 'put');
  const request = {
    requestId: 'one',
    field: (name: string) => (name === 'traceparent' ? parent : undefined),
  };
  const beganMs = performance.now();
  for (let i = 0; i < requests; i++) {
    const arrivedMs = performance.now();
    const trace = tracer?.begin(request);
    const work = async (): Promise<unknown> => tracer?.current;
    await (tracer?.runWithTrace(trace, work) ?? work());
    put.record('OK', arrivedMs, request, trace);
  }
  return ((performance.now() - beganMs) * 1_000) / requests;
}

export async function benchTraces(args: readonly string[]): Promise<unknown> {
  parseOptions(args, {});
  const rounds = CASES.map((): number[] => []);
  for (let i = 0; i < ROUNDS; i++) {
    for (const [place, each] of CASES.entries()) rounds[place]?.push(await microsEach(each));
  }
  const results = CASES.map(({ name }, place) => ({
    name,
    micros: round(rounds[place]?.toSorted((a, b) => a - b)[(ROUNDS - 1) / 2] ?? Number.NaN),
  }));
  printTable(
    ['request', 'µs, median'],
    results.map(({ name, micros }) => [name, cell(micros, 2)]),
  );
  return { benchmark: 'traces', machine: machine('.'), results };
}
