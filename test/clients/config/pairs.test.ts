/**
 * `kv.config` never shows half of a transaction, within a prefix or across prefixes.
 * `following-programs.sampled.test.ts` shows that with a real node that is killed.
 */
import { type Config, KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import { Detour } from '../../../apps/gateway/test-support/detour.ts';
import { GatewayHarness } from '../../../apps/gateway/test-support/gateway-harness.ts';
import { collectReports } from './reports.ts';

const schema = z.object({ host: z.number(), port: z.number() });
const gateway = new GatewayHarness();
/** They stand for two gateways of one store. */
let detours: readonly [Detour, Detour];

beforeAll(async () => {
  const { httpPort } = (await gateway.start()).gateway;
  detours = [await Detour.start(httpPort), await Detour.start(httpPort)];
});
afterAll(() => {
  for (const detour of detours) detour.end();
  return gateway.close();
});

test('no reader sees a mixed pair in 500 transactions, across lost gateways and a compaction', async () => {
  await using writer = new KvClient(gateway.address, { timeout: '1m' });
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

  const endpoints = detours.map(({ port }) => `127.0.0.1:${port}`);
  await using kv = new KvClient(endpoints, { timeout: '1m' });
  const { messages, onError } = collectReports();
  const readers: { config: Config<z.infer<typeof schema>>; seen: [number, number][] }[] = [];
  for (const prefixes of [['a/', 'b/'], ['both/']]) {
    const config = await kv.config(prefixes, { schema, onError });
    const seen: [number, number][] = [];
    config.subscribe(({ host, port }) => seen.push([host, port]));
    readers.push({ config, seen });
  }
  const untilAllFollow = () =>
    eventually('all readers have the last pair', () =>
      readers.every(({ config }) => config.value.port === written && !config.isStale),
    );

  await write(99);
  for (const detour of detours) {
    detour.close();
    await write(100);
    await untilAllFollow();
    detour.isOpen = true;
  }

  for (const detour of detours) detour.close();
  await write(100);
  await gateway.client.compact();
  expect(readers.map(({ config }) => config.isStale)).toEqual([true, true]);
  for (const detour of detours) detour.isOpen = true;
  await write(100);
  await untilAllFollow();

  expect([written, messages]).toEqual([500, []]);
  for (const { seen } of readers) {
    expect(seen.filter(([host, port]) => host !== port)).toEqual([]);
    expect(seen).toEqual(seen.toSorted(([a], [b]) => a - b));
  }
});
