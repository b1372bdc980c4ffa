/** Usage and aggregates against a map, while keys change between the slices of a scan. */
import 'reflect-metadata';
import { gzipSync } from 'node:zlib';
import { amount, type Dice, forSeeds } from '@kvstore/testing';
import { scanHarness } from '../../test-support/scan-harness.ts';

const harness = scanHarness();
const { gateway } = harness;

/** A value, paired with either the reason it is skipped or its group and number. */
type Case = readonly [text: string, counted: string | readonly [unknown, number]];

function caseOf(dice: Dice): Case {
  const [group, n] = [dice.pick(['a', '1', 1, true, '']), (dice.below(2_000) - 1_000) / 4];
  const text = JSON.stringify({ g: group, 'a/b': [{ n }] });
  if (!dice.oneIn(3)) return [dice.pick([text, `\ufeff${text}\r\n`]), [group, n]];
  return dice.pick<Case>([
    ['', 'not_json'],
    [text.slice(1), 'not_json'],
    ['['.repeat(65) + ']'.repeat(65), 'too_deep'],
    [`{"\\u0067":2,${text.slice(1)}`, 'duplicate_member'],
    ['{"g":1,"a/b":[{"n":null}]}', 'no_field'],
    ['7', 'no_field'],
    ['{"g":1,"a/b":[{"n":"7"}]}', 'not_a_number'],
    ['{"g":1,"a/b":[{"n":1e999}]}', 'not_a_number'],
    ['{"g":9007199254740993,"a/b":[{"n":1}]}', 'no_group'],
    ['{"a/b":[{"n":1}]}', 'no_group'],
  ]);
}

const keyOf = (dice: Dice): string =>
  dice.pick(['a', 'a/', 'é', 'b::']) +
  dice.list(5, () => dice.pick(['a', 'b', '/', ':', 'é'])).join('');

async function change(dice: Dice, model: Map<string, Case>): Promise<void> {
  const [key, value] = [keyOf(dice), caseOf(dice)];
  const write = { namespace: 'default', principal: '', idempotencyKey: undefined, conditions: [] };
  const onKey = { ...write, key: Buffer.from(key) };
  const content = { value: Buffer.from(value[0]), contentType: 'text/plain', tags: [] };
  const kind = dice.pick(['put', 'put', 'put', 'expire', 'delete']);
  if (kind === 'put') model.set(key, value);
  else model.delete(key);
  const put = { kind: 'put', ...onKey, ...content, ttlMs: kind === 'put' ? undefined : 1 } as const;
  await gateway.client.write(kind === 'delete' ? { kind: 'delete', ...onKey } : put, 1_000);
  gateway.client.nowMs += 1;
}

/**
 * Fills the store, and returns its entries with the prefix, in order. The store changes after the
 * first slice.
 */
async function fill(dice: Dice, prefix: string): Promise<readonly (readonly [string, Case])[]> {
  gateway.client.clear();
  const model = new Map<string, Case>();
  for (let n = 0; n < 1_500; n++) await change(dice, model);
  harness.queries = 0;
  harness.onQuery = async () => {
    if (harness.queries > 1) await change(dice, new Map());
    return 7_000;
  };
  return [...model]
    .filter(([key]) => key.startsWith(prefix))
    .sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

const sum = (values: readonly number[]): number => values.reduce((all, each) => all + each, 0);

test('usage equals the sizes of one revision, however it is cut into slices and pages', () =>
  forSeeds(amount(4, 150, 40), async (dice) => {
    const [prefix, delimiter] = [dice.pick(['', '', 'a', 'a/']), dice.pick(['/', '/', '::', ''])];
    const limit = dice.pick([1, 5, 1_000]);
    const entries = await fill(dice, prefix);
    const sized = entries.map(([key, [text]]) => {
      const at = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
      const name = at < 0 ? key : key.slice(0, at + delimiter.length);
      return { name, folder: at >= 0, bytes: Buffer.byteLength(key + text) };
    });
    const groups = [...Map.groupBy(sized, ({ name }) => name).values()].map((keys) => ({
      ...keys[0]!,
      keys: keys.length,
      bytes: sum(keys.map(({ bytes }) => bytes)),
    }));
    expect(await harness.kv.usage(prefix, { delimiter, limit })).toEqual({
      keys: entries.length,
      bytes: sum(groups.map(({ bytes }) => bytes)),
      groups: groups.sort((a, b) => b.bytes - a.bytes).slice(0, limit),
      revision: expect.any(Number),
    });
  }));

test('an aggregate counts every key of one revision once: in its group, or as skipped', () =>
  forSeeds(amount(3, 150, 40), async (dice) => {
    const prefix = dice.pick(['', '', 'a']);
    const entries = await fill(dice, prefix);
    const counted = entries.flatMap(([, [, it]]) => (typeof it === 'string' ? [] : [it]));
    const figures = (of: typeof counted) => {
      const all = of.map(([, n]) => n);
      return { count: all.length, sum: sum(all), min: Math.min(...all), max: Math.max(...all) };
    };
    const groups = [...Map.groupBy(counted, ([group]) => JSON.stringify(group))];
    const skipped = entries.filter(([, [, it]]) => typeof it === 'string');
    expect(await harness.kv.aggregate(prefix, { field: '/a~1b/0/n', groupBy: '/g' })).toEqual({
      ...figures(counted),
      groups: groups
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([, of]) => ({ group: of[0]![0], ...figures(of) })),
      skipped: [...Map.groupBy(skipped, ([, [, reason]]) => reason)].map(([reason, keys]) => ({
        reason,
        keys: keys.length,
        firstKey: keys[0]![0],
      })),
      revision: expect.any(Number),
    });
  }));

test.each(['Usage', 'Aggregate'] as const)(
  '%s that runs out of time gives no partial answer, unless it is paged',
  (name) =>
    forSeeds(1, async (dice) => {
      await fill(dice, '');
      const { next_cursor: cursor = '' } = await harness.kv.call(name, { paged: true });
      expect(cursor).not.toBe('');
      await expect(harness.kv.call(name, { cursor, prefix: 'a' })).rejects.toMatchObject({
        code: 'CURSOR_INVALID',
      });
      await expect(harness.kv.call(name, {})).rejects.toMatchObject({
        code: 'DEADLINE_EXCEEDED',
        message: expect.stringContaining('set paged'),
      });
      await gateway.client.compact();
      await expect(harness.kv.call(name, { cursor })).rejects.toMatchObject({
        code: 'REVISION_COMPACTED',
      });
    }),
);

test('counters are added up without rounding errors, and a compressed one is skipped', async () => {
  const { kv } = harness;
  for (const [i, text] of ['1e100', '1', '-1e100'].entries()) await kv.put(`n/${i}`, text);
  await gateway.put('/api/v1/keys/n/3', gzipSync('5'), { 'content-encoding': 'gzip' });
  expect(await kv.aggregate('n/')).toMatchObject({
    count: 3,
    sum: 1,
    skipped: [{ reason: 'compressed', keys: 1, firstKey: 'n/3' }],
  });
});

test('a pointer finds only what the JSON has, and groups are limited', async () => {
  const { kv } = harness;
  const entries = Array.from({ length: 1_000 }, (_, i) => ({ key: `g/${i}`, value: `[${i}]` }));
  await kv.call('BatchPut', { entries });
  expect(await kv.aggregate('g/', { field: '/length' })).toMatchObject({ count: 0 });
  expect((await kv.aggregate('g/', { groupBy: '/0' })).groups).toHaveLength(1_000);
  await kv.put('g/more', '["more"]');
  await expect(kv.aggregate('g/', { groupBy: '/0' })).rejects.toThrow('more than 1000 groups');
});
