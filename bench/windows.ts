/**
 * `subscriptions --newest`: the cost of subscribers of "the newest 50" over a small and a large
 * index, on one node over graphql-ws. Each round starts a new node for each size.
 */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { putEntries } from './load/put-entries.ts';
import { MARK, subscribeAll, subscribeTo } from './load/subscribers.ts';
import { cpuMicros, proportionalMemory } from './measure/process-usage.ts';
import { median, round, sum } from './measure/statistics.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';

const SIZES = [1_000, 100_000] as const;
const NEWEST = { index: 'created', reverse: true, limit: 50, current: true };
const CHANGES = 100;
const VALUE = JSON.stringify({ text: MARK.padEnd(120, 'v') });
const DELIVERY_MS_MAX = 120_000;
/** Time for the node to finish the flushes and compactions of the fill. */
const SETTLE_MS = 5_000;

const COLUMNS = {
  openMs: 'CPU ms to open all',
  addMs: 'CPU ms, new key',
  removeMs: 'CPU ms, removal',
  kibEach: 'KiB sent to each',
  grownMegabytes: 'MB more',
  megabytes: 'MB with the data',
} as const;
type Figures = Record<keyof typeof COLUMNS, number>;
const FIGURES = Object.keys(COLUMNS) as readonly (keyof Figures)[];

export async function benchWindows(subscribers: number, roundCount: number): Promise<unknown> {
  const teardown = new Teardown();
  try {
    const rounds: (Figures & { readonly keys: number })[] = [];
    for (let number = 1; number <= roundCount; number++) {
      progress(`round ${number}`);
      for (const keys of number % 2 === 0 ? SIZES : SIZES.toReversed())
        rounds.push({ keys, ...(await measure(keys, subscribers, teardown)) });
    }
    const medianOf = (keys: number, name: keyof Figures): number =>
      median(rounds.filter((each) => each.keys === keys).map((each) => each[name]));
    const [small, large] = SIZES;
    const ratios = FIGURES.map((name) => round(medianOf(large, name) / medianOf(small, name)));
    printTable(
      [`keys, with ${subscribers} subscribers`, ...Object.values(COLUMNS)],
      [
        ...SIZES.map((keys) => [
          cell(keys),
          ...FIGURES.map((name) => cell(medianOf(keys, name), 1)),
        ]),
        ['ratio', ...ratios.map((ratio) => cell(ratio, 2))],
      ],
    );
    const host = machine(teardown.temporaryDirectory());
    return { benchmark: 'windows', machine: host, subscribers, rounds };
  } finally {
    await teardown.run();
  }
}

async function measure(keys: number, subscribers: number, teardown: Teardown): Promise<Figures> {
  const node = await startKvstoreNode(teardown.temporaryDirectory(), undefined, teardown);
  const { http: url } = await node.endpoints();
  await using kv = new KvClient(url, { timeout: '60s' });
  await kv.addIndex(NEWEST.index, { prefix: 'chat/', fields: ['create_revision'] });
  await putEntries(url, 0, keys, (n) => ({ key: `chat/${n}`, value: VALUE }));
  await sleep(SETTLE_MS);
  let delivered = 0;
  let expected = 0;
  /** Waits until each subscriber has received this many more values. */
  const untilDelivered = async (values: number): Promise<void> => {
    expected += values * subscribers;
    const endMs = performance.now() + DELIVERY_MS_MAX;
    while (delivered < expected && performance.now() < endMs) await sleep(1);
    if (delivered !== expected) throw new Error(`${delivered} of ${expected} values came`);
  };
  const cpuMsOf = async (work: () => Promise<void>): Promise<number> => {
    const micros = (): number => sum(node.processes().map(({ pid }) => cpuMicros(pid)));
    const before = micros();
    await work();
    return (micros() - before) / 1_000;
  };
  const cpuMsOfEach = async (change: (key: string) => Promise<unknown>): Promise<number> => {
    const totalMs = await cpuMsOf(async () => {
      for (let n = 0; n < CHANGES; n++) {
        await change(`chat/new-${n}`);
        await untilDelivered(1);
      }
    });
    return totalMs / CHANGES;
  };
  const megabytesNow = (): number =>
    sum(proportionalMemory(node.processes()).map((each) => each.megabytes));
  const megabytesBefore = megabytesNow();
  let sockets: readonly Socket[] = [];
  const openMs = await cpuMsOf(async () => {
    sockets = await subscribeAll(subscribers, () => subscribeTo(NEWEST, url, () => delivered++));
    await untilDelivered(NEWEST.limit);
  });
  const added: string[] = [];
  const addMs = await cpuMsOfEach((key) => {
    added.push(key);
    return kv.put(key, VALUE);
  });
  // Each removal takes the newest key, so an older one enters.
  const removeMs = await cpuMsOfEach(() => kv.delete(added.pop() as string));
  const kibEach = sum(sockets.map(({ bytesRead }) => bytesRead)) / subscribers / 1024;
  const megabytes = megabytesNow();
  for (const socket of sockets) socket.resetAndDestroy();
  await node.stop();
  return {
    openMs,
    addMs,
    removeMs,
    kibEach,
    grownMegabytes: megabytes - megabytesBefore,
    megabytes,
  };
}
