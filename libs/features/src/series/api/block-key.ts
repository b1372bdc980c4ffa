/**
 * The keys of a time series: `NAME/@samples/PERIOD.DIGEST`. Each key holds one block of samples,
 * all from the same hour.
 *
 * PERIOD is the shortest period (a second, a minute or an hour) that holds all samples of the
 * block. For example, `2026-12-27T12:34` is a minute. A dot sorts before a colon, so `…T12.`
 * precedes `…T12:00.`, and keys sort by the start of their period.
 *
 * A read from 12:34:56 on needs only the blocks named `…T12.`, the blocks named `…T12:34.`, and all
 * keys from `…T12:34:56.` on. Every other block ends before that time. So the cost of a read does
 * not depend on how many small appends came earlier.
 *
 * DIGEST is a hash of the block, so different blocks get different keys. An append therefore need
 * not look for an unused key, and a retried append writes the same key and value again. The hash
 * also lets a read detect a value that was changed.
 */
import { hash } from 'node:crypto';
import { isoTime } from '@kvstore/api';
import { Limits, SAMPLES_SEPARATOR } from '@kvstore/contract';
import { refuseField } from '@kvstore/service';
import type { Sample } from './block.ts';

export const HOUR_MS = 3_600_000;
export const TIME_END_MS = Limits.seriesTimeEndMs;

const NAME_BYTES_MAX = 256;
const DIGEST_LENGTH = 16;
/** `length` is the number of characters of an ISO 8601 time that identify the period. */
const [SECOND, MINUTE, HOUR] = [
  { ms: 1_000, length: 19 },
  { ms: 60_000, length: 16 },
  { ms: HOUR_MS, length: 13 },
] as const;

type Period = typeof SECOND | typeof MINUTE | typeof HOUR;

interface Span {
  readonly first: number;
  readonly last: number;
}

/** Returns the common prefix of the keys of a series. Throws `FailureException`. */
export function seriesKeyPrefix(name: string): string {
  const bytes = Buffer.byteLength(name);
  if (bytes === 0 || bytes > NAME_BYTES_MAX) {
    refuseField('name', `has ${bytes} bytes: a series name must have 1 to ${NAME_BYTES_MAX}`);
  }
  if (`${name}/`.includes(SAMPLES_SEPARATOR))
    refuseField('name', `has ${SAMPLES_SEPARATOR.slice(0, -1)}, which is reserved`);
  return name + SAMPLES_SEPARATOR;
}

export function blockKey(prefix: string, span: Span, block: Uint8Array): string {
  const digest = hash('sha256', block, 'base64url').slice(0, DIGEST_LENGTH);
  return `${prefix}${textOf(span.first, periodOf(span))}.${digest}`;
}

export function spanOf(samples: readonly Sample[]): Span {
  return { first: samples[0]?.time_ms ?? 0, last: samples.at(-1)?.time_ms ?? 0 };
}

/** The start of a block's period. No block with a later key has a sample before this time. */
export function periodStart(span: Span): number {
  return span.first - (span.first % periodOf(span).ms);
}

/**
 * The ranges of keys, in order, whose blocks may have samples in [`from`, `to`). An empty bound
 * means unbounded.
 */
export function keyRanges(
  prefix: string,
  from: number,
  to: number,
): readonly (readonly [string, string])[] {
  const lowerBound = (time: number, period: Period): string => `${prefix}${textOf(time, period)}.`;
  // A slash is the character after the dot, so this bound follows all keys of the period.
  const upperBound = (time: number, period: Period): string => `${prefix}${textOf(time, period)}/`;
  const last = to === TIME_END_MS ? '' : upperBound(to - 1, SECOND);
  if (from === 0) return [['', last]];
  return [
    [lowerBound(from, HOUR), upperBound(from, HOUR)],
    [lowerBound(from, MINUTE), upperBound(from, MINUTE)],
    [lowerBound(from, SECOND), last],
  ];
}

function periodOf({ first, last }: Span): Period {
  const holds = ({ ms }: Period): boolean => Math.floor(first / ms) === Math.floor(last / ms);
  return [SECOND, MINUTE].find(holds) ?? HOUR;
}

function textOf(time: number, { length }: Period): string {
  return isoTime(time).slice(0, length);
}
