/** `kv.config` never shows half of a transaction, within a prefix or across prefixes. */
import { type Config, KvClient } from '@kvstore/client';
import { eventually, TcpProxy } from '@kvstore/testing';
import { z } from 'zod';
import { HOUR_MS, shiftClocks } from '../../faults/inject/clocks.ts';
import { preloaded } from '../../faults/preloaded/preloaded.ts';
import { Cluster } from '../../support/cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { collectReports } from './reports.ts';

const directory = directoryForEachTest();
const schema = z.object({ host: z.number(), port: z.number() });
const TEST_MS = 300_000;

test(
  'no reader sees a mixed pair in 500 transactions, across killed gateways and a compaction',
  async () => {
    const cluster = await Cluster.start({
      dataDir: directory.path,
      layout: 'services',
      env: preloaded(directory.path, 'clock'),
    });
    await using clients = new AsyncDisposableStack();
    const connect = (endpoints: readonly string[]) =>
      clients.use(new KvClient(endpoints, { timeout: '1m' }));
    const writer = connect(cluster.http);
    let written = 0;
    const write = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i++) {
        const change = writer.atomic();
        written++;
        for (const key of ['a/host', 'b/port', 'both/host', 'both/port']) change.set(key, written);
        await change.commit();
      }
    };
    await write(1);

    const proxy = await TcpProxy.start(Number(new URL(cluster.http[0] as string).port));
    const { messages, onError } = collectReports();
    const readers: { config: Config<z.infer<typeof schema>>; seen: [number, number][] }[] = [];
    for (const kv of [connect(cluster.http), connect([`127.0.0.1:${proxy.port}`])]) {
      for (const prefixes of [['a/', 'b/'], ['both/']]) {
        const config = await kv.config(prefixes, { schema, onError });
        const seen: [number, number][] = [];
        config.subscribe(({ host, port }) => seen.push([host, port]));
        readers.push({ config, seen });
      }
    }
    const untilAllFollow = () =>
      eventually('all readers have the last pair', () =>
        readers.every(({ config }) => config.value.port === written && !config.isStale),
      );

    await write(99);
    for (const gateway of cluster.processesOf('gateway')) {
      await Promise.all([write(100), cluster.kill(gateway)]);
      await cluster.untilReady();
      await untilAllFollow();
    }

    proxy.refuse();
    proxy.cut();
    await write(100);
    const { revision } = await writer.put('unrelated', 1);
    // The store keeps the last two minutes of history.
    shiftClocks(directory.path, HOUR_MS);
    await eventually('history is compacted', async () => {
      await writer.put('unrelated', 1);
      return (await writer.call('Compact', { revision })).oldest === revision;
    });
    expect(readers.slice(2).map(({ config }) => config.isStale)).toEqual([true, true]);
    proxy.heal();
    await write(100);
    await untilAllFollow();

    expect([written, messages]).toEqual([500, []]);
    for (const { seen } of readers) {
      expect(seen.filter(([host, port]) => host !== port)).toEqual([]);
      expect(seen).toEqual(seen.toSorted(([a], [b]) => a - b));
    }
  },
  TEST_MS,
);
