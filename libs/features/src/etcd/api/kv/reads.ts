/**
 * The reads of one request, with the permissions of its caller and within its time limit. Failures are
 * thrown as `FailureException`.
 *
 * Invariant: a request is refused when all together hold more than `ANSWERS_BYTES_MAX` of what they have
 * read. A large range holds one page at a time.
 */
import { followUp, type KvEntry, type QueryOptions } from '@kvstore/cluster-client';
import { type Failure, failure, FailureException, orThrow } from '@kvstore/contract';
import { type OperationContext, sizeOf, TimeLeft } from '@kvstore/service';
import {
  RangeItems,
  type RangeQuery,
  type RangeResult,
  type ReadPoint,
  type Span,
} from '@kvstore/state-machine';
import { assert, type Revision } from '@kvstore/std';
import { EtcdErrors } from '../errors.ts';
import type { KeyValue } from '../messages.ts';
import { type PagedRows, protobufBytesOf } from '../paged-rows.ts';
import { keyValueOf, wholeValue } from './key-value.ts';
import { NO_BYTES } from './span.ts';

const ANSWERS_BYTES_MAX = 256 * 1024 * 1024;
/** Ranges above this size are sent in pages. The lower limit applies while half of the memory is in use. */
const SMALL_BYTES_MAX = 8 * 1024 * 1024;
const SMALL_BYTES_MAX_WHEN_BUSY = 256 * 1024;
/** The largest message that etcd's clients take, less some room for headers. */
const RESPONSE_BYTES_MAX = 2 ** 31 - 1024 * 1024;
/** What a key takes in memory besides its bytes. */
const ROW_BYTES = 256;
const U32_MAX = 2 ** 32 - 1;
const TOO_LARGE = failure(
  'VALUE_TOO_LARGE',
  'The request reads more than 256 MiB, which is the limit. Read the range in pages, in the order of its keys.',
);
const RESPONSE_TOO_LARGE = failure(
  'VALUE_TOO_LARGE',
  'The response would exceed 2 GiB, which is the limit. Read the range in pages, with a limit.',
);
const TOO_LATE = failure(
  'DEADLINE_EXCEEDED',
  'The request timed out before all of its keys were read.',
);

export interface Row extends KeyValue {
  /** Set while the value is in chunks that were not read. */
  readonly chunked?: KvEntry | undefined;
}

export interface Scan extends Pick<RangeQuery, 'give' | 'reverse'> {
  /** The maximum number of rows, or `Infinity`. */
  readonly limit: number;
}

export interface Scanned {
  readonly rows: readonly Row[];
  /** The number of keys in the whole span, regardless of the limit. */
  readonly count: number;
}

/** The counts of all pages add up to the count of the span. */
interface Page extends Scanned {
  readonly at: ReadPoint;
  /** The size of the page in memory. */
  readonly bytes: number;
}

/** `paged`: the caller can take a response with `PagedRows`. */
export type Delivery = 'whole' | 'paged';

export class Reads {
  /** Maps a failure that occurs while the response is sent. */
  lateFailureOf: ((why: Failure) => Failure) | undefined;
  /** The revision of the store at the first read, unless `follow` was called. */
  revision = 0 as Revision;
  readonly #namespace: string;
  readonly #context: OperationContext;
  readonly #time: TimeLeft;
  readonly #shared: { bytes: number };
  readonly #delivery: Delivery;
  #options: QueryOptions;
  #bytes = 0;
  /** The size of the ranges read so far, including chunked values. */
  #rangeBytes = 0;
  #pagedBytes = 0;
  /** In a large request the timeout applies to each read, and only the client limits the total time. */
  #isLarge = false;
  #isClosed = false;

  /** `options` are those of the first read. `shared` counts what all requests hold. */
  constructor(
    namespace: string,
    context: OperationContext,
    options: QueryOptions,
    shared: { bytes: number },
    delivery: Delivery,
  ) {
    this.#delivery = delivery;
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

  /** Without `at` it reads the present, and must be the only scan. A single key is returned even if only a count was asked for. */
  async scan(span: Span, at: ReadPoint | undefined, scan: Scan): Promise<Scanned> {
    if (span.end === undefined) {
      const found = await this.get(span.key, at);
      this.#hold(ROW_BYTES + (found.rows[0]?.value.length ?? 0));
      return found;
    }
    const pages: Page[] = [];
    for await (const page of this.pages(span, at, scan)) {
      this.#hold(page.bytes);
      pages.push(page);
    }
    return joined(pages);
  }

  /** As `scan`. For a large range it keeps nothing, and returns the point at which to read it in pages. */
  async scanIfSmall(
    span: Span,
    at: ReadPoint | undefined,
    scan: Scan,
  ): Promise<Scanned | ReadPoint> {
    if (span.end === undefined || this.#delivery === 'whole') return this.scan(span, at, scan);
    const pages: Page[] = [];
    for await (const page of this.pages(span, at, scan)) {
      this.#hold(page.bytes);
      pages.push(page);
      this.#rangeBytes += page.bytes + (scan.give === 'entries' ? chunkedBytesOf(page.rows) : 0);
      const isBusy = this.#shared.bytes > ANSWERS_BYTES_MAX / 2;
      const bytesMax = isBusy ? SMALL_BYTES_MAX_WHEN_BUSY : SMALL_BYTES_MAX;
      if (page.rows.length > 0 && this.#rangeBytes > bytesMax) {
        for (const { bytes } of pages) this.#hold(-bytes);
        this.#isLarge = true;
        return page.at;
      }
    }
    return joined(pages);
  }

  /** Runs `read` now to measure its rows, and again while they are sent. It must yield the same rows. */
  async paged(read: () => AsyncIterable<readonly Row[]>): Promise<PagedRows> {
    let protobufBytes = 0;
    for await (const rows of read()) {
      if (this.#isClosed) throw new FailureException(TOO_LATE);
      const bytes = sentBytesOf(rows);
      protobufBytes += bytes;
      this.#pagedBytes += bytes;
      if (this.#pagedBytes + this.#bytes > RESPONSE_BYTES_MAX)
        throw new FailureException(RESPONSE_TOO_LARGE);
    }
    return { protobufBytes, pages: () => this.#readAgain(read, protobufBytes) };
  }

  /** Reads the values that are in chunks. */
  async whole(rows: readonly Row[]): Promise<readonly Row[]> {
    const all: Row[] = [];
    for (const row of rows) {
      if (row.chunked === undefined) all.push(row);
      else {
        this.#hold(sizeOf(row.chunked));
        all.push(await this.#withValue(row, row.chunked));
      }
    }
    return all;
  }

  close(): void {
    this.#isClosed = true;
    this.#shared.bytes -= this.#bytes;
  }

  /** Reads one key, without counting its memory. */
  async get(key: Uint8Array, at: ReadPoint | undefined): Promise<Scanned> {
    const { consistency, minRevision, isFollowUp } = this.#options;
    const get = {
      namespace: this.#namespace,
      key,
      consistency,
      minRevision,
      atRevision: at?.revision,
      isFollowUp,
    };
    const found = orThrow(await this.#context.client.get(get, this.#leftMs));
    if (at === undefined) this.revision = found.revision;
    if (found.kind === 'not-found') return { rows: [], count: 0 };
    const { entry } = found;
    const hasExpired = (entry.expiresAt ?? Infinity) <= (at?.logTime ?? 0);
    if (hasExpired) return { rows: [], count: 0 };
    const row = keyValueOf(key, entry);
    return { rows: [entry.chunks === undefined ? row : { ...row, chunked: entry }], count: 1 };
  }

  /** Reads a range at one point. It does not count the memory of the pages. */
  async *pages({ key, end }: Span, point: ReadPoint | undefined, scan: Scan): AsyncGenerator<Page> {
    let taken = 0;
    let at = point;
    let count = 0;
    let from = key;
    let to = end;
    for (;;) {
      const give = taken < scan.limit ? scan.give : 'count';
      const query: RangeQuery = {
        kind: 'range',
        namespace: this.#namespace,
        prefix: NO_BYTES,
        from,
        to,
        reverse: scan.reverse && give !== 'count',
        give,
        delimiter: undefined,
        limit: Math.min(scan.limit - taken, U32_MAX),
        bytesMax: U32_MAX,
        at,
        resumeAt: undefined,
        countsRest: true,
      };
      const { result: page } = orThrow(
        await this.#context.client.query(query, this.#options, this.#leftMs),
      );
      if (at === undefined) this.follow(page.at.revision);
      ({ at } = page);
      count += page.count;
      const rows = rowsOf(page);
      const bytes = page.items.length + rows.length * ROW_BYTES;
      page.release();
      taken += rows.length;
      yield { rows, count: page.count, at, bytes };
      const hasCountedRest = give !== 'count' && count > taken;
      if (page.resumeAt === undefined || hasCountedRest) return;
      if (query.reverse) to = page.resumeAt;
      else from = page.resumeAt;
    }
  }

  get #leftMs(): number {
    const { call, timeoutMs } = this.#context;
    if (this.#isLarge) {
      if (call.hasLeft()) throw new FailureException(TOO_LATE);
      return timeoutMs;
    }
    const { ms } = this.#time;
    if (ms < 1) throw new FailureException(TOO_LATE);
    return ms;
  }

  /** Counts memory until `close`. */
  #hold(bytes: number): void {
    // A read may still be under way when another one has failed the request.
    if (this.#isClosed) throw new FailureException(TOO_LATE);
    this.#bytes += bytes;
    this.#shared.bytes += bytes;
    if (this.#bytes > ANSWERS_BYTES_MAX) throw new FailureException(TOO_LARGE);
    if (this.#shared.bytes > ANSWERS_BYTES_MAX)
      throw new FailureException(EtcdErrors.tooManyRequests);
  }

  async #withValue(row: Row, entry: KvEntry): Promise<Row> {
    const value = await wholeValue(entry, { ...this.#context, timeoutMs: this.#leftMs });
    return { ...row, value, chunked: undefined };
  }

  /** It runs after `close`. Its memory is counted but never refused, since the response has begun. */
  async *#readAgain(
    read: () => AsyncIterable<readonly Row[]>,
    protobufBytes: number,
  ): AsyncGenerator<readonly Row[]> {
    let leftBytes = protobufBytes;
    try {
      for await (const page of read()) {
        for (const rows of batchesOf(page)) {
          const bytes = sentBytesOf(rows);
          leftBytes -= bytes;
          assert(leftBytes >= 0, 'a range has grown within one revision');
          this.#shared.bytes += this.#bytes + bytes;
          try {
            const [first] = rows;
            yield first?.chunked ? [await this.#withValue(first, first.chunked)] : rows;
          } finally {
            this.#shared.bytes -= this.#bytes + bytes;
          }
        }
        if (leftBytes === 0) break;
      }
    } catch (error) {
      if (!(error instanceof FailureException)) throw error;
      throw new FailureException(this.lateFailureOf?.(error.failure) ?? error.failure);
    }
    assert(leftBytes === 0, 'a range has shrunk within one revision');
  }
}

function rowsOf(page: RangeResult): Row[] {
  const rows: Row[] = [];
  const items = new RangeItems(page.items);
  while (items.nextEntry() && items.record) {
    const { key, record } = items;
    const row = keyValueOf(key, record);
    rows.push(record.chunks === undefined ? row : { ...row, chunked: record.toRecord() });
  }
  return rows;
}

function joined(pages: readonly Page[]): Scanned {
  if (pages.length === 1) return pages[0] as Page;
  const count = pages.reduce((sum, page) => sum + page.count, 0);
  return { rows: pages.flatMap(({ rows }) => rows), count };
}

/** A row whose value is in chunks is a batch of its own. */
function* batchesOf(rows: readonly Row[]): Generator<readonly Row[]> {
  let start = 0;
  for (let end = 1; end <= rows.length; end++) {
    if (end === rows.length || rows[start]?.chunked || rows[end]?.chunked) {
      yield rows.slice(start, end);
      start = end;
    }
  }
}

function chunkedBytesOf(rows: readonly Row[]): number {
  return rows.reduce((sum, { chunked }) => sum + (chunked ? sizeOf(chunked) : 0), 0);
}

function sentBytesOf(rows: readonly Row[]): number {
  let bytes = 0;
  for (const row of rows)
    bytes += protobufBytesOf(row, row.chunked ? sizeOf(row.chunked) : row.value.length);
  return bytes;
}
