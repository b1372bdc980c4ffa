/**
 * The reads of one etcd request, with the permissions of its caller and within its time limit.
 * Failures are thrown as `FailureException`.
 *
 * A span is one key or a range of keys. A row is one key with its value, and a page holds the rows
 * that one read from a storage returns. A large value is stored in chunks, which are read
 * separately from its row. A `ReadPoint` is the revision and log time at which data is read.
 *
 * etcd's API returns a whole range in one message of up to 2 GiB, which may not fit in memory. A
 * message begins with its length, so its rows cannot simply be streamed either. Hence two ways:
 *   - A small range is collected in memory (`scanIfSmall`), even if it takes several pages.
 *   - A large one is "paged": sent page by page. Its rows are read once to measure their size
 *     (`measurePagedRows`), and again, at the same read point, while they are sent (`#readAgain`).
 *
 * A Txn's response may mix both ways. Paged rows are sent only after the response is built and
 * `close` was called. Once a request has proved large, its time limit applies to each read instead
 * of the total, and no longer applies to the rows that are read for sending.
 *
 * Invariant: all data that a request holds is reserved in its `AnswerMemory`. A large range holds
 * one page at a time, and a large value one chunk.
 */
import {
  followUpOptions,
  type GetResult,
  type KvEntry,
  type QueryOptions,
} from '@kvstore/cluster-client';
import { type Failure, failure, FailureException, Limits, orThrow } from '@kvstore/contract';
import { AnswerMemory, type OperationContext, sizeOf, TimeLeft } from '@kvstore/service';
import {
  keyAttributesQuery,
  RangeItemCursor,
  type RangeQuery,
  type RangeResult,
  type ReadPoint,
  type Span,
} from '@kvstore/state-machine';
import { assert, type Revision, Semaphore } from '@kvstore/std';
import type { KeyValue } from '../messages.ts';
import { type LargeRow, type PagedRows, protobufBytesOf } from '../paged-rows.ts';
import { keyValueOf, wholeValue } from './key-value.ts';
import { NO_BYTES } from './span.ts';

/**
 * Rows are paged if the request would otherwise hold more than `SMALL_BYTES_MAX`, or `SMALL_SHARE`
 * of the memory limit for one answer.
 */
const SMALL_BYTES_MAX = 8 * 1024 * 1024;
const SMALL_SHARE = 1 / 16;
/** Size of the rows that are encoded in one batch. */
const ENCODING_BATCH_BYTES = 256 * 1024;
const READ_CONCURRENCY_MAX = 32;
/** The worst-case memory of one page, which is reached with many very small keys. */
const PAGE_BYTES_MAX = 2 * 1024 * 1024;
/** The largest message that etcd's clients accept, minus some room for headers. */
const RESPONSE_BYTES_MAX = 2 ** 31 - 1024 * 1024;
/** Memory overhead of a row, beyond the bytes of its key and value. */
const ROW_OVERHEAD_BYTES = 256;
const U32_MAX = 2 ** 32 - 1;
const RESPONSE_TOO_LARGE = failure(
  'VALUE_TOO_LARGE',
  'The response would exceed 2 GiB, which is the limit. Read the range in pages, with a limit.',
);
const TIMED_OUT = failure(
  'DEADLINE_EXCEEDED',
  'The request timed out before all of its keys were read.',
);

export interface Row extends KeyValue {
  /**
   * The entry through which a chunked value can be read. Undefined if the value is not stored in
   * chunks, or has already been read.
   */
  readonly chunked?: KvEntry | undefined;
}

/** `give` selects what the scan returns: entries, only keys, or only a count. */
export interface ScanOptions extends Pick<RangeQuery, 'give' | 'reverse'> {
  /** The maximum number of rows, or `Infinity`. */
  readonly limit: number;
}

export interface ScanResult {
  readonly rows: readonly Row[];
  /** The number of keys in the whole span, regardless of the limit. */
  readonly count: number;
}

/** The counts of all pages add up to the count of the span. */
interface Page extends ScanResult {
  readonly at: ReadPoint;
  /** The size of the page in memory. */
  readonly bytes: number;
}

type RowSource = () => AsyncIterable<readonly Row[]> | Iterable<readonly Row[]>;

/**
 * How a response may be delivered. With `whole`, it is always built in memory. With `paged`, the
 * caller also accepts a response with `PagedRows`.
 */
export type Delivery = 'whole' | 'paged';

export class RequestReader {
  /** Maps a failure that occurs while the response is sent. */
  mapFailureWhileSending: ((why: Failure) => Failure) | undefined;
  /** The revision of the store at the first read, or the revision that was last passed to `continueFromRevision`. */
  revision = 0 as Revision;
  readonly #namespace: string;
  readonly #context: OperationContext;
  readonly #timeLeft: TimeLeft;
  readonly #memory: AnswerMemory;
  #largeRangeLock: Semaphore | undefined;
  readonly #delivery: Delivery;
  #queryOptions: QueryOptions;
  /** The encoded size of all paged rows of the response, across all of its ranges. */
  #pagedBytes = 0;
  /**
   * The total size of the chunked values that `tryAdmitUnpaged` has accepted. Counted separately
   * from `#memory`, because their memory is reserved only when they are read.
   */
  #admittedChunkedBytes = 0;
  /**
   * Set once a scan has proved too large for memory, or the response is paged. The timeout then
   * applies to each read, and only the client limits the total time.
   */
  #isLarge = false;
  /** Set by `close`. Measuring then stops, but paged rows can still be sent. */
  #isClosed = false;
  /** Set when the second read of paged rows begins. */
  #isSending = false;

  /** `options` apply to the first read. */
  constructor(
    namespace: string,
    context: OperationContext,
    options: QueryOptions,
    delivery: Delivery,
  ) {
    this.#delivery = delivery;
    this.#namespace = namespace;
    this.#context = context;
    this.#timeLeft = new TimeLeft(context.timeoutMs);
    this.#queryOptions = options;
    // Locks and elections use 'whole' delivery. They read many times in one long call, and the
    // reservations would pile up in the call's `AnswerMemory`. So each `RequestReader` gets its own
    // `AnswerMemory`, which `close` frees.
    const { memory, call } = context;
    this.#memory = delivery === 'paged' ? memory : new AnswerMemory(memory.budget, call);
  }

  /** How many ranges of a Txn may be read concurrently. */
  get rangeConcurrency(): number {
    return this.#memory.budget.maxConcurrentReads(PAGE_BYTES_MAX, READ_CONCURRENCY_MAX);
  }

  /** The memory limit for sorting values. */
  get sortedBytesMax(): number {
    return this.#memory.budget.answerBytesMax / 2;
  }

  /** Lets further reads skip the leader and use any storage that has reached `minRevision`. */
  continueFromRevision(minRevision: Revision): void {
    this.revision = minRevision;
    this.#queryOptions = followUpOptions(minRevision);
  }

  /**
   * Reads a span into memory, as of `at`. If `at` is undefined, the scan reads the current
   * revision, and must be the request's only scan. For a span of one key, the row is returned even
   * if only a count was asked for.
   */
  scan(span: Span, at: ReadPoint | undefined, scanOptions: ScanOptions): Promise<ScanResult> {
    // Without a size limit, the scan never gives up, so the cast is safe.
    return this.scanIfSmall(span, at, scanOptions, Infinity) as Promise<ScanResult>;
  }

  /**
   * Like `scan`, but gives up if the request would hold more than `bytesMax`. The rows read so far
   * are then dropped, and the result is the `ReadPoint` at which the caller should read the span
   * with `pages`.
   */
  async scanIfSmall(
    span: Span,
    at: ReadPoint | undefined,
    scanOptions: ScanOptions,
    bytesMax = this.#smallBytesMax,
  ): Promise<ScanResult | ReadPoint> {
    // A span without an end is a single key.
    if (span.end === undefined) {
      const page = await this.#scanKey(span.key, at, scanOptions);
      const hasRowToSend = page.count > 0 && scanOptions.give !== 'count';
      if (this.#memory.bytes > bytesMax && hasRowToSend) return this.#abandonSmallScan([page]);
      return page;
    }
    const pages: Page[] = [];
    let chunkedBytes = 0;
    for await (const page of this.#rangePages(span, at, scanOptions)) {
      pages.push(page);
      if (scanOptions.give === 'entries') chunkedBytes += chunkedBytesOf(page.rows);
      if (page.rows.length > 0 && this.#memory.bytes + chunkedBytes > bytesMax)
        return this.#abandonSmallScan(pages);
    }
    return joinPages(pages);
  }

  /**
   * Whether these rows, which were already read, still fit into the unpaged part of the response
   * once their chunked values are read too. If so, those values count towards its size.
   */
  tryAdmitUnpaged(rows: readonly Row[]): boolean {
    const chunkedBytes = this.#admittedChunkedBytes + chunkedBytesOf(rows);
    if (this.#memory.bytes + chunkedBytes > this.#smallBytesMax) return false;
    this.#admittedChunkedBytes = chunkedBytes;
    return true;
  }

  /** Runs the work for the large ranges of a request one at a time. */
  runSerially<Result>(work: () => Promise<Result>): Promise<Result> {
    return (this.#largeRangeLock ??= new Semaphore(1)).run(work);
  }

  /**
   * Waits for memory and reserves it. Unless this class releases it earlier, it is held until the
   * response is sent.
   */
  async reserve(bytes: number): Promise<void> {
    orThrow(await this.#memory.reserve(bytes, this.#nextReadTimeoutMs));
  }

  /**
   * Runs `read` now to measure its rows, and again while they are sent. Both runs must yield the
   * same rows.
   */
  async measurePagedRows(read: RowSource): Promise<PagedRows> {
    this.#isLarge = true;
    let protobufBytes = 0;
    for await (const rows of read()) {
      // Stop measuring if the request has ended meanwhile.
      if (this.#isClosed) throw new FailureException(TIMED_OUT);
      const bytes = encodedBytesOf(rows);
      protobufBytes += bytes;
      this.#pagedBytes += bytes;
      // Leave room for the unpaged part of the response.
      if (this.#pagedBytes + SMALL_BYTES_MAX > RESPONSE_BYTES_MAX)
        throw new FailureException(RESPONSE_TOO_LARGE);
    }
    return { protobufBytes, pages: () => this.#readAgain(read, protobufBytes) };
  }

  /** Returns the rows with their complete values, by reading the values that are stored in chunks. */
  async withFullValues(rows: readonly Row[]): Promise<readonly Row[]> {
    await this.reserve(chunkedBytesOf(rows));
    const all: Row[] = [];
    for (const row of rows) {
      if (row.chunked === undefined) all.push(row);
      else all.push({ ...row, value: await this.#valueOf(row.chunked), chunked: undefined });
    }
    return all;
  }

  /** Yields each row with its value. A chunked value is released when the next row is asked for. */
  async *eachWithValue(rows: readonly Row[]): AsyncGenerator<Row> {
    for (const row of rows) {
      const withValue = row.chunked === undefined ? [row] : await this.withFullValues([row]);
      try {
        yield* withValue;
      } finally {
        this.#memory.release(chunkedBytesOf([row]));
      }
    }
  }

  /** Call when the response is built. `PagedRows` may still be read afterwards. */
  close(): void {
    this.#isClosed = true;
    if (this.#delivery === 'whole') this.#memory.close();
  }

  /**
   * Reads a span at one point, without collecting it. A page is released when the next one is asked
   * for.
   */
  async *pages(span: Span, at: ReadPoint, scanOptions: ScanOptions): AsyncGenerator<ScanResult> {
    const pages =
      span.end === undefined
        ? [await this.#scanKey(span.key, at, scanOptions)]
        : this.#rangePages(span, at, scanOptions);
    for await (const page of pages) {
      try {
        yield page;
      } finally {
        this.#releasePage(page);
      }
    }
  }

  /** Reads these keys in batches. A batch is released when the next one is asked for. */
  async *readKeysInBatches(keys: readonly Row[], at: ReadPoint): AsyncGenerator<readonly Row[]> {
    const concurrency = this.#memory.budget.maxConcurrentReads(
      Limits.inlineBytesMax,
      READ_CONCURRENCY_MAX,
    );
    for (let start = 0; start < keys.length; start += concurrency) {
      const pages = await Promise.all(
        keys.slice(start, start + concurrency).map(({ key }) => this.#readKey(key, at)),
      );
      const rows = pages.flatMap((page) => page.rows);
      try {
        yield rows;
      } finally {
        // Empty the array to free the rows, as `#releasePage` does.
        rows.length = 0;
        for (const page of pages) this.#releasePage(page);
      }
    }
  }

  get #smallBytesMax(): number {
    if (this.#delivery === 'whole') return Infinity;
    return Math.min(SMALL_BYTES_MAX, this.#memory.budget.answerBytesMax * SMALL_SHARE);
  }

  /**
   * Frees the pages of a scan that has proved too large. Returns their read point, at which the
   * span must be read again.
   */
  #abandonSmallScan(pages: readonly Page[]): ReadPoint {
    for (const page of pages) this.#releasePage(page);
    this.#isLarge = true;
    const { at } = pages[0] as Page;
    // The first read has fixed the revision, so the repeated reads can skip the leader.
    this.continueFromRevision(this.revision);
    return at;
  }

  /**
   * Frees a page. Its array is emptied too, because suspended generators still refer to it and
   * would keep the rows alive.
   */
  #releasePage({ rows, bytes }: Page): void {
    (rows as Row[]).length = 0;
    this.#memory.release(bytes);
  }

  /**
   * `AnswerMemory.read` drops a result that does not fit in memory, and reads it again later with
   * `isRepeat` set. The first attempt has already passed the rate limits, so `isFollowUp` exempts
   * the repeat from them.
   */
  #queryOptionsFor(isRepeat: boolean): QueryOptions {
    return isRepeat ? { ...this.#queryOptions, isFollowUp: true } : this.#queryOptions;
  }

  /** Reads one key, and its value only if the scan returns values. */
  async #scanKey(key: Uint8Array, at: ReadPoint | undefined, { give }: ScanOptions): Promise<Page> {
    if (give === 'entries') return this.#readKey(key, at);
    const query = keyAttributesQuery(this.#namespace, key, at);
    const page = await this.#readPage(query, { replacesGet: true });
    if (at === undefined) this.revision = page.at.revision;
    return page;
  }

  /** Reads one key, and reserves memory for it. */
  async #readKey(key: Uint8Array, requestedPoint: ReadPoint | undefined): Promise<Page> {
    const get = (timeoutMs: number, isRepeat: boolean) => {
      const { consistency, minRevision, isFollowUp } = this.#queryOptionsFor(isRepeat);
      const request = {
        namespace: this.#namespace,
        key,
        consistency,
        minRevision,
        atRevision: requestedPoint?.revision,
        isFollowUp,
      };
      return this.#context.client.get(request, timeoutMs);
    };
    const found = orThrow(await this.#memory.read(get, foundBytesOf, this.#nextReadTimeoutMs));
    if (requestedPoint === undefined) this.revision = found.revision;
    const at = requestedPoint ?? { revision: found.revision, logTime: undefined };
    const bytes = foundBytesOf(found);
    if (found.kind === 'not-found') return { rows: [], count: 0, at, bytes };
    const { entry } = found;
    // A get at a revision ignores expiry, so check it here, if the read point has a log time.
    const hasExpired = (entry.expiresAt ?? Infinity) <= (at.logTime ?? 0);
    if (hasExpired) return { rows: [], count: 0, at, bytes };
    const row = keyValueOf(key, entry);
    return {
      rows: [entry.chunks === undefined ? row : { ...row, chunked: entry }],
      count: 1,
      at,
      bytes,
    };
  }

  /** Reads one page, and reserves memory for it. */
  async #readPage(
    query: RangeQuery,
    extraOptions?: Pick<QueryOptions, 'replacesGet'>,
  ): Promise<Page & Pick<RangeResult, 'resumeAt'>> {
    const read = async (timeoutMs: number, isRepeat: boolean) => {
      const options = { ...this.#queryOptionsFor(isRepeat), ...extraOptions };
      const { result } = orThrow(await this.#context.client.query(query, options, timeoutMs));
      const { at, count, resumeAt } = result;
      const rows = rowsOf(result);
      const bytes = result.items.length + rows.length * ROW_OVERHEAD_BYTES;
      result.release();
      return { rows, count, at, bytes, resumeAt };
    };
    return orThrow(await this.#memory.read(read, ({ bytes }) => bytes, this.#nextReadTimeoutMs));
  }

  /**
   * Yields the pages of a range, all at one read point: `requestedPoint`, or else that of the first page.
   * Each page stays reserved in memory until the caller releases it.
   *
   * The response needs the number of all keys in the span, even beyond the limit of rows. With
   * `countsRest`, the page that reaches the limit also counts all later keys, if the storage has
   * time. Otherwise further pages follow, which only count.
   */
  async *#rangePages(
    { key, end }: Span,
    requestedPoint: ReadPoint | undefined,
    scanOptions: ScanOptions,
  ): AsyncGenerator<Page> {
    let returnedRows = 0;
    let at = requestedPoint;
    let countedKeys = 0;
    let from = key;
    let to = end;
    for (;;) {
      const give = returnedRows < scanOptions.limit ? scanOptions.give : 'count';
      const query: RangeQuery = {
        kind: 'range',
        namespace: this.#namespace,
        prefix: NO_BYTES,
        from,
        to,
        // The direction does not matter for a count.
        reverse: scanOptions.reverse && give !== 'count',
        give,
        delimiter: undefined,
        limit: Math.min(scanOptions.limit - returnedRows, U32_MAX),
        bytesMax: U32_MAX,
        at,
        // Later pages continue by narrowing `from` or `to` instead.
        resumeAt: undefined,
        countsRest: true,
      };
      const page = await this.#readPage(query);
      if (at === undefined) this.continueFromRevision(page.at.revision);
      at = page.at;
      countedKeys += page.count;
      returnedRows += page.rows.length;
      yield page;
      // A page with rows counts more keys than it returns only if `countsRest` took effect.
      const hasCountedRest = give !== 'count' && countedKeys > returnedRows;
      if (page.resumeAt === undefined || hasCountedRest) return;
      if (query.reverse) to = page.resumeAt;
      else from = page.resumeAt;
    }
  }

  /**
   * The timeout for the next read. Throws if the request has timed out or, for a large request, if
   * its client has disconnected.
   */
  get #nextReadTimeoutMs(): number {
    const { call, timeoutMs } = this.#context;
    if (this.#isLarge) {
      if (call.hasDisconnected()) throw new FailureException(TIMED_OUT);
      // Wait as long as possible while sending, because a timeout would truncate the response.
      return this.#isSending ? Limits.timeoutMsMax : timeoutMs;
    }
    const { ms } = this.#timeLeft;
    if (ms < 1) throw new FailureException(TIMED_OUT);
    return ms;
  }

  #valueOf(entry: KvEntry): Promise<Uint8Array> {
    return wholeValue(entry, { ...this.#context, timeoutMs: this.#nextReadTimeoutMs });
  }

  async *#chunksOf(entry: KvEntry): AsyncGenerator<Uint8Array> {
    const { kv, timeoutMs } = this.#context;
    try {
      yield* orThrow(await kv.values.read(entry, timeoutMs)).parts;
    } catch (error) {
      throw this.#mapErrorWhileSending(error);
    }
  }

  #mapErrorWhileSending(error: unknown): unknown {
    if (!(error instanceof FailureException)) return error;
    return new FailureException(this.mapFailureWhileSending?.(error.failure) ?? error.failure);
  }

  /** Reads the rows a second time, to send them. Runs after `close`. */
  async *#readAgain(
    read: RowSource,
    protobufBytes: number,
  ): AsyncGenerator<readonly Row[] | LargeRow> {
    this.#isSending = true;
    let unsentBytes = protobufBytes;
    try {
      for await (const page of read()) {
        for (const rows of encodingBatchesOf(page)) {
          const bytes = encodedBytesOf(rows);
          unsentBytes -= bytes;
          assert(unsentBytes >= 0, 'a range has grown within one revision');
          // A row with a chunked value is always alone in its batch.
          const row = rows[0] as Row;
          const { chunked } = row;
          const heldBytes = chunked ? 2 * Limits.inlineBytesMax : bytes;
          if (chunked) {
            // The value has yet to be read, so wait until there is room for its chunks.
            await this.reserve(heldBytes);
          } else {
            // The rows are in memory already, and need room only for their encoded copy. Take it
            // even beyond the limit, because sending the rows is what frees them.
            this.#memory.forceReserve(heldBytes);
          }
          // When memory is short, only one response at a time may reserve more. This response has
          // what it needs, so let another one take its turn.
          this.#memory.finishGrowing();
          yield chunked
            ? { row, valueBytes: sizeOf(chunked), parts: this.#chunksOf(chunked) }
            : rows;
          // The batch is sent. Empty its array to free the rows, as `#releasePage` does.
          rows.length = 0;
          this.#memory.release(heldBytes);
        }
        if (unsentBytes === 0) break;
      }
    } catch (error) {
      throw this.#mapErrorWhileSending(error);
    }
    assert(unsentBytes === 0, 'a range has shrunk within one revision');
  }
}

function foundBytesOf(found: Exclude<GetResult, Failure>): number {
  return found.kind === 'found' ? ROW_OVERHEAD_BYTES + found.entry.value.length : 0;
}

function rowsOf(page: RangeResult): Row[] {
  const rows: Row[] = [];
  const items = new RangeItemCursor(page.items);
  while (items.nextEntry() && items.record) {
    const { key, record } = items;
    const row = keyValueOf(key, record);
    rows.push(record.chunks === undefined ? row : { ...row, chunked: record.toRecord() });
  }
  return rows;
}

function joinPages(pages: readonly Page[]): ScanResult {
  if (pages.length === 1) return pages[0] as Page;
  const count = pages.reduce((sum, page) => sum + page.count, 0);
  return { rows: pages.flatMap(({ rows }) => rows), count };
}

/**
 * Splits rows into batches of about `ENCODING_BATCH_BYTES`. A row whose value is in chunks is a
 * batch of its own.
 */
function* encodingBatchesOf(rows: readonly Row[]): Generator<Row[]> {
  let start = 0;
  let bytes = 0;
  for (let end = 1; end <= rows.length; end++) {
    const { key, value, chunked } = rows[end - 1] as Row;
    bytes += ROW_OVERHEAD_BYTES + key.length + value.length;
    const isThisOrNextChunked = chunked !== undefined || rows[end]?.chunked !== undefined;
    if (end === rows.length || bytes >= ENCODING_BATCH_BYTES || isThisOrNextChunked) {
      yield rows.slice(start, end);
      start = end;
      bytes = 0;
    }
  }
}

function chunkedBytesOf(rows: readonly Row[]): number {
  return rows.reduce((sum, { chunked }) => sum + (chunked ? sizeOf(chunked) : 0), 0);
}

function encodedBytesOf(rows: readonly Row[]): number {
  let bytes = 0;
  for (const row of rows)
    bytes += protobufBytesOf(row, row.chunked ? sizeOf(row.chunked) : row.value.length);
  return bytes;
}
