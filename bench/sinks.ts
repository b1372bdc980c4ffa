/**
 * Measures how much a sink slows writes at full rate, with a JetStream receiver and with one that
 * is down, and how long a change takes to reach its receiver. Rounds with and without the sink
 * alternate on one cluster.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { eventually, freePort, NatsServer, realClock, realTimers } from '@kvstore/testing';
import { restCaller } from './load/calls.ts';
import type { Load } from './load/load.ts';
import { runOpenLoop } from './load/open-loop.ts';
import { requireTools } from './load/tool.ts';
import { REST_CONNECTIONS, restLoad } from './load/works.ts';
import { cpuMicros, monitorCpu, proportionalMemory } from './measure/process-usage.ts';
import { median, percentiles, round, sum } from './measure/statistics.ts';
import { layoutOption, parseOptions, positiveInteger, profileDirectory } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable } from './report/table.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const WARM_UP_SECONDS = 10;
const MODERATE = { rate: 200, seconds: 10 } as const;
/** The empty string means no sink. */
const DESTINATIONS = ['', 'jetstream', 'down'] as const;

interface Bench {
  readonly cluster: System;
  readonly load: Load;
  readonly broker: NatsServer;
}

interface Round {
  readonly perSecond: number;
  /** CPU for each write. */
  readonly storeMicros: number;
  readonly brokerMicros: number;
  /** Time from the last write until the stored cursor has reached it. The cursor is stored once a second. */
  readonly catchUpMs: number;
}

export async function benchSinks(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    layout: { type: 'string', default: 'nodes' },
    seconds: { type: 'string', default: '4' },
    rounds: { type: 'string', default: '5' },
    'memory-seconds': { type: 'string', default: '60' },
    'cpu-prof': { type: 'string' },
  });
  const layout = layoutOption(given.layout);
  const seconds = positiveInteger('seconds', given.seconds);
  const roundCount = positiveInteger('rounds', given.rounds);
  const memorySeconds = positiveInteger('memory-seconds', given['memory-seconds']);
  requireTools(['wrk']);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const broker = await NatsServer.start({ jetstream: true });
    teardown.add(() => broker.end());
    const variables = { KVSTORE_SINK_DESTINATIONS: await destinations(broker) };
    const options = { layout, variables, cpuProfiles: profileDirectory(given['cpu-prof']) };
    const cluster = await startKvstoreCluster(directory, teardown, options);
    const load = restLoad(['put'], REST_CONNECTIONS, cluster, directory, teardown);
    const bench = { cluster, load, broker };
    await measure(bench, 'jetstream', WARM_UP_SECONDS);
    const rounds = new Map(DESTINATIONS.map((each): [string, Round[]] => [each, []]));
    for (let n = 0; n < roundCount; n++) {
      for (const each of n % 2 === 0 ? DESTINATIONS : DESTINATIONS.toReversed()) {
        rounds.get(each)?.push(await measure(bench, each, seconds));
      }
    }
    const rates = summarize(rounds);
    const latencyMs = await withSink(cluster, 'jetstream', () => latencies(bench));
    const memory = () => memoryUnderLoad(bench, memorySeconds);
    const megabytes = { none: await memory(), down: await withSink(cluster, 'down', memory) };
    await cluster.stop();
    print(rates, latencyMs, megabytes);
    const results = { rates, latencyMs, megabytes };
    return { benchmark: 'sinks', machine: machine(directory), layout, seconds, ...results };
  } finally {
    await teardown.run();
  }
}

async function destinations(broker: NatsServer): Promise<string> {
  const secret = `whsec_${randomBytes(32).toString('base64')}`;
  return JSON.stringify([
    { name: 'jetstream', type: 'jetstream', url: broker.url },
    { name: 'down', type: 'webhook', url: `http://127.0.0.1:${await freePort()}`, secret },
  ]);
}

function measure({ cluster, load, broker }: Bench, destination: string, seconds: number) {
  return withSink(cluster, destination, async (): Promise<Round> => {
    const [cpu, brokerBefore] = [monitorCpu(() => cluster.processes()), cpuMicros(broker.pid)];
    const { perSecond, succeeded, errors } = await load(seconds);
    if (errors > 0) throw new Error(`${errors} writes have failed`);
    const storeMicros = sum(cpu.read().map(({ micros }) => micros)) / succeeded;
    const brokerMicros = (cpuMicros(broker.pid) - brokerBefore) / succeeded;
    const endMs = performance.now();
    if (destination === 'jetstream') {
      await eventually('the sink has caught up', async () => (await sink(cluster)).lag === 0);
    }
    return { perSecond, storeMicros, brokerMicros, catchUpMs: performance.now() - endMs };
  });
}

/** Measures the time from sending a write until the broker delivers its event. */
async function latencies({ cluster, broker }: Bench) {
  const [nats, caller] = [await connect({ servers: broker.url }), await restCaller(cluster, 64)];
  try {
    const [sentMs, latencyMs]: [number[], number[]] = [[], []];
    nats.subscribe('kvstore.events.>', {
      callback: (_error, message) => {
        const { key } = message.json<{ data: { key: string } }>().data;
        latencyMs.push(performance.now() - (sentMs[Number(key)] as number));
      },
    });
    await nats.flush();
    const send = () => caller.call('put', String(sentMs.push(performance.now()) - 1));
    await runOpenLoop({ ...MODERATE, send, clock: realClock, timers: realTimers });
    await eventually('every event has come', () => latencyMs.length >= sentMs.length);
    return percentiles(latencyMs);
  } finally {
    caller.close();
    await nats.close();
  }
}

/** Samples the memory of all processes six times, at equal intervals. */
async function memoryUnderLoad({ cluster, load }: Bench, seconds: number): Promise<number[]> {
  const loading = load(seconds);
  const samples: number[] = [];
  while (samples.length < 6) {
    await sleep((seconds * 1_000) / 6);
    samples.push(sum(proportionalMemory(cluster.processes()).map(({ megabytes }) => megabytes)));
  }
  await loading;
  return samples;
}

async function withSink<T>(cluster: System, destination: string, work: () => Promise<T>) {
  if (destination === '') return work();
  await sink(cluster, { method: 'PUT', body: JSON.stringify({ destination }) });
  await eventually('a gateway has the sink', async () => (await sink(cluster)).state !== 'waiting');
  const result = await work();
  await sink(cluster, { method: 'DELETE' });
  return result;
}

async function sink(cluster: System, init: RequestInit = {}) {
  const answer = await fetch(`${(await cluster.endpoints()).http}/api/v1/admin/sinks/bench`, init);
  if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`);
  return (await answer.json()) as { readonly state: string; readonly lag: number };
}

function summarize(rounds: ReadonlyMap<string, readonly Round[]>) {
  const without = rounds.get('') ?? [];
  return Array.from(rounds, ([destination, each]) => {
    const of = (field: keyof Round): number => round(median(each.map((one) => one[field])));
    const ratios = each.map(({ perSecond }, n) => perSecond / (without[n] as Round).perSecond);
    return {
      sink: destination || 'none',
      perSecond: of('perSecond'),
      ratio: round(median(ratios)),
      storeMicros: of('storeMicros'),
      brokerMicros: of('brokerMicros'),
      catchUpMs: Math.round(Math.max(...each.map(({ catchUpMs }) => catchUpMs))),
    };
  });
}

function print(
  rates: ReturnType<typeof summarize>,
  { p50, p99 }: ReturnType<typeof percentiles>,
  megabytes: Readonly<Record<'none' | 'down', readonly number[]>>,
): void {
  printTable(
    ['sink', 'PUT/s', '× none', 'store µs', 'broker µs', 'caught up within ms'],
    rates.map(({ sink, perSecond, ratio, storeMicros, brokerMicros, catchUpMs }) => [
      sink,
      cell(perSecond),
      cell(ratio, 2),
      cell(storeMicros),
      cell(brokerMicros),
      cell(catchUpMs),
    ]),
  );
  printTable(
    ['', ''],
    [
      [
        `write to receiver at ${MODERATE.rate}/s, p50 and p99 ms`,
        `${round(p50, 1)} ${round(p99, 1)}`,
      ],
      ['MB under load without a sink', megabytes.none.join(' ')],
      ['MB then, while the receiver is down', megabytes.down.join(' ')],
    ],
  );
}
