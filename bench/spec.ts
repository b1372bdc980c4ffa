/**
 * Measures the latencies of a three-node cluster on this machine, and shows them next to the
 * targets. Requests come at a fixed rate, one kind of operation after the other.
 */
import { realClock, realTimers } from '@kvstore/testing';
import { grpcSender, restSender } from './load/calls.ts';
import { type OpenLoopResult, runOpenLoop } from './load/open-loop.ts';
import { prefill } from './load/prefill.ts';
import { assertAnswer, type SpecWork, specWorks } from './load/spec-works.ts';
import { round, type Tail, tailOf } from './measure/statistics.ts';
import { layoutOption, parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress, warn } from './report/table.ts';
import { randomKey } from './systems/dialect.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const CONNECTIONS = 64;

interface Row {
  readonly operation: string;
  readonly protocol: string;
  readonly requests: number;
  readonly failed: number;
  readonly ms: Tail;
  readonly specMs: Tail;
}

/** Sends one request and checks its answer. */
type Send = (work: SpecWork) => Promise<void>;

export async function benchSpec(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    rate: { type: 'string', default: '200' },
    seconds: { type: 'string', default: '20' },
    'warm-up': { type: 'string', default: '5' },
    layout: { type: 'string', default: 'services' },
  });
  const rate = positiveInteger('rate', given.rate);
  const seconds = positiveInteger('seconds', given.seconds);
  const warmUpSeconds = positiveInteger('warm-up', given['warm-up']);
  const layout = layoutOption(given.layout);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const system = await startKvstoreCluster(directory, teardown, { layout });
    await prefill(system, ['put', 'transaction']);
    const rows: Row[] = [];
    for (const [protocol, send] of await protocolsOf(system, teardown)) {
      for (const work of specWorks) {
        progress(`${work.name} over ${protocol}`);
        const run = (forSeconds: number): Promise<OpenLoopResult> =>
          runOpenLoop({
            rate,
            seconds: forSeconds,
            send: () => send(work),
            clock: realClock,
            timers: realTimers,
          });
        await run(warmUpSeconds);
        rows.push(rowOf(work, protocol, await run(seconds)));
      }
    }
    print(system, rate, rows);
    const options = { layout, rate, seconds, warmUpSeconds, connections: CONNECTIONS };
    return { benchmark: 'spec', machine: machine(directory), ...options, results: rows };
  } finally {
    await teardown.run();
  }
}

async function protocolsOf(
  system: System,
  teardown: Teardown,
): Promise<readonly (readonly [string, Send])[]> {
  const rest = await restSender(system, CONNECTIONS);
  teardown.add(() => rest.close());
  const grpc = await grpcSender(system);
  teardown.add(() => grpc.close());
  return [
    [
      'REST',
      async (work) => {
        assertAnswer(work, work.restValues(await rest.send(work.rest(randomKey()))));
      },
    ],
    [
      'gRPC',
      async (work) => {
        const { path, encode, values } = work.grpc;
        assertAnswer(work, values(await grpc.send({ path, message: encode(randomKey()) })));
      },
    ],
  ];
}

function rowOf(
  { name, specMs }: SpecWork,
  protocol: string,
  { latencyMs, failures }: OpenLoopResult,
): Row {
  const requests = latencyMs.length + failures.length;
  if (failures.length > 0) {
    const first = String(failures[0]);
    warn(`${name} over ${protocol}: ${failures.length} of ${requests} failed: ${first}`);
  }
  const { p50, p95, p99, p999 } = tailOf(latencyMs);
  const ms = { p50: round(p50), p95: round(p95), p99: round(p99), p999: round(p999) };
  return { operation: name, protocol, requests, failed: failures.length, ms, specMs };
}

function print(system: System, rate: number, rows: readonly Row[]): void {
  process.stderr.write(`\n${system.title}, ${rate} requests a second\n\n`);
  const percentiles = ['p50', 'p95', 'p99', 'p999'] as const;
  printTable(
    ['operation', 'p50 ms', 'p95 ms', 'p99 ms', 'p99.9 ms', 'failed'],
    rows.map(({ operation, protocol, ms, specMs, failed }) => [
      `${operation}, ${protocol}`,
      ...percentiles.map((each) => `${cell(ms[each], 2)} / ${specMs[each]}`),
      cell(failed),
    ]),
  );
  process.stderr.write('cells with a slash: measured / target\n\n');
}
