import { linkedThreads } from '@kvstore/testing';
import { AuditRelay, serveAuditRelays } from './relay.ts';

test('entries arrive in order, and a flood is counted without displacing an important one', async () => {
  const [main, thread] = linkedThreads(1);
  const arrived: string[] = [];
  const add = (line: string) =>
    arrived.push((JSON.parse(`${line}}`) as { operation: string }).operation);
  let dropped = 0;
  serveAuditRelays(main!, {
    events: new Set(),
    plainPlaces: [],
    recordEncoded: add,
    countDropped: (count) => (dropped += count),
    recordEncodedAndWait: async (line) => {
      add(line);
      return false;
    },
  });
  const relay = await AuditRelay.open(thread!);
  const entry = (operation: string) =>
    ({ event: 'audit', operation, key: 'k'.repeat(7_000) }) as const;

  const flood = Array.from({ length: 700 }, (_, i) => `line\n${i}`);
  for (const operation of flood) relay.record(entry(operation));
  relay.record(entry('important'), true);
  expect(await relay.recordAndWait(entry('not accepted'))).toBe(false);
  relay.record(entry('last'));
  await relay.close();
  expect(dropped).toBeGreaterThan(0);
  expect(arrived).toEqual([...flood.slice(0, -dropped), 'important', 'not accepted', 'last']);
});
