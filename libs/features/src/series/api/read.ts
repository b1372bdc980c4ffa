/**
 * `SeriesGet`: returns a page of a time series, as samples or as buckets. A bucket aggregates the
 * samples in one time interval of length `step`, and is returned in the form of one sample.
 *
 * Invariants
 *   1. All pages of a read use the same revision.
 *   2. A bucket is computed whole, in one page.
 */
import type { SeriesGetRequest } from '@kvstore/api';
import {
  CURSOR_POINT,
  decodeCursor,
  encodeCursor,
  entriesQuery,
  type Handler,
  limitOf,
  refuseField,
  Scan,
} from '@kvstore/service';
import type { ReadPoint } from '@kvstore/state-machine';
import { ByteReader, ByteWriter, DecodeError, parseDuration } from '@kvstore/std';
import { seriesKeyPrefix, TIME_END_MS } from './block-key.ts';
import { BlockScan } from './block-scan.ts';
import type { Sample } from './block.ts';
import type { Bucketing } from './buckets.ts';
import { ascendingPage, descendingPage } from './pages.ts';
import { checkForSeconds } from './seconds.ts';
import { rangeOf, type TimeRange } from './time-range.ts';

const POINTS_DEFAULT = 1_000;
const POINTS_MAX = 10_000;

/** Where a page begins. */
interface Position {
  /** The revision and log time at which all pages read the store. */
  readonly readPoint: ReadPoint;
  readonly time: number;
  /**
   * The number of samples at `time` that earlier pages have returned. Several samples can have the
   * same time, and a page may end among them.
   *
   * The number fits in a u16: samples with the same time come from different stored blocks, and a
   * read merges fewer than 2^16 blocks at once.
   */
  readonly skip: number;
}

export const read: Handler<'SeriesGet'> = async (request, context) => {
  const { name, step, aggregate, revision, cursor, reverse } = request;
  const prefix = seriesKeyPrefix(name);
  const query = entriesQuery({ ...request, prefix });
  const range = rangeOf(request);
  const warning = checkForSeconds([request.from, request.to].map(Number));
  const limit = limitOf(request.limit, POINTS_DEFAULT, POINTS_MAX);
  const bucketing = bucketingOf(request);
  const kind = reverse ? 'series-reverse' : 'series';
  // A cursor is valid only for a request with these same parameters.
  const cursorScope = [
    kind,
    query.namespace,
    name,
    range.from,
    range.to,
    step,
    aggregate,
    revision,
  ];
  const position =
    cursor === ''
      ? undefined
      : decodeCursor(cursor, cursorScope, (bytes) => decodePosition(bytes, range, reverse));
  const { readPoint = query.at, skip = 0 } = position ?? {};
  const remainingRange =
    position === undefined ? range : remainingRangeOf(range, position.time, reverse);

  // The last argument is advice for the error message if the scan exceeds the request's timeout.
  const scan = new Scan(request, context, 'raise it, or ask for a shorter step');
  const blocks = new BlockScan(scan, prefix, { ...query, at: readPoint });
  const readPage = reverse ? descendingPage : ascendingPage;
  // The first `skip` samples are read again, and left out of the answer. `next` is the time at
  // which the next page begins.
  const { samples, next } = await readPage(blocks, remainingRange, bucketing, skip + limit);
  // Report to the memory accounting that no blocks are held any more.
  scan.setHeldBytes(0);
  const { readPoint: blocksReadAt } = blocks;
  return {
    samples: samples.slice(skip),
    revision: blocksReadAt.revision,
    next_cursor:
      next === undefined
        ? undefined
        : encodeCursor(cursorScope, encodePosition(blocksReadAt, next, samples)),
    reversed: reverse || undefined,
    warning,
  };
};

/** Returns the part of the range that is left to read, including `time` itself. `to` is exclusive. */
function remainingRangeOf({ from, to }: TimeRange, time: number, reverse: boolean): TimeRange {
  return reverse ? { from, to: Math.min(time + 1, to) } : { from: Math.max(time, from), to };
}

/**
 * A request without a step gets `stepMs: 0`, which makes each sample a bucket of its own. `LAST`
 * then returns the sample's value unchanged.
 */
function bucketingOf({ step, aggregate }: SeriesGetRequest): Bucketing {
  const given = aggregate === 'SERIES_AGGREGATE_UNSPECIFIED' ? undefined : aggregate;
  if (step === '') {
    return given === undefined
      ? { stepMs: 0, aggregate: 'LAST' }
      : refuseField('aggregate', 'needs a step');
  }
  const stepMs =
    parseDuration(step) ||
    refuseField('step', 'must be a duration from 1ms to 2^53 ms, such as 5m or 1h30m');
  return { stepMs, aggregate: given ?? 'AVG' };
}

/**
 * Encodes the position of the next page, which begins at `time`. `page` still includes the samples
 * that this page has skipped, so the new `skip` counts those too.
 *
 * Layout: read point · u64 time · u16 skip (omitted if 0)
 */
function encodePosition(at: ReadPoint, time: number, page: readonly Sample[]): Uint8Array {
  const writer = CURSOR_POINT.write(new ByteWriter(), at).u64(time);
  const skip = page.filter((sample) => sample.time_ms === time).length;
  return (skip === 0 ? writer : writer.u16(skip)).finish();
}

function decodePosition(bytes: Uint8Array, range: TimeRange, reverse: boolean): Position {
  const reader = new ByteReader(bytes);
  const [at, time] = [CURSOR_POINT.read(reader), reader.u64()];
  const skip = reader.remaining > 0 ? reader.u16() : 0;
  reader.end();
  if (time >= TIME_END_MS) throw new DecodeError('a time beyond all samples');
  if (reverse && time < range.from) throw new DecodeError('a time before the range');
  return { readPoint: at, time, skip };
}
