/** Time series against a list of all appends. */
import 'reflect-metadata';
import type { ReplyOf, Sample, SeriesReadOptions } from '@kvstore/client';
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
  readonly samples: readonly Sample[];
  readonly retention: number;
  readonly idempotencyKey: string;
  readonly endMs: number;
}

/** Close to the ends of seconds, minutes, hours and a year, so that times repeat. */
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
  return {
    samples: [sample(), ...dice.list(4, sample)],
    retention,
    idempotencyKey: `k${n}`,
    endMs,
  };
}

function expectedOf(appends: readonly Append[], options: SeriesReadOptions): readonly Sample[] {
  const { from = 0, to = Infinity, step, aggregate = 'avg' } = options;
  const live = appends.filter(({ endMs }) => endMs > gateway.client.nowMs);
  const latest = new Map(live.flatMap(({ samples }) => samples).map((it) => [it.time, it]));
  const samples = [...latest.values()]
    .filter(({ time }) => time >= Number(from) && time < Number(to))
    .sort((a, b) => a.time - b.time);
  const stepMs = step === undefined ? 1 : parseInt(String(step));
  return [...Map.groupBy(samples, ({ time }) => time - (time % stepMs))].map(([time, bucket]) => ({
    time,
    value: AGGREGATES[aggregate](bucket.map(({ value }) => value)),
  }));
}

/** Page by page. `between` runs after each. */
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

test('reads equal the appends that are live, with late samples, equal times and retries', () =>
  forSeeds(amount(2, 60), async (dice) => {
    gateway.client.clear();
    const series = harness.kv.series('s');
    const appends: Append[] = [];
    const send = ({ samples, retention, idempotencyKey }: Append) =>
      series.append(samples, { retention, idempotencyKey });
    const append = (): Promise<unknown> => {
      appends.push(appendOf(dice, appends.length));
      return send(appends.at(-1)!);
    };
    for (const other of ['s/', 's/@sample', 's0'])
      await harness.kv.series(other).append([{ value: 9 }]);
    for (let round = 0; round < 12; round++) {
      for (let n = 0; n < 8; n++) await append();
      // A retry neither wins over later appends, nor extends the retention.
      await send(dice.pick(appends));
      gateway.client.nowMs += dice.pick([0, 7_000, 20_000]);
      const [from = 0, to = 0] = [timeOf(dice), timeOf(dice)].sort();
      const options: SeriesReadOptions = {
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

  test('a short read visits only its own blocks, and a long one ends pages between buckets', async () => {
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
  forSeeds(amount(10, 500), async (dice) => {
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
