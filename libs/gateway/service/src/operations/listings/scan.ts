/**
 * Shared by the operations that visit many keys for one answer. A scan reads one slice (the result
 * of one query to a storage) at a time, so other requests run in between. A scan ends at its
 * deadline, or when its client disconnects. Slices that the caller keeps count against the
 * request's memory.
 *
 * The functions after `Scan` handle the request fields that these operations share.
 */
import { type ListRequest, newMessage, operationOf } from '@kvstore/api';
import type { KvCluster, RequestStep } from '@kvstore/cluster-client';
import { failure, FailureException } from '@kvstore/contract';
import type { Query, RangeQuery, ResultOf } from '@kvstore/state-machine';
import { type Phrase, phrase } from '@kvstore/std';
import { type ReadFields, readOptionsOf, refuseField } from '../fields.ts';
import { rangeQueryOf } from './list.ts';
import type { OperationContext } from '../operation.ts';
import { QueryRun } from '../query-run.ts';

type ScanContext = Pick<OperationContext, 'call' | 'memory' | 'timeoutMs'> & {
  readonly client: KvCluster;
};

export class Scan {
  readonly #run: QueryRun;
  readonly #context: ScanContext;
  readonly #remedy: Phrase;
  #hasReadSlice = false;
  #heldBytes = 0;

  /** `remedy` is the advice that the error message gives if the scan times out. */
  constructor(request: ReadFields, context: ScanContext, remedy: Phrase, step?: RequestStep) {
    const options = { ...readOptionsOf(request), ...step };
    this.#run = new QueryRun(context.client, options, context.timeoutMs);
    this.#context = context;
    this.#remedy = remedy;
  }

  /** Whether the deadline is near, so that a paginated answer should end now with a cursor. */
  get isNearDeadline(): boolean {
    return this.#run.isNearDeadline;
  }

  /**
   * Sets this scan's memory reservation to `bytes`. `readSlice` only adds to the reservation, so a
   * caller that has dropped slices reports here how much it still holds.
   */
  setHeldBytes(bytes: number): void {
    // A negative difference releases memory.
    this.#context.memory.forceReserve(bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }

  /**
   * Reads one slice. To keep the slice beyond the current event-loop turn, pass `bytesOf`, which
   * gives the memory to reserve for it. Throws `FailureException`.
   */
  async readSlice<Q extends Query>(
    query: Q,
    bytesOf?: (slice: ResultOf<Q>) => number,
  ): Promise<ResultOf<Q>> {
    try {
      if (this.#hasReadSlice && this.#context.call.hasDisconnected()) {
        throw new FailureException(failure('UNAVAILABLE', 'The client has disconnected.'));
      }
      const result = await (bytesOf
        ? this.#run.askReservingMemory(query, this.#context.memory, bytesOf)
        : this.#run.ask(query));
      this.#heldBytes += bytesOf?.(result) ?? 0;
      this.#hasReadSlice = true;
      return result;
    } catch (error) {
      const isLate =
        error instanceof FailureException && error.failure.code === 'DEADLINE_EXCEEDED';
      // A timeout on the first slice is not caused by the scan's length, so `#remedy` would not
      // help.
      if (!isLate || !this.#hasReadSlice) throw error;
      const detail = phrase`The scan needs more than its timeout of ${this.#context.timeoutMs} ms: ${this.#remedy}.`;
      throw new FailureException(failure('DEADLINE_EXCEEDED', detail));
    }
  }
}

/** Builds the query for the first slice of the entries with a prefix. Throws `FailureException`. */
export function entriesQuery({
  namespace,
  prefix,
  revision,
}: Pick<ListRequest, 'namespace' | 'prefix' | 'revision'>): RangeQuery {
  return rangeQueryOf({ ...newMessage(operationOf('List').request), namespace, prefix, revision });
}

/** Validates the limit of a request. 0 selects the default. */
export function limitOf(limit: number, defaultLimit: number, max: number): number {
  if (limit > max) refuseField('limit', `is ${limit}, the maximum is ${max}`);
  return limit || defaultLimit;
}
