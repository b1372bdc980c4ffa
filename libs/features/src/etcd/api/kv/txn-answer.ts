/**
 * Builds the responses of an etcd Txn once its comparisons have selected the branches to run. If a
 * response needs a key that the outcome does not include, that key is read from history.
 *
 * A Txn changes a key at most once. So only two states matter. If an earlier operation of the Txn
 * has written the key, the key is read from the state after the Txn. Otherwise it is read from the
 * state before. The exception is a range that names a revision of its own.
 *
 * The response is built in two passes. The first walks the operations in order, creates their
 * responses, and queues the reads that they need. The second runs those reads, which fill in the
 * responses. By then all writes are known, so each read remembers how many preceded it
 * (`writeCount`).
 */
import {
  decodeRecord,
  type NestedOutcome,
  type OperationResult,
  type ReadPoint,
  type Span,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import {
  type DeleteRangeRequest,
  type PutRequest,
  RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseHeader,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from '../messages.ts';
import type { MaybePaged } from '../paged-rows.ts';
import { defaultMessage } from '../schema.ts';
import { keyValueOf } from './key-value.ts';
import { rangeResponse, readRange, scanOf, selectRows } from './range.ts';
import type { RequestReader, ScanOptions, ScanResult } from './reads.ts';
import { byKey, contains, overlap, spanOf } from './span.ts';

/**
 * The outcome of a Txn. `branches` says whether the comparisons held: first of the Txn itself, then
 * of each nested Txn that ran. `deleted` has the number of keys that each delete removed.
 */
export interface Decision extends Pick<NestedOutcome, 'revision' | 'branches' | 'deleted'> {
  /** The revision and log time at which to read the state before the Txn. */
  readonly before: ReadPoint;
  /**
   * The result of each operation, if the Txn ran as an ordinary transaction of the store, without
   * nesting.
   */
  readonly results?: readonly OperationResult[];
}

type Draft<Message> = { -readonly [Field in keyof Message]: Message[Field] };

const PLAIN_RANGE = defaultMessage(RangeRequest);
const ALL_WITH_VALUES: ScanOptions = { give: 'entries', reverse: false, limit: Infinity };
const ALL_WITHOUT_VALUES: ScanOptions = { give: 'attributes', reverse: false, limit: Infinity };

export class TxnResponseBuilder {
  readonly #decision: Decision;
  readonly #reads: RequestReader;
  /** The spans (single keys or key ranges) of the operations that changed something, in order. */
  readonly #writtenSpans: Span[] = [];
  /** The reads that are still needed. Each fills in one response. */
  readonly #pendingReads: (() => Promise<void>)[] = [];
  /** Positions in the decision's `branches` and `deleted`, which are in the order of the walk. */
  #nextBranchIndex = 0;
  #nextDeleteIndex = 0;

  constructor(decision: Decision, reads: RequestReader) {
    this.#decision = decision;
    this.#reads = reads;
  }

  /**
   * Runs both passes. Throws `FailureException`.
   */
  async buildResponse(request: TxnRequest, header: ResponseHeader): Promise<TxnResponse> {
    const response = this.#answerTxn(request, header);
    while (this.#pendingReads.length > 0) {
      const batch = this.#pendingReads.splice(0, this.#reads.rangeConcurrency);
      await Promise.all(batch.map((read) => read()));
    }
    return response;
  }

  #answerTxn({ success, failure }: TxnRequest, header: ResponseHeader): TxnResponse {
    const succeeded = this.#decision.branches[this.#nextBranchIndex++];
    const responses = (succeeded ? success : failure).map((each, index) =>
      this.#answerOperation(each, index),
    );
    return { header, succeeded, responses };
  }

  #answerOperation(operation: RequestOp, index: number): ResponseOp {
    if (operation.request_put) return this.#answerPut(operation.request_put);
    if (operation.request_range) return this.#answerRange(operation.request_range, index);
    if (operation.request_delete_range) return this.#answerDelete(operation.request_delete_range);
    return { response_txn: this.#answerTxn(operation.request_txn as TxnRequest, {}) };
  }

  #answerPut({ key, prev_kv: withPrevious }: PutRequest): ResponseOp {
    const span = { key, end: undefined };
    this.#writtenSpans.push(span);
    const response: Draft<ResponseOp['response_put'] & MaybePaged> = {
      header: this.#currentHeader,
    };
    if (withPrevious) {
      this.#pendingReads.push(async () => {
        const { kvs, paged } = await readRange(
          { ...PLAIN_RANGE, key },
          this.#decision.before,
          () => ({}),
          this.#reads,
        );
        // A read returns its rows in `kvs`, or as `paged` if they are to be read while the response
        // is sent.
        response.prev_kv = kvs?.[0];
        response.paged = paged;
      });
    }
    return { response_put: response };
  }

  #answerDelete(request: DeleteRangeRequest): ResponseOp {
    const span = spanOf(request);
    // Counted before this delete is added: `prev_kvs` shows the range just before the delete.
    const writeCount = this.#writtenSpans.length;
    const deleted = this.#decision.deleted[this.#nextDeleteIndex++];
    if (deleted !== 0) this.#writtenSpans.push(span);
    const response: Draft<ResponseOp['response_delete_range'] & MaybePaged> = {
      header: this.#currentHeader,
      deleted,
    };
    if (request.prev_kv && deleted !== 0) {
      this.#pendingReads.push(async () => {
        const range = { ...PLAIN_RANGE, key: request.key, range_end: request.range_end };
        const { kvs, paged } = await this.#readAfterWrites(writeCount, range, {});
        response.prev_kvs = kvs;
        response.paged = paged;
      });
    }
    return { response_delete_range: response };
  }

  #answerRange(request: RangeRequest, index: number): ResponseOp {
    const header = this.#currentHeader;
    const fromOutcome = scannedFromResult(this.#decision.results?.[index], request.key);
    if (fromOutcome !== undefined)
      return { response_range: selectRows(request, fromOutcome, header) };
    const writeCount = this.#writtenSpans.length;
    const response: Draft<ResponseOp> = { response_range: undefined };
    this.#pendingReads.push(async () => {
      // A range that names a revision is read there. With 0, it sees the Txn's earlier writes.
      const revision = request.revision as Revision;
      response.response_range = await (revision > 0
        ? readRange(request, { revision, logTime: undefined }, () => header, this.#reads)
        : this.#readAfterWrites(writeCount, request, header));
    });
    return response;
  }

  /**
   * The header for the operation that is being answered. Operations before the Txn's first write
   * report the old revision. That write and all later operations report the new revision.
   */
  get #currentHeader(): ResponseHeader {
    const { before, revision } = this.#decision;
    return { revision: this.#writtenSpans.length === 0 ? before.revision : revision };
  }

  /**
   * Reads a range as it was after the first `writeCount` writes of the Txn. If none of those writes
   * touches the range, the state before the Txn is read. If no later write touches it, the state
   * after the Txn is read. Otherwise the two states are combined.
   */
  async #readAfterWrites(
    writeCount: number,
    request: RangeRequest,
    header: ResponseHeader,
  ): Promise<RangeResponse & MaybePaged> {
    const span = spanOf(request);
    const { before, revision } = this.#decision;
    const earlierWrites = this.#writtenSpans.filter(
      (each, index) => index < writeCount && overlap(each, span),
    );
    if (earlierWrites.length === 0) return readRange(request, before, () => header, this.#reads);
    const after = { revision, logTime: before.logTime };
    const isWrittenLater = this.#writtenSpans.some(
      (each, index) => index >= writeCount && overlap(each, span),
    );
    if (!isWrittenLater) return readRange(request, after, () => header, this.#reads);
    const scanned = await this.#scanMidway(earlierWrites, after, span, scanOf(request));
    return rangeResponse(request, scanned, header, this.#reads);
  }

  /**
   * Reconstructs a span as it was midway through the Txn. Keys within `earlierWrites` come from
   * the state after the Txn, and all others from the state before.
   */
  async #scanMidway(
    earlierWrites: readonly Span[],
    after: ReadPoint,
    span: Span,
    scan: ScanOptions,
  ): Promise<ScanResult> {
    // The order and the limit of `scan` can be applied only after the two states are combined.
    const fullScan = scan.give === 'entries' ? ALL_WITH_VALUES : ALL_WITHOUT_VALUES;
    const { rows: rowsBefore } = await this.#reads.scan(span, this.#decision.before, fullScan);
    const { rows: rowsAfter } = await this.#reads.scan(span, after, fullScan);
    const rows = [
      ...filterBySpans(rowsBefore, earlierWrites, /* keepInside */ false),
      ...filterBySpans(rowsAfter, earlierWrites, /* keepInside */ true),
    ].sort(byKey);
    if (scan.reverse) rows.reverse();
    return { rows: rows.slice(0, scan.limit), count: rows.length };
  }
}

/**
 * Converts the outcome's result for one key into a scan result. A `modRevision` of 0 means that the
 * key does not exist. Returns undefined if the key must be read from a storage.
 */
function scannedFromResult(
  result: OperationResult | undefined,
  key: Uint8Array,
): ScanResult | undefined {
  if (result?.kind !== 'got') return undefined;
  if (result.modRevision === 0) return { rows: [], count: 0 };
  const record = result.record && decodeRecord(result.record);
  if (record?.kind !== 'value' || record.chunks !== undefined) return undefined;
  return { rows: [keyValueOf(key, record)], count: 1 };
}

/** Selects the rows inside or outside the spans in one pass. `rows` must be in key order. */
function filterBySpans(
  rows: ScanResult['rows'],
  spans: readonly Span[],
  keepInside: boolean,
): ScanResult['rows'] {
  // A stack with the lowest span on top. A span is popped once the rows have passed it.
  const remainingSpans = spans.toSorted((a, b) => byKey(b, a));
  return rows.filter((row) => {
    let span = remainingSpans.at(-1);
    while (span !== undefined && byKey(span, row) <= 0) {
      if (contains(span, row.key)) return keepInside;
      // The span begins at or before the row without containing it, so it ends before the row.
      remainingSpans.pop();
      span = remainingSpans.at(-1);
    }
    return !keepInside;
  });
}
