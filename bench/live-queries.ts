/**
 * `subscriptions --live`: compares live queries with prefix watches, on one node over graphql-ws.
 * Subscriber n has its own connection, and selects the card of owner n, by the index or by its
 * folder. The index exists in every case, so writes do the same work.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { putEntries } from './load/put-entries.ts';
import { MARK, type Selector, subscribeAll, subscribeTo } from './load/subscribers.ts';
import { requireTools } from './load/tool.ts';
import { REST_CONNECTIONS } from './load/works.ts';
import { runWrk, WRK_REPORT } from './load/wrk.ts';
import { proportionalMemory } from './measure/process-usage.ts';
import { median, percentiles, round, sum } from './measure/statistics.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';

interface Settings {
  readonly subscribers: number;
  readonly idle: number;
  readonly seconds: number;
  readonly rounds: number;
}

const KINDS = ['prefix', 'live'] as const;
type Kind = (typeof KINDS)[number];

const TICK_MS = 5;
const DELIVERY_MS_MAX = 60_000;
/** Time for the node to close thousands of connections. */
const SETTLE_MS = 1_000;
const PADDING = MARK.padEnd(70, 'v');

export async function benchLiveQueries(settings: Settings): Promise<unknown> {
  requireTools(['wrk']);
  const teardown = new Teardown();
  try {
    const rounds = await measureRounds(settings, teardown);
    const results = [];
    for (const kind of KINDS) {
      const medianOf = (name: keyof Figures): number =>
        round(median(rounds.map((each) => each[kind][name])));
      results.push({
        kind,
        p50: medianOf('p50'),
        p99: medianOf('p99'),
        deliveries: medianOf('deliveries'),
        toPrefix: round(
          median(rounds.map((each) => each[kind].deliveries / each.prefix.deliveries)),
        ),
        kibEach: round(await kibPerSubscriber(kind, settings.subscribers, teardown), 1),
        writes: medianOf('writes'),
        toNone: medianOf('toNone'),
      });
    }
    printTable(
      [
        `${settings.subscribers} watches`,
        'p50 ms',
        'p99 ms',
        'most deliveries/s',
        'to prefix',
        'KiB each',
        `PUT/s beside ${settings.idle}`,
        'to none',
      ],
      results.map((row) => [
        row.kind,
        cell(row.p50, 1),
        cell(row.p99, 1),
        cell(row.deliveries),
        cell(row.toPrefix, 2),
        cell(row.kibEach, 1),
        cell(row.writes),
        cell(row.toNone, 2),
      ]),
    );
    return {
      benchmark: 'live-queries',
      machine: machine(teardown.temporaryDirectory()),
      ...settings,
      rounds,
      results,
    };
  } finally {
    await teardown.run();
  }
}

interface Figures {
  /** Milliseconds from sending a write to its delivery, while each result changes once a second. */
  readonly p50: number;
  readonly p99: number;
  /** Deliveries a second, with writes as fast as the node takes them. */
  readonly deliveries: number;
  /** Writes per second while idle watches are open, and the ratio to the rate without watches. */
  readonly writes: number;
  readonly toNone: number;
}

async function measureRounds(
  settings: Settings,
  teardown: Teardown,
): Promise<Record<Kind, Figures>[]> {
  const { node, url } = await startIndexedNode(teardown);
  const script = join(teardown.temporaryDirectory(), 'puts.lua');
  writeFileSync(script, unmatchedPuts(settings.idle));
  const putRate = async (): Promise<number> => {
    await sleep(SETTLE_MS);
    const { errors, perSecond } = await runWrk(
      { script, url, connections: REST_CONNECTIONS, seconds: settings.seconds },
      teardown,
    );
    if (errors > 0) throw new Error(`${errors} writes have failed`);
    return perSecond;
  };
  const measure = async (kind: Kind): Promise<Figures> => {
    const delivery = await measureDelivery(kind, url, settings);
    const before = await putRate();
    const writes = await whileSubscribed(kind, url, settings.idle, putRate);
    return { ...delivery, writes, toNone: (2 * writes) / (before + (await putRate())) };
  };
  const rounds: Record<Kind, Figures>[] = [];
  for (let number = 0; number <= settings.rounds; number++) {
    progress(number === 0 ? 'warming up' : `round ${number}`);
    rounds.push(
      number % 2 === 0
        ? { prefix: await measure('prefix'), live: await measure('live') }
        : { live: await measure('live'), prefix: await measure('prefix') },
    );
  }
  await node.stop();
  return rounds.slice(1);
}

async function measureDelivery(kind: Kind, url: string, { subscribers, seconds }: Settings) {
  const sentMs = Array.from({ length: subscribers }, (): number[] => []);
  const delaysMs: number[] = [];
  let written = 0;
  const onChange = (n: number): void =>
    void delaysMs.push(performance.now() - (sentMs[n]?.shift() ?? NaN));
  const write = (count: number): Promise<void> =>
    putEntries(url, written, (written += count), (serial) => {
      const n = serial % subscribers;
      sentMs[n]?.push(performance.now());
      return { key: `cards/${n}/card`, value: JSON.stringify({ owner: `o${n}`, pad: PADDING }) };
    });
  const untilDelivered = async (): Promise<void> => {
    const endMs = performance.now() + DELIVERY_MS_MAX;
    while (delaysMs.length < written && performance.now() < endMs) await sleep(TICK_MS);
    if (delaysMs.length !== written)
      throw new Error(`${kind}: ${delaysMs.length} of ${written} came`);
  };
  const work = async () => {
    await atRate(subscribers, seconds, write);
    await untilDelivered();
    const { p50, p99 } = percentiles(delaysMs);
    const paced = written;
    const startMs = performance.now();
    while (performance.now() < startMs + seconds * 1_000) await write(subscribers);
    await untilDelivered();
    return { p50, p99, deliveries: ((written - paced) * 1_000) / (performance.now() - startMs) };
  };
  return whileSubscribed(kind, url, subscribers, work, onChange);
}

/** Sends the writes that are due in each tick, without waiting for earlier ones. */
async function atRate(
  perSecond: number,
  seconds: number,
  write: (count: number) => Promise<void>,
): Promise<void> {
  const errors: unknown[] = [];
  const writes: Promise<unknown>[] = [];
  const startMs = performance.now();
  let sent = 0;
  while (sent < perSecond * seconds) {
    await sleep(TICK_MS);
    const due = Math.floor(Math.min((performance.now() - startMs) / 1_000, seconds) * perSecond);
    writes.push(write(due - sent).catch((error: unknown) => errors.push(error)));
    sent = due;
  }
  await Promise.all(writes);
  if (errors.length > 0) throw errors[0];
}

async function whileSubscribed<Result>(
  kind: Kind,
  url: string,
  count: number,
  work: () => Promise<Result>,
  onChange?: (n: number) => void,
): Promise<Result> {
  const selectorOf = (n: number): Selector =>
    kind === 'live' ? { index: 'owner', eq: [`o${n}`] } : { prefix: `cards/${n}/` };
  const sockets = await subscribeAll(count, (n) =>
    subscribeTo(selectorOf(n), url, () => onChange?.(n)),
  );
  try {
    return await work();
  } finally {
    // A reset frees the port at once.
    for (const socket of sockets) socket.resetAndDestroy();
  }
}

/** Measures the memory growth of a new node, starting after the first subscriber, which loads the code. */
async function kibPerSubscriber(kind: Kind, count: number, teardown: Teardown): Promise<number> {
  const { node, url } = await startIndexedNode(teardown);
  const megabytes = async (): Promise<number> =>
    sum(proportionalMemory(node.processes()).map((each) => each.megabytes));
  const before = await whileSubscribed(kind, url, 1, megabytes);
  const after = await whileSubscribed(kind, url, count, megabytes);
  await node.stop();
  return ((after - before) * 1024) / count;
}

async function startIndexedNode(teardown: Teardown) {
  const node = await startKvstoreNode(teardown.temporaryDirectory(), undefined, teardown);
  const { http: url } = await node.endpoints();
  await new KvClient(url).addIndex('owner', { prefix: 'cards/', fields: ['/owner'] });
  return { node, url };
}

/** Each write gives an indexed key another owner, which sorts between those of the subscribers. */
function unmatchedPuts(owners: number): string {
  return `
function request()
  local card = '{"owner":"o' .. math.random(${owners}) .. 'x","pad":"${PADDING}"}'
  return wrk.format("PUT", "/api/v1/keys/cards/other/" .. math.random(10000), nil, card)
end
${WRK_REPORT}`;
}
