/**
 * Reads that reserve memory for their results, from the gateway's budget for answers. If the budget
 * has no room, keeping the result while waiting would use that memory anyway. So the result is
 * dropped, and is read again once there is room.
 *
 * A chunked value is read only once: its size is known from its entry, so its memory is reserved
 * before its chunks are read.
 */
import type { GetRequest } from '@kvstore/cluster-client';
import { type Failure, isFailure, Limits } from '@kvstore/contract';
import { keyAttributesQuery, OUTLINES_LEVEL } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { Found } from '../kv/kv-api.ts';
import { keyNotFound } from '../kv/rejection.ts';
import { type ShownEntry, withoutValue } from '../operations/entry.ts';
import type { Handler, HandlerName, OperationContext } from '../operations/operation.ts';
import type { TimeLeft } from '../operations/time-left.ts';
import { type OutgoingValue, sizeOf } from '../values/value-parts.ts';
import { entryFootprint, footprint } from './footprint.ts';

/**
 * Reserves memory for the reply of a read-only handler. The handler runs again if its reply had to
 * wait for memory.
 */
export function withReplyReservation<Name extends HandlerName>(
  handler: Handler<Name>,
): Handler<Name> {
  return (request, context) =>
    context.memory.read(
      (timeoutMs) => handler(request, { ...context, timeoutMs }),
      footprint,
      context.timeoutMs,
    );
}

/**
 * Reserves memory for an entry that was just read, or waits for memory and reads it again. Callers
 * must return the result without `await`, because a suspended caller would keep `found` in memory
 * during the wait.
 */
export function reserveOrReread(
  found: Found,
  request: GetRequest,
  context: OperationContext,
  time?: TimeLeft,
): Found | Promise<Found | Failure> {
  const { memory, call, timeoutMs } = context;
  const bytes = entryFootprint(found.entry);
  if (memory.tryReserve(bytes)) return found;
  const leftMs = time?.ms ?? call.arrivedMs + timeoutMs - performance.now();
  return getAgain(bytes, request, context, leftMs);
}

function getAgain(
  bytes: number,
  request: GetRequest,
  { kv, memory }: OperationContext,
  timeoutMs: number,
): Promise<Found | Failure> {
  // `isFollowUp` exempts the repeated read from the rate limits, which the first read has passed.
  const get = (leftMs: number) => kv.get({ ...request, isFollowUp: true }, leftMs);
  return memory.readAgain<Found>(bytes, get, ({ entry }) => entryFootprint(entry), timeoutMs);
}

/** Up to this total, a value that the answer omits is still read for its checksum. */
const READ_BYTES_MAX = 16 * 1024 ** 2;

export interface ShownRead {
  readonly entry: ShownEntry;
}

/** The reads of a batch or a transaction, whose values may total at most `Limits.answerBytesMax`. */
export class EntryReads {
  readonly #context: OperationContext;
  readonly #time: TimeLeft;
  readonly #tooLarge: Failure;
  #valueBytes: number;

  /** `valueBytes`: the size of the values that the answer already contains. */
  constructor(context: OperationContext, time: TimeLeft, tooLarge: Failure, valueBytes = 0) {
    this.#context = context;
    this.#time = time;
    this.#tooLarge = tooLarge;
    this.#valueBytes = valueBytes;
  }

  /** Returns `tooLarge` for each value beyond the limit. */
  get(request: GetRequest): Promise<Found | Failure> {
    return this.#get(request, () => this.#tooLarge);
  }

  /** Omits each value beyond the limit. From `READ_BYTES_MAX` on, it is not read either. */
  getOrOmit(request: GetRequest & { readonly atRevision: Revision }): Promise<ShownRead | Failure> {
    const isDone = this.#valueBytes > READ_BYTES_MAX;
    if (isDone && this.#context.kv.featureLevel >= OUTLINES_LEVEL) return this.#outline(request);
    return this.#get(request, ({ entry }) => this.#reserve(withoutValue(entry)));
  }

  async #outline({
    namespace,
    key,
    atRevision,
    ...options
  }: GetRequest & { readonly atRevision: Revision }): Promise<ShownRead | Failure> {
    const query = keyAttributesQuery(
      namespace,
      key,
      { revision: atRevision, logTime: undefined },
      'outline',
    );
    const timeoutMs = Math.max(this.#time.ms, 1);
    const answer = await this.#context.client.query(
      query,
      { ...options, replacesGet: true },
      timeoutMs,
    );
    if (isFailure(answer)) return answer;
    const entry = answer.result.entries[0]?.record;
    return entry === undefined ? keyNotFound(answer.revision) : this.#reserve(entry);
  }

  async #reserve(entry: ShownEntry): Promise<ShownRead | Failure> {
    return (await this.#context.memory.reserve(entryFootprint(entry), this.#time.ms)) ?? { entry };
  }

  async #get<Excess>(
    request: GetRequest,
    onExcess: (found: Found) => Excess | Promise<Excess>,
  ): Promise<Found | Failure | Excess> {
    const found = await this.#context.kv.get(request, Math.max(this.#time.ms, 1));
    if (isFailure(found)) return found;
    this.#valueBytes += found.entry.value.length;
    if (this.#valueBytes > Limits.answerBytesMax) return onExcess(found);
    return reserveOrReread(found, request, this.#context, this.#time);
  }
}

/** Streams a chunked value. The answer holds one chunk at a time. */
export async function streamChunkedValue(
  { entry }: Found,
  { kv, memory, timeoutMs }: OperationContext,
): Promise<OutgoingValue | Failure> {
  const refusal = await memory.reserve(Limits.inlineBytesMax, timeoutMs);
  // When memory is short, only one answer at a time may reserve more. This answer needs no more, so
  // let another one proceed.
  memory.finishGrowing();
  return refusal ?? kv.values.read(entry, timeoutMs);
}

/** Reads a chunked value into a single buffer. */
export async function readWholeChunkedValue(
  { entry }: Found,
  { kv, memory, timeoutMs }: OperationContext,
): Promise<Uint8Array | Failure> {
  return (await memory.reserve(sizeOf(entry), timeoutMs)) ?? kv.values.readWhole(entry, timeoutMs);
}
