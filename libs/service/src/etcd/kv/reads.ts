/**
 * The reads of one request, with the permissions of its caller and within its time limit. Failures are
 * thrown as `FailureException`.
 *
 * Invariant: all requests together hold at most `ANSWERS_BYTES_MAX` of what they have read.
 */
import { followUp, type KvEntry, type QueryOptions } from '@kvstore/cluster-client';
import { failure } from '@kvstore/contract';
import {
  RangeItems,
  type RangeQuery,
  type RangeResult,
  type ReadPoint,
  type Span,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { OperationContext } from '../../operations/operation.ts';
import { TimeLeft } from '../../operations/time-left.ts';
import { sizeOf } from '../../values/value-parts.ts';
import { EtcdErrors, orRaise, raise } from '../errors.ts';
import type { KeyValue } from '../messages.ts';
import { keyValueOf, wholeValue } from './key-value.ts';
import { NO_BYTES } from './span.ts';

const ANSWERS_BYTES_MAX = 256 * 1024 * 1024;
/** What a key takes in memory besides its bytes. */
const ROW_BYTES = 256;
const U32_MAX = 2 ** 32 - 1;
const TOO_LARGE = failure(
  'VALUE_TOO_LARGE',
  'The request reads more than 256 MiB, which is the limit. Read the range in pages, in the order of its keys.',
);
const TOO_LATE = failure('DEADLINE_EXCEEDED', 'There was no time to read all of it.');

export interface Row extends KeyValue {
  /** Set while the value is in chunks that were not read. */
  readonly chunked?: KvEntry | undefined;
}

export interface Scan extends Pick<RangeQuery, 'give' | 'reverse'> {
  /** It may be infinite. */
  readonly limit: number;
}

export interface Scanned {
  readonly rows: readonly Row[];
  /** Of the whole span, whatever the limit. */
  readonly count: number;
}

export class Reads {
  /** Of the store at the first read, unless `follow` was called. */
  revision = 0 as Revision;
  readonly #namespace: string;
  readonly #context: OperationContext;
  readonly #time: TimeLeft;
  readonly #shared: { bytes: number };
  #options: QueryOptions;
  #bytes = 0;
  #isClosed = false;

  /** `options` are those of the first read. `shared` counts what all requests hold. */
  constructor(
    namespace: string,
    context: OperationContext,
    options: QueryOptions,
    shared: { bytes: number },
  ) {
    this.#namespace = namespace;
    this.#context = context;
    this.#time = new TimeLeft(context.timeoutMs);
    this.#options = options;
    this.#shared = shared;
  }

  /** Further reads need only a storage that has reached this revision. */
  follow(minRevision: Revision): void {
    this.revision = minRevision;
    this.#options = followUp(minRevision);
  }

  /** Without `at` it reads the present, and must be the only scan. One key always has its row. */
  scan(span: Span, at: ReadPoint | undefined, scan: Scan): Promise<Scanned> {
    return span.end === undefined ? this.#get(span.key, at) : this.#list(span, at, scan);
  }

  /** Reads the values that are in chunks. */
  async whole(rows: readonly Row[]): Promise<readonly Row[]> {
    const all: Row[] = [];
    for (const row of rows) {
      if (row.chunked === undefined) all.push(row);
      else {
        this.hold(sizeOf(row.chunked));
        const value = await wholeValue(row.chunked, { ...this.#context, timeoutMs: this.#leftMs });
        all.push({ ...row, value, chunked: undefined });
      }
    }
    return all;
  }

  /** Counts memory until `close`. */
  hold(bytes: number, rows = 0): void {
    // A read may still be under way when another one has failed the request.
    if (this.#isClosed) raise(TOO_LATE);
    const size = bytes + rows * ROW_BYTES;
    this.#bytes += size;
    this.#shared.bytes += size;
    if (this.#bytes > ANSWERS_BYTES_MAX) raise(TOO_LARGE);
    if (this.#shared.bytes > ANSWERS_BYTES_MAX) raise(EtcdErrors.tooManyRequests);
  }

  close(): void {
    this.#isClosed = true;
    this.#shared.bytes -= this.#bytes;
  }

  get #leftMs(): number {
    const { ms } = this.#time;
    return ms < 1 ? raise(TOO_LATE) : ms;
  }

  async #get(key: Uint8Array, at: ReadPoint | undefined): Promise<Scanned> {
    const { consistency, minRevision, isFollowUp } = this.#options;
    const get = {
      namespace: this.#namespace,
      key,
      consistency,
      minRevision,
      atRevision: at?.revision,
      isFollowUp,
    };
    const found = orRaise(await this.#context.client.get(get, this.#leftMs));
    if (at === undefined) this.revision = found.revision;
    if (found.kind === 'not-found' || (found.entry.expiresAt ?? Infinity) <= (at?.logTime ?? 0))
      return { rows: [], count: 0 };
    const { entry } = found;
    this.hold(entry.value.length, 1);
    const row = keyValueOf(key, entry);
    return { rows: [entry.chunks === undefined ? row : { ...row, chunked: entry }], count: 1 };
  }

  async #list({ key, end }: Span, point: ReadPoint | undefined, scan: Scan): Promise<Scanned> {
    const rows: Row[] = [];
    let at = point;
    let count = 0;
    for (let from = key, to = end; ;) {
      const give = rows.length < scan.limit ? scan.give : 'count';
      const query: RangeQuery = {
        kind: 'range',
        namespace: this.#namespace,
        prefix: NO_BYTES,
        from,
        to,
        reverse: scan.reverse && give !== 'count',
        give,
        delimiter: undefined,
        limit: Math.min(scan.limit - rows.length, U32_MAX),
        bytesMax: U32_MAX,
        at,
        resumeAt: undefined,
        countsRest: true,
      };
      const { result: page } = orRaise(
        await this.#context.client.query(query, this.#options, this.#leftMs),
      );
      if (at === undefined) this.follow(page.at.revision);
      ({ at } = page);
      count += page.count;
      this.#take(page, rows);
      const hasCountedRest = give !== 'count' && count > rows.length;
      if (page.resumeAt === undefined || hasCountedRest) return { rows, count };
      if (query.reverse) to = page.resumeAt;
      else from = page.resumeAt;
    }
  }

  #take(page: RangeResult, rows: Row[]): void {
    const { length: before } = rows;
    for (const items = new RangeItems(page.items); items.nextEntry() && items.record;) {
      const { key, record } = items;
      const row = keyValueOf(key, record);
      rows.push(record.chunks === undefined ? row : { ...row, chunked: record.toRecord() });
    }
    this.hold(page.items.length, rows.length - before);
    page.release();
  }
}
