/**
 * `SeriesGet`: a page of samples or buckets. Blocks arrive by the start of their period, so all
 * samples before that time are final and leave the merge. Memory holds only blocks that overlap.
 *
 * Invariants
 *   1. All pages of a read show one revision.
 *   2. A bucket is computed whole, in one page. A cursor is the start of the next one.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { SeriesGetRequest } from '@kvstore/api';
import { parseDuration } from '@kvstore/config';
import {
  RangeItems,
  type RangeQuery,
  type RangeResult,
  type ReadPoint,
  stampOf,
} from '@kvstore/state-machine';
import { ByteReader, ByteWriter, DecodeError } from '@kvstore/std';
import { decodeCursor, encodeCursor } from '../operations/cursor.ts';
import { textOf } from '../operations/entry.ts';
import { bytesOf, refuseField } from '../operations/fields.ts';
import type { Handler } from '../operations/operation.ts';
import { entriesQuery, limitOf, readPoint, Scan, writePoint } from '../operations/scan.ts';
import { timeOf } from '../operations/time-field.ts';
import { blockKey, HOUR_MS, keyRanges, periodStart, prefixOf, TIME_END_MS } from './block-key.ts';
import { BlockReader } from './block.ts';
import { Buckets } from './buckets.ts';
import { type Block, foreignKey, Merge } from './merge.ts';

const POINTS_DEFAULT = 1_000;
const POINTS_MAX = 10_000;
/** Samples that are decoded before other requests run. */
const WORK_PER_TURN = 20_000;

export const read: Handler<'SeriesGet'> = async (request, context) => {
  const { name, step, aggregate, revision, cursor } = request;
  const prefix = prefixOf(name);
  const query = entriesQuery({ ...request, prefix });
  const range = rangeOf(request);
  const buckets = bucketsOf(request);
  const listing = [
    'series',
    query.namespace,
    name,
    range.from,
    range.to,
    step,
    aggregate,
    revision,
  ];
  const { at, from } =
    cursor === '' ? { ...range, at: query.at } : decodeCursor(cursor, listing, readPosition);
  const scan = new Scan(request, context, 'raise it, or ask for a shorter step');
  const page = new Page(scan, prefix, { ...range, from: Math.max(from, range.from) }, buckets);
  const { point, isLast } = await page.read({ ...query, at });
  const position = isLast ? undefined : writePoint(new ByteWriter(), point).u64(buckets.openAt);
  return {
    samples: buckets.closed,
    revision: point.revision,
    next_cursor: position && encodeCursor(listing, position.finish()),
  };
};

/** `to` is excluded. */
interface TimeRange {
  readonly from: number;
  readonly to: number;
}

class Page {
  readonly #scan: Scan;
  readonly #prefix: string;
  readonly #range: TimeRange;
  readonly #buckets: Buckets;
  readonly #merge = new Merge();

  constructor(scan: Scan, prefix: string, range: TimeRange, buckets: Buckets) {
    this.#scan = scan;
    this.#prefix = prefix;
    this.#range = range;
    this.#buckets = buckets;
  }

  async read(query: RangeQuery): Promise<{ readonly point: ReadPoint; readonly isLast: boolean }> {
    const { from, to } = this.#range;
    const buckets = this.#buckets;
    let { at } = query;
    for (const [start, end] of keyRanges(this.#prefix, from, to)) {
      const bounds = { from: bytesOf(start), to: end === '' ? undefined : bytesOf(end) };
      let resumeAt: Uint8Array | undefined;
      do {
        const slice: RangeResult = await this.#scan.ask({ ...query, ...bounds, at, resumeAt });
        ({ at, resumeAt } = slice);
        await this.#take(slice);
        const isLate = resumeAt !== undefined && this.#scan.isLate && buckets.closed.length > 0;
        if (buckets.isFull || isLate) return { point: at, isLast: false };
      } while (resumeAt !== undefined);
    }
    while (!this.#drain(to)) await nextTurn();
    const isLast = !buckets.isFull;
    if (isLast) buckets.close();
    return { point: at as ReadPoint, isLast };
  }

  async #take(slice: RangeResult): Promise<void> {
    const { from, to } = this.#range;
    for (const items = new RangeItems(slice.items); items.nextEntry();) {
      const block = blockOf(this.#prefix, items);
      while (!this.#drain(periodStart(block.samples))) await nextTurn();
      if (this.#buckets.isFull) break;
      if (block.samples.last >= from && block.samples.first < to) this.#merge.add(block, from);
    }
    slice.release();
  }

  /** Moves the samples before `end` into buckets. False: it must be called again, in the next turn. */
  #drain(end: number): boolean {
    const [merge, buckets] = [this.#merge, this.#buckets];
    while (merge.work < WORK_PER_TURN) {
      if (buckets.isFull || !merge.next(end)) return true;
      buckets.add(merge.time, merge.value);
    }
    merge.work = 0;
    return false;
  }
}

/** Throws `FailureException` unless key and value belong together. */
function blockOf(prefix: string, item: RangeItems): Block {
  const key = textOf(item.key);
  const record = item.record as NonNullable<RangeItems['record']>;
  // Why a copy: a view would keep the whole slice in memory.
  const value = new Uint8Array(record.value);
  try {
    const samples = new BlockReader(value);
    const isOfOneHour = Math.floor(samples.first / HOUR_MS) === Math.floor(samples.last / HOUR_MS);
    if (isOfOneHour && samples.last < TIME_END_MS && blockKey(prefix, samples, value) === key) {
      return { key, stamp: stampOf(record), bytes: value.length, samples };
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  throw foreignKey(key);
}

function rangeOf(request: SeriesGetRequest): TimeRange {
  const [from, to] = [boundOf(request, 'from') ?? 0, boundOf(request, 'to') ?? TIME_END_MS];
  return from < to ? { from, to } : refuseField('from must be before to');
}

function boundOf(request: SeriesGetRequest, field: 'from' | 'to'): number | undefined {
  const text = request[field];
  if (text === '') return undefined;
  const time = /^\d+$/.test(text) ? Number(text) : timeOf(text, field);
  if (time >= 0 && time < TIME_END_MS) return time;
  return refuseField(`${field} is not between the years 1970 and 9999; a number is milliseconds`);
}

function bucketsOf({ step, aggregate, limit }: SeriesGetRequest): Buckets {
  const points = limitOf(limit, POINTS_DEFAULT, POINTS_MAX);
  const given = aggregate === 'SERIES_AGGREGATE_UNSPECIFIED' ? undefined : aggregate;
  if (step === '') {
    return given === undefined
      ? new Buckets(1, 'LAST', points)
      : refuseField('aggregate needs a step');
  }
  const stepMs =
    parseDuration(step) ||
    refuseField('step is a duration from 1ms to 2^53 ms, in ms, s, m, h or d, such as 5m');
  return new Buckets(stepMs, given ?? 'AVG', points);
}

/** point · u64 time from which to read */
function readPosition(bytes: Uint8Array) {
  const reader = new ByteReader(bytes);
  const position = { at: readPoint(reader), from: reader.u64() };
  reader.end();
  if (position.from >= TIME_END_MS) throw new DecodeError('a time beyond all samples');
  return position;
}
