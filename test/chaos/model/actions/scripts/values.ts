/** Scripts for the typed values of the client: collections, counters and series. */
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import type { ScriptScene } from './script.ts';

const ITEM = z.object({ n: z.number() });
const FIRST_SAMPLE_MS = Date.UTC(2020, 0, 1);

export async function collection({ kv, folder, signal, check }: ScriptScene): Promise<void> {
  const items = kv.collection(folder, ITEM);
  const tags = { owner: 'script' };
  const { revision: fromRevision } = await kv.put(`${folder}a`, { n: 1, unknown: true }, { tags });
  await items.update('a', (item) => ({ n: (item?.n ?? 0) + 1 }));
  await items.patch('a', { n: 3 });
  // The checks below notice if this is applied.
  await items.patch('a', { n: 'no number' as never }).catch(() => undefined);
  await Promise.all([items.put('b', { n: 4 }), items.delete('b'), items.put('c', { n: 5 })]);
  const stored = await kv.get(`${folder}a`);
  check(
    'a value with an unknown member',
    [stored?.value, stored?.tags],
    [{ n: 3, unknown: true }, tags],
  );
  check('an item', (await items.get('a'))?.value, { n: 3 });

  const expected = [
    ['a', { n: 3 }],
    ['c', { n: 5 }],
  ];
  const pairOf = ({ key, value }: { key: string; value: unknown }) => [key, value];
  check('the list of items', await Array.fromAsync(items.list(), pairOf), expected);
  const { items: page, nextCursor } = await items.listPage({ reverse: true });
  if (nextCursor === undefined) check('a page of items', page.map(pairOf), expected.toReversed());

  const changes: string[] = [];
  for await (const event of items.watch({ fromRevision, signal })) {
    changes.push(`${event.key}=${event.type === 'put' ? event.value.n : event.type}`);
    if (changes.length === 5) break;
  }
  // Only the changes of one key have an order.
  const byKey = changes.toSorted((a, b) => a.charCodeAt(0) - b.charCodeAt(0));
  check('the list of changes', byKey, ['a=2', 'a=3', 'b=4', 'b=delete', 'c=5']);

  const view = items.view();
  signal.addEventListener(
    'abort',
    view.subscribe(() => undefined),
  );
  await eventually('the view of a script is loaded', () => view.getSnapshot().status !== 'loading');
  const { entries, error } = view.getSnapshot();
  if (error !== undefined) throw error;
  check('the view of items', entries.map(pairOf), expected);
}

export async function counter({ kv, folder, dice, check }: ScriptScene): Promise<void> {
  const [count, by] = [kv.counter(`${folder}count`), 1 + dice.below(1_000)];
  const expiryMs = async () => (await kv.get(count.key))?.expiresAt?.getTime();
  check('a new counter', [await count.get(), await count.increment(by, { ttl: '1d' })], [0, by]);
  const firstExpiryMs = await expiryMs();
  await Promise.all([
    count.update((n) => n + 1),
    count.increment(-2, { ttl: '2d' }),
    count.update((n) => n + 4),
  ]);
  check('a counter', await count.get(), by + 3);
  check('the expiry of a counter', await expiryMs(), firstExpiryMs ?? 'any');
}

export async function timeSeries({ kv, folder, dice, check }: ScriptScene): Promise<void> {
  const series = kv.series(`${folder}series`);
  const samples = [0, 1, 2].map((i) => ({ time: FIRST_SAMPLE_MS + i, value: dice.below(100) }));
  await series.append(samples);
  await series.append([{ value: -1 }]);
  check('the latest sample', (await series.latest())?.value, -1);
  check('the list of series', await Array.fromAsync(kv.seriesNames(folder)), [series.name]);
  await series.deleteRange({ from: FIRST_SAMPLE_MS + 2 });
  check('the list of samples', await Array.fromAsync(series.read()), samples.slice(0, 2));
  check('the end of a series', [await series.delete(), await series.latest()], [true, undefined]);
}
