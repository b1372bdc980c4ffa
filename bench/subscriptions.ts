/**
 * Compares GraphQL subscriptions with the server-sent events of the REST API, on one node:
 * deliveries a second to many subscribers of one prefix, and the memory for each idle subscriber.
 * `--live` measures live queries instead, and `--newest` those with a limit.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { benchLiveQueries } from './live-queries.ts';
import {
  MARK,
  PREFIX,
  subscribe,
  subscribeAll,
  type Transport,
  TRANSPORTS,
} from './load/subscribers.ts';
import { SMALL_VALUES } from './load/values.ts';
import { proportionalMemory } from './measure/process-usage.ts';
import { median, round, sum } from './measure/statistics.ts';
import { parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable } from './report/table.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';
import { benchWindows } from './windows.ts';

const WRITERS = 16;
const DELIVERY_MS_MAX = 60_000;
const VALUE = MARK.padEnd(SMALL_VALUES.bytes, 'v');

export async function benchSubscriptions(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    live: { type: 'boolean', default: false },
    newest: { type: 'boolean', default: false },
    subscribers: { type: 'string' },
    idle: { type: 'string', default: '10000' },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '5' },
  });
  const subscribers = positiveInteger(
    'subscribers',
    given.subscribers ?? defaultSubscribers(given),
  );
  const idle = positiveInteger('idle', given.idle);
  const seconds = positiveInteger('seconds', given.seconds);
  const roundCount = positiveInteger('rounds', given.rounds);
  if (given.newest) return benchWindows(subscribers, roundCount);
  if (given.live) return benchLiveQueries({ subscribers, idle, seconds, rounds: roundCount });
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const node = await startKvstoreNode(directory, undefined, teardown);
    const { http } = await node.endpoints();
    const rounds: Record<Transport, number>[] = [];
    // The first round warms up.
    for (let number = 0; number <= roundCount; number++) {
      const rates = { sse: 0, 'graphql-ws': 0, 'graphql-sse': 0 };
      for (const transport of number % 2 === 0 ? TRANSPORTS : TRANSPORTS.toReversed()) {
        rates[transport] = await deliveriesPerSecond(transport, http, subscribers, seconds);
      }
      if (number > 0) rounds.push(rates);
    }
    await node.stop();
    const results = [];
    for (const transport of TRANSPORTS) {
      results.push({
        transport,
        perSecond: round(median(rounds.map((rates) => rates[transport])), 0),
        ratio: round(median(rounds.map((rates) => rates[transport] / rates.sse))),
        kibEach: round(await kibPerSubscriber(transport, idle, teardown), 1),
      });
    }
    printTable(
      ['transport', `deliveries/s to ${subscribers}`, 'to sse', `KiB for each of ${idle}`],
      results.map((row) => [
        row.transport,
        cell(row.perSecond),
        cell(row.ratio, 2),
        cell(row.kibEach, 1),
      ]),
    );
    return {
      benchmark: 'subscriptions',
      machine: machine(directory),
      subscribers,
      idle,
      rounds,
      results,
    };
  } finally {
    await teardown.run();
  }
}

function defaultSubscribers({ live, newest }: { live: boolean; newest: boolean }): string {
  if (newest) return '1000';
  return live ? '5000' : '500';
}

/** The clock runs until every subscriber has received every write. */
async function deliveriesPerSecond(
  transport: Transport,
  url: string,
  count: number,
  seconds: number,
): Promise<number> {
  let delivered = 0;
  let expected = 0;
  const sockets = await subscribeAll(count, () => subscribe(transport, url, () => delivered++));
  const startMs = performance.now();
  const endMs = startMs + seconds * 1_000;
  const write = async (key: number): Promise<void> => {
    while (performance.now() < endMs) {
      const answer = await fetch(`${url}/api/v1/keys/${PREFIX}${key}?timeout=60s`, {
        method: 'PUT',
        body: VALUE,
      });
      const text = await answer.text();
      if (!answer.ok) throw new Error(text);
      expected += count;
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, key) => write(key)));
  while (delivered < expected && performance.now() < endMs + DELIVERY_MS_MAX) await sleep(5);
  const elapsedMs = performance.now() - startMs;
  for (const socket of sockets) socket.destroy();
  if (delivered !== expected) throw new Error(`${transport}: ${delivered} of ${expected} came`);
  return (delivered * 1_000) / elapsedMs;
}

/** Measures the memory growth of a new node, starting after the first subscriber, which loads the code. */
async function kibPerSubscriber(
  transport: Transport,
  count: number,
  teardown: Teardown,
): Promise<number> {
  const node = await startKvstoreNode(teardown.temporaryDirectory(), undefined, teardown);
  const { http } = await node.endpoints();
  const megabytes = (): number =>
    sum(proportionalMemory(node.processes()).map((each) => each.megabytes));
  (await subscribe(transport, http, () => undefined)).destroy();
  const before = megabytes();
  const sockets = await subscribeAll(count, () => subscribe(transport, http, () => undefined));
  const grown = megabytes() - before;
  for (const socket of sockets) socket.destroy();
  await node.stop();
  return (grown * 1024) / count;
}
