/** Compares time series with a model: a list of all appends. */
import 'reflect-metadata';
import { KvClient, type ReplyOf, type Sample, type SeriesReadOptions } from '@kvstore/client';
import { amount, type Dice, forSeeds } from '@kvstore/testing';
import { scanHarness } from '../../test-support/scan-harness.ts';

const harness = scanHarness();
const { gateway } = harness;

const MIDNIGHT = Date.UTC(2027, 0, 1);
const total = (values: readonly number[]): number => values.reduce((sum, each) => sum + each, 0);
const AGGREGATES = {
  avg: (values: readonly number[]) => total(values) / values.length,
  min: (values: readonly number[]) => Math.min(...values),
  max: (values: readonly number[]) => Math.max(...values),
  sum: total,
  count: (values: readonly number[]) => values.length,
  first: (values: readonly number[]) => values[0]!,
  last: (values: readonly number[]) => values.at(-1)!,
};

interface Append {
  samples: readonly Sample[];
  readonly keepsOthers?: boolean;
  readonly retention: number;
  readonly idempotencyKey: string;
  readonly endMs: number;
}

/** A random time near the boundary of a second, minute, hour or year, so that times repeat. */
function timeOf(dice: Dice): number {
  const near = (ms: number): number => (dice.below(4) - 2) * ms;
  return MIDNIGHT + near(3_600_000) + near(60_000) + near(1_000) + near(1);
}

function appendOf(dice: Dice, n: number): Append {
  const [start, spread] = [timeOf(dice), dice.pick([1, 1_000, 60_000, 0])];
  const sample = (): Sample => ({
    time: spread === 0 ? timeOf(dice) : start + dice.below(3) * spread,
    value: dice.below(40) / dice.pick([1, 4, 2 ** 20]) - 3,
  });
  const retention = dice.pick([0, 0, 20, 300]);
  const endMs = retention === 0 ? Infinity : gateway.client.nowMs + 1_000 * retention;
  const samples = [sample(), ...dice.list(4, sample)];
  const keepsOthers = dice.oneIn(3);
  return {
    samples: keepsOthers ? [...new Map(samples.map((it) => [it.time, it])).values()] : samples,
    keepsOthers,
    retention,
    idempotencyKey: `k${n}`,
    endMs,
  };
}

function expectedOf(appends: readonly Append[], options: SeriesReadOptions): readonly Sample[] {
  if (options.reverse) return expectedOf(appends, { ...options, reverse: false }).toReversed();
  const { from = 0, to = Infinity, step, aggregate = 'avg' } = options;
  const live = appends.filter(({ endMs }) => endMs > gateway.client.nowMs);
  const byTime = new Map<number, readonly Sample[]>();
  for (const { samples, keepsOthers } of live) {
    for (const it of samples)
      byTime.set(it.time, keepsOthers ? [...(byTime.get(it.time) ?? []), it] : [it]);
  }
  const samples = [...byTime.values()]
    .flat()
    .filter(({ time }) => time >= Number(from) && time < Number(to))
    .sort((a, b) => a.time - b.time);
  if (step === undefined) return samples;
  const stepMs = parseInt(String(step));
  return [...Map.groupBy(samples, ({ time }) => time - (time % stepMs))].map(([time, bucket]) => ({
    time,
    value: AGGREGATES[aggregate](bucket.map(({ value }) => value)),
  }));
}

/** Reads page by page, and runs `between` after each page. */
async function readPages(
  options: SeriesReadOptions,
  limit: number,
  between: () => Promise<unknown>,
) {
  const texts = Object.fromEntries(Object.entries(options).map(([name, it]) => [name, String(it)]));
  const all: Sample[] = [];
  for (let cursor: string | undefined = ''; cursor !== undefined; await between()) {
    const page: ReplyOf<'SeriesGet'> = await harness.kv.call('SeriesGet', {
      ...texts,
      name: 's',
      limit,
      cursor,
    });
    const { samples = [] } = page;
    expect(samples.length).toBeLessThanOrEqual(limit);
    all.push(...samples.map(({ time_ms: time = 0, value = 0 }) => ({ time, value })));
    cursor = page.next_cursor;
  }
  return all;
}

test('reads equal the appends that are live, with late samples, equal times, retries and deletions', () =>
  forSeeds(amount(2, 60, 20), async (dice) => {
    gateway.client.clear();
    const series = harness.kv.series('s');
    const appends: Append[] = [];
    const sent: Append[] = [];
    const send = ({ samples, retention, idempotencyKey, keepsOthers = false }: Append) =>
      harness.kv.call('SeriesAppend', {
        name: 's',
        samples: samples.map(({ time, value }) => ({
          time_ms: time,
          value,
          keep_others: keepsOthers,
        })),
        retention_seconds: retention,
        idempotency_key: idempotencyKey,
      });
    const append = (): Promise<unknown> => {
      const next = appendOf(dice, appends.length);
      sent.push(next);
      appends.push({ ...next });
      return send(next);
    };
    const deleteSome = (): Promise<unknown> => {
      const from = dice.pick(sent).samples[0]!.time;
      const to = from + dice.pick([1, 1_000, 60_001, 1_800_000]);
      for (const each of appends)
        each.samples = each.samples.filter(({ time }) => time < from || time >= to);
      return series.deleteRange({ from, to });
    };
    for (const other of ['s/', 's/@sample', 's0'])
      await harness.kv.series(other).append([{ value: 9 }]);
    for (let round = 0; round < 12; round++) {
      for (let n = 0; n < 8; n++) await append();
      // A retry neither wins over later appends, nor extends the retention.
      await send(dice.pick(sent));
      gateway.client.nowMs += dice.pick([0, 7_000, 20_000]);
      if (dice.oneIn(2)) await Promise.all([deleteSome(), deleteSome()]);
      const [from = 0, to = 0] = [timeOf(dice), timeOf(dice)].sort();
      const options: SeriesReadOptions = {
        reverse: dice.oneIn(2),
        ...(dice.oneIn(4) ? {} : { from }),
        ...(dice.oneIn(3) ? {} : { to: to + 1 }),
        ...(!dice.oneIn(3) && {
          step: `${dice.pick([2, 1_000, 7_000, 60_000, 3_600_000])}ms`,
          aggregate: dice.pick(Object.keys(AGGREGATES) as (keyof typeof AGGREGATES)[]),
        }),
      };
      const expected = expectedOf(appends, options);
      expect(await readPages(options, dice.pick([3, 20, 1_000]), append)).toEqual(expected);
    }
    expect(await Array.fromAsync(series.read())).toEqual(expectedOf(appends, {}));
    expect([await series.delete(), await series.delete()]).toEqual([true, false]);
    expect(await Array.fromAsync(harness.kv.seriesNames())).toEqual(
      ['s/@sample', 's/', 's0'].sort(),
    );
  }));

describe('with a key for each of many samples', () => {
  const COUNT = 1_200;
  const samples = Array.from({ length: COUNT }, (_, i) => ({ time: MIDNIGHT + 100 * i, value: i }));
  beforeEach(async () => {
    const series = harness.kv.series('s');
    for (let at = 0; at < COUNT; at += 50) {
      await Promise.all(samples.slice(at, at + 50).map((each) => series.append([each])));
    }
    harness.queries = 0;
  }, 120_000);

  test('a short read visits only its own blocks, and a long one ends pages between buckets, in either order', async () => {
    const series = harness.kv.series('s');
    const middle = samples.slice(1_003, 1_008);
    const range = { from: middle[0]!.time, to: middle[4]!.time + 1 };
    expect(await Array.fromAsync(series.read(range))).toEqual(middle);
    expect(harness.queries).toBe(3);
    harness.queries = 0;
    await harness.kv.call('SeriesGet', { name: 's', limit: 5 });
    expect(harness.queries).toBe(1);

    harness.onQuery = () => 4_000;
    const first = await harness.kv.call('SeriesGet', { name: 's', step: '7s' });
    expect(first.next_cursor).toBeDefined();
    const options = { step: '7000ms', aggregate: 'sum' } as const;
    const all = { samples, retention: 0, idempotencyKey: '', endMs: Infinity };
    expect(await Array.fromAsync(series.read(options))).toEqual(expectedOf([all], options));
    await expect(Array.fromAsync(series.read({ step: '1h' }))).rejects.toThrow('shorter step');

    harness.queries = 0;
    expect(await series.latest()).toEqual(samples.at(-1));
    expect(harness.queries).toBe(4);
    harness.onQuery = () => 2_000;
    expect(await Array.fromAsync(series.read({ reverse: true }))).toEqual(samples.toReversed());
  });

  test('no revision of a long deletion shows a sample that was replaced', async () => {
    const series = harness.kv.series('s');
    const corrected = samples.map(({ time }) => ({ time, value: -1 }));
    const before = await series.append(corrected);
    const after = await series.deleteRange({ from: MIDNIGHT + 1 });
    expect(after).toEqual({ deleted: 2 * (COUNT - 1), revision: before.revision + 5 });
    for (let { revision } = before; revision < after.revision; revision++) {
      expect(await Array.fromAsync(series.read({ revision }))).toEqual(corrected);
    }
    expect(await Array.fromAsync(series.read())).toEqual(corrected.slice(0, 1));
  });
});

test('an append under a schema or an index is refused in terms of the series', async () => {
  const { kv } = harness;
  await kv.call('SchemaSet', { prefix: 'a', schema: '{}' }, { timeout: '60s' });
  await kv.call('IndexAdd', { name: 'i', prefix: 'b', fields: ['/f'] });
  const append = (name: string) => kv.series(name).append([{ time: 1, value: 1 }]);
  await expect(append('a1')).rejects.toThrow('the schema of "a" covers the series "a1"');
  await expect(append('b1')).rejects.toThrow('an index of JSON fields covers the series "b1"');
  await kv.call('SchemaDelete', { prefix: 'a' });
  await kv.call('IndexRemove', { name: 'i' });
  await append('a1');
  await append('b1');
});

test('a block that was changed or moved is named, and other times stay readable', () =>
  forSeeds(amount(10, 500, 150), async (dice) => {
    gateway.client.clear();
    const { kv } = harness;
    const series = kv.series('s');
    const later = { time: MIDNIGHT + 7_200_000, value: 1 };
    await series.append([
      { time: MIDNIGHT, value: 0.1 },
      { time: MIDNIGHT + 5, value: dice.pick([2, Math.PI]) },
      later,
    ]);
    const [entry] = await Array.fromAsync(kv.list('s/'));
    const isMoved = dice.oneIn(5);
    const key = isMoved ? entry!.key.replace('T00', 'T01') : entry!.key;
    const value = isMoved ? entry!.bytes() : dice.mutated(entry!.bytes());
    if (!isMoved && Buffer.compare(value, entry!.bytes()) === 0) return;
    await kv.put(key, value);
    await expect(Array.fromAsync(series.read())).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
      message: expect.stringContaining(key),
    });
    expect(await Array.fromAsync(series.read({ from: later.time }))).toEqual([later]);
  }));

test('the largest append is accepted, and read in one piece', async () => {
  const series = harness.kv.series('n'.repeat(256));
  const samples = Array.from({ length: 10_000 }, (_, i) => ({
    time: MIDNIGHT + Math.floor(i / 20) * 3_600_000 + (i % 20) ** 5,
    value: -Math.PI * 1e-100 * (i + 1),
  }));
  await series.append(samples, { retention: '36500d' });
  expect(await Array.fromAsync(series.read())).toEqual(samples);
});

const valuesOf = async (options?: SeriesReadOptions) =>
  Array.fromAsync(harness.kv.series('s').read(options), ({ value }) => value);

test('no sample without a time replaces another, in one call or from many clients', async () => {
  const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now());
  try {
    await harness.kv.series('s').append([{ value: 1 }, { value: 2 }, { value: 3 }]);
    await harness.kv.series('s').append([{ value: 4 }]);
    expect(await valuesOf()).toEqual([1, 2, 3, 4]);
    const { address } = gateway;
    const clients = Array.from({ length: 10 }, () => new KvClient(address, { timeout: '60s' }));
    await Promise.all(
      Array.from({ length: 100 }, (_, i) => clients[i % 10]!.series('s').append([{ value: 1 }])),
    );
  } finally {
    clock.mockRestore();
  }
  expect(total(await valuesOf({ step: '1d', aggregate: 'sum' }))).toBe(110);
  const all = await Array.fromAsync(harness.kv.series('s').read());
  expect(await readPages({}, 4, async () => undefined)).toEqual(all);
  expect(await readPages({ reverse: true }, 4, async () => undefined)).toEqual(all.toReversed());
  expect(await valuesOf({ limit: 2 })).toEqual([1, 1]);
});

test('a deletion does not bring back what another deletion has deleted from the same block', async () => {
  const series = harness.kv.series('s');
  await series.append([1, 2, 3].map((value) => ({ time: MIDNIGHT + value, value })));
  harness.onQuery = async () => {
    if (harness.queries === 2) await series.deleteRange({ to: MIDNIGHT + 2 });
    return 0;
  };
  expect(await series.deleteRange({ from: MIDNIGHT + 3 })).toMatchObject({ deleted: 1 });
  expect(await valuesOf()).toEqual([2]);
});

test('an empty bound is not treated as an open range', async () => {
  await expect(harness.kv.call('SeriesDelete', { name: 's', from: '0', to: '' })).rejects.toThrow(
    'is empty',
  );
});

test.each([
  ['quota', () => harness.kv.call('QuotaSet', { namespace: 'default', bytes: 1 })],
  ['schema', () => harness.kv.call('SchemaSet', { prefix: 's', schema: '{}' })],
])('if a %s refuses the rest of a block, its whole hour can be deleted', async (rule, setRule) => {
  const series = harness.kv.series('s');
  await series.append([1, 2, 3].map((value) => ({ time: MIDNIGHT + value, value })));
  await setRule();
  await expect(series.deleteRange({ to: MIDNIGHT + 2 })).rejects.toThrow(
    new RegExp(`the ${rule} of .*Delete whole UTC hours`),
  );
  expect(await series.deleteRange({ to: MIDNIGHT + 3_600_000 })).toMatchObject({ deleted: 3 });
});
