/**
 * One round on one cluster. The leader and a follower each have a writer and a reader of small values,
 * which pause between requests. Optionally, writers of large values keep the other follower busy.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { restSender } from '../load/calls.ts';
import type { Values } from '../load/values.ts';
import { median } from '../measure/statistics.ts';
import { keyName, type RestRequest } from '../systems/dialect.ts';
import type { Cluster } from './clusters.ts';

const PAUSE_MS = 50;
const LARGE_WRITERS = 4;

export const SMALL_CLIENTS = [
  { name: 'PUT at the leader', operation: 'put', member: 0 },
  { name: 'PUT at a follower', operation: 'put', member: 1 },
  { name: 'GET at the leader', operation: 'get', member: 0 },
  { name: 'GET at a follower', operation: 'get', member: 1 },
] as const;

export interface Round {
  /** The median time of each of `SMALL_CLIENTS`. */
  readonly smallMs: readonly number[];
  readonly largeMBPerSecond: number;
  readonly errors: number;
  readonly elections: number;
}

export async function runRound(
  cluster: Cluster,
  largeValues: Values | undefined,
  seconds: number,
): Promise<Round> {
  const { urls, term } = await cluster.members();
  const small = cluster.dialect();
  const large = largeValues && cluster.dialect(largeValues);
  await runClient(urls[0], small.rest('put', keyName(0)), 0, 0);
  const smallClients = SMALL_CLIENTS.map(({ operation, member }) =>
    runClient(urls[member], small.rest(operation, keyName(0)), seconds, PAUSE_MS),
  );
  const largeClients = Array.from({ length: LARGE_WRITERS }, (_, at) =>
    large === undefined ? [] : [runClient(urls[2], large.rest('put', keyName(1 + at)), seconds, 0)],
  ).flat();
  const startMs = performance.now();
  const [smallRuns, largeRuns] = await Promise.all([
    Promise.all(smallClients),
    Promise.all(largeClients),
  ]);
  const largeBytes = largeRuns.flatMap(({ ms }) => ms).length * (largeValues?.bytes ?? 0);
  return {
    smallMs: smallRuns.map(({ ms }) => median(ms)),
    largeMBPerSecond: largeBytes / 1e3 / (performance.now() - startMs),
    errors: [...smallRuns, ...largeRuns].reduce((sum, { errors }) => sum + errors, 0),
    elections: (await cluster.members()).term - term,
  };
}

/** Repeats the request, at least once. Returns the times of those that succeeded. */
async function runClient(http = '', request: RestRequest, seconds: number, pauseMs: number) {
  const { send, close } = await restSender(
    { name: http, endpoints: () => Promise.resolve({ http, grpc: '' }) },
    1,
  );
  const run = { ms: [] as number[], errors: 0 };
  const endMs = performance.now() + seconds * 1_000;
  do {
    const startMs = performance.now();
    await send(request).then(
      () => run.ms.push(performance.now() - startMs),
      () => (run.errors += 1),
    );
    // A random pause keeps the clients from falling into step.
    await sleep(2 * pauseMs * Math.random());
  } while (performance.now() < endMs);
  close();
  return run;
}
