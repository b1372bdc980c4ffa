/**
 * The life of a time series. Its keys have a binary format, so it lives in another namespace, which the change log does
 * not cover. It has one writer, who therefore knows what a read must return.
 */
import type { RequestOf, Sample } from '@kvstore/client';
import type { Caller } from '../callers/caller.ts';
import { writes } from '../people.ts';
import { difference } from '../rules/difference.ts';
import { isUnknown } from '../wires/wire.ts';

export const SERIES_NAMESPACE = 'series';

const HALF_HOUR_MS = 1_800_000;
const HOUR_MS = 2 * HALF_HOUR_MS;
const FIRST_SAMPLE_MS = Date.UTC(2026, 0, 1);
const SAMPLE_STEP_MS = HOUR_MS / 3;
const SAMPLES = 8;

const sumOf = (values: readonly number[]) => values.reduce((sum, each) => sum + each, 0);
const AGGREGATES = {
  avg: (values) => sumOf(values) / values.length,
  min: (values) => Math.min(...values),
  max: (values) => Math.max(...values),
  sum: sumOf,
  count: (values) => values.length,
  first: (values) => values[0]!,
  last: (values) => values.at(-1)!,
} satisfies Record<Aggregate, (values: readonly number[]) => number>;

type Aggregate = Required<RequestOf<'SeriesGet'>>['aggregate'];

export async function series(caller: Caller): Promise<void> {
  const target = { namespace: SERIES_NAMESPACE, name: caller.home + caller.nextId() };
  const needs = [writes(target.name)];
  const expectOneOf = async (...allowed: readonly (readonly number[])[]) => {
    const { reply } = await caller.send('SeriesGet', target, needs);
    const told = (reply?.samples ?? []).map(({ value }) => value).join();
    if (reply === undefined || allowed.some((values) => values.join() === told)) return;
    caller.report('once', `a series has wrong samples: [${told}]`);
  };
  const values = Array.from({ length: 1 + caller.dice.below(5) }, (_, i) => i + 1);
  const samples = values.map((value) => ({ time_ms: Date.now() + value * HALF_HOUR_MS, value }));
  const { call: append } = await caller.send('SeriesAppend', { ...target, samples }, needs);
  if (isUnknown(append.code)) return expectOneOf(values, []);
  if (append.code !== 'OK') return expectOneOf([]);
  await expectOneOf(values);
  const { call: removal } = await caller.send('SeriesDelete', { ...target, from: '0' }, needs);
  if (!isUnknown(removal.code)) await expectOneOf(removal.code === 'OK' ? [] : values);
}

/** Deletes a part of a series, and reads the rest or the state before, in pages. It ends at its first failed call. */
export async function seriesQuery(caller: Caller): Promise<void> {
  const { dice } = caller;
  const target = { namespace: SERIES_NAMESPACE, name: caller.home + caller.nextId() };
  const needs = [writes(target.name)];
  const timeOf = (i: number) => FIRST_SAMPLE_MS + i * SAMPLE_STEP_MS;
  const drawn = Array.from({ length: SAMPLES }, (_, i) => ({
    time: timeOf(i),
    value: 1 + dice.below(100),
  }));
  const samples = drawn.map(({ time, value }) => ({ time_ms: time, value }));
  const first = { ...target, samples: dice.shuffled(samples), retention_seconds: 86_400 };
  if ((await caller.send('SeriesAppend', first, needs)).reply === undefined) return;
  const twin = { ...target, samples: [{ ...samples[1]!, keep_others: true }] };
  const { revision } = (await caller.send('SeriesAppend', twin, needs)).reply ?? {};
  if (revision === undefined) return;
  const gap = { from: timeOf(4), to: timeOf(5 + dice.below(2)) };
  const removal = { ...target, from: String(gap.from), to: String(gap.to) };
  if ((await caller.send('SeriesDelete', removal, needs)).reply === undefined) return;

  const [isPast, reverse] = [dice.oneIn(2), dice.oneIn(2)];
  const range = { from: timeOf(3 * dice.below(2)), to: timeOf(6 + 3 * dice.below(2)) };
  const aggregate = dice.oneIn(3) ? undefined : dice.pick(Object.keys(AGGREGATES) as Aggregate[]);
  const request = {
    ...target,
    from: String(range.from),
    to: String(range.to),
    reverse,
    limit: dice.pick([2, 5]),
    ...(aggregate && { step: '1h', aggregate }),
    ...(isPast ? { revision } : ({ consistency: 'lease', min_revision: revision } as const)),
  };
  const told: Sample[] = [];
  let cursor: string | undefined;
  do {
    const { reply } = await caller.send(
      'SeriesGet',
      { ...request, ...(cursor && { cursor }) },
      needs,
    );
    if (reply === undefined) return;
    for (const { time_ms: time = 0, value = 0 } of reply.samples ?? []) told.push({ time, value });
    cursor = reply.next_cursor;
  } while (cursor && told.length <= SAMPLES + 1);
  const isIn = ({ time }: Sample, { from, to }: typeof range) => from <= time && time < to;
  const stored = drawn
    .toSpliced(1, 0, drawn[1]!)
    .filter((sample) => isIn(sample, range) && (isPast || !isIn(sample, gap)));
  const expected = aggregate ? bucketsOf(stored, aggregate) : stored;
  const flaw = difference(told, reverse ? expected.toReversed() : expected);
  if (flaw !== undefined) caller.report('once', `a series has wrong samples: ${flaw}`);
}

function bucketsOf(samples: readonly Sample[], aggregate: Aggregate): Sample[] {
  const byHour = Map.groupBy(samples, ({ time }) => time - (time % HOUR_MS));
  return Array.from(byHour, ([time, bucket]) => ({
    time,
    value: AGGREGATES[aggregate](bucket.map(({ value }) => value)),
  }));
}
