/**
 * Delivers audit entries to one destination, and owns its queue and HMAC chain. An entry becomes a
 * record when it is chained, which gives it a sequence number and an HMAC. Entries are chained a
 * batch at a time, just before they are sent.
 *
 * A destination has accepted a batch when its `write` resolves. A syslog server may still refuse
 * the lines afterwards. The destination itself then keeps them, reports a `refusal`, and resends
 * them with the next write.
 *
 * Invariants
 *   1. `add` never waits. An entry for which the queue has no room is dropped and counted.
 *   2. A chain has no gaps: dropped entries never get a sequence number, and a later record has
 *      their count.
 *   3. An entry leaves the queue when the destination has accepted it. A retry sends the same lines.
 */
import { systemTimers } from '@kvstore/lifecycle';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import { type Batch, BATCH_RETRY, BatchSender } from '@kvstore/outbound';
import { crash } from '@kvstore/std';
import type { Anchor } from './anchors.ts';
import { Chainer } from './chainer.ts';
import type { ConfiguredDestination } from './destinations/configured.ts';
import { BATCH_ENTRIES_MAX, type Destination } from './destinations/destination.ts';
import { type AuditKey, type ChainName, encodeEntry, NO_RECORD } from './record.ts';

/** Batching delay for entries. Skipped if a request is waiting for them. */
const BATCH_DELAY_MS = 25;
const BATCH_BYTES_MAX = 512 * 1024;
/** Room beyond the limit of the queue, so that a flood of other records cannot displace administrative changes. */
const RESERVE_BYTES = 256 * 1024;

export class Delivery {
  readonly name: ChainName;
  /** The number of entries dropped since the start. */
  droppedCount = 0;
  /** The number of broken connections that may have lost accepted records. */
  interruptionCount = 0;
  /** The error of the last write, or undefined if it succeeded. */
  #writeFailure: string | undefined;
  #isFailureLogged = false;
  readonly #destination: Destination;
  readonly #queueBytesMax: number;
  readonly #chainer: Chainer;
  readonly #log: EventLog;
  readonly #startedMs = Date.now();
  readonly #queue: string[] = [];
  #queueBytes = 0;
  #dequeuedCount = 0;
  /**
   * The pending `flush` calls. Maps each call's `resolve` function to the `#dequeuedCount` that it
   * waits for.
   */
  readonly #flushWaiters = new Map<() => void, number>();
  /** The sequence number and HMAC of the last record that the destination has accepted. */
  #lastAcceptedRecord = NO_RECORD;
  /** How many of the dropped entries are already counted in a `dropped` record (invariant 2). */
  #droppedReported = 0;
  #timer: NodeJS.Timeout | undefined;
  readonly #batchSender: BatchSender;
  #isSending = false;
  #isClosed = false;

  constructor(configured: ConfiguredDestination, gateway: string, key: AuditKey, log: EventLog) {
    this.name = { gateway, destination: configured.name, chain: key.newChainId() };
    this.#destination = configured.destination;
    this.#queueBytesMax = configured.queueBytesMax;
    const { batchEntriesMax = BATCH_ENTRIES_MAX } = configured.destination;
    this.#batchSender = new BatchSender(batchEntriesMax, systemTimers);
    this.#chainer = new Chainer(key, this.name);
    this.#log = log;
    // Schedule a write, so that the destination resends the lines that were refused late.
    this.#destination.onRefused?.(() => {
      this.#logFailureChange();
      if (!this.#isSending) this.#scheduleSend(BATCH_RETRY.pauseMsMin);
    });
    this.#destination.onInterrupted?.(() => {
      this.interruptionCount++;
      this.#logInterruption();
    });
  }

  /** The reason why delivery is failing, or undefined while it works. */
  get failureReason(): string | undefined {
    const reason = this.#writeFailure ?? this.#destination.refusal;
    return reason && `audit records do not reach ${this.#displayAddress}: ${reason}`;
  }

  /** The number of records that the destination has accepted. */
  get writtenCount(): number {
    return this.#lastAcceptedRecord.seq;
  }

  /**
   * Queues the entry. Returns false if it was dropped because the queue is full. With
   * `usesReserve`, the queue may exceed its limit by `RESERVE_BYTES`.
   */
  add(entry: string, usesReserve: boolean): boolean {
    const bytesMax = this.#queueBytesMax + (usesReserve ? RESERVE_BYTES : 0);
    if (this.#queueBytes + entry.length > bytesMax) {
      this.countDropped(1);
      return false;
    }
    this.#enqueue(entry);
    if (!this.#isSending && this.#timer === undefined) this.#scheduleSend(BATCH_DELAY_MS);
    return true;
  }

  countDropped(count: number): void {
    this.droppedCount += count;
    this.#logDropped();
  }

  /**
   * Sends the queue now. Resolves when all added entries are accepted and synced. Rejects if
   * `signal` aborts before they are accepted.
   */
  async flush(signal: AbortSignal): Promise<void> {
    if (this.#queue.length > 0) {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      signal.addEventListener('abort', () => reject(signal.reason));
      this.#flushWaiters.set(resolve, this.#dequeuedCount + this.#queue.length);
      if (!this.#isSending) this.#scheduleSend(0);
      await promise.finally(() => this.#flushWaiters.delete(resolve));
    }
    await this.#destination.sync?.();
  }

  /**
   * Returns the anchor (sequence number and HMAC, to be saved in the store) of the last durable
   * record, or undefined if there is none.
   */
  async anchor(): Promise<Anchor | undefined> {
    // Note the last accepted record before the sync, because records that are written during the
    // sync may not be durable.
    const head = this.#lastAcceptedRecord;
    await this.#destination.sync?.();
    return head.seq === 0 ? undefined : { ...this.name, started: this.#startedMs, ...head };
  }

  /** Entries still in the queue are lost, and the loss is logged. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    const lost = this.#queue.length + this.droppedCount - this.#droppedReported;
    if (lost > 0)
      this.#log.event('error', `${lost} audit records did not reach ${this.#displayAddress}`);
    if (this.#destination.refusal !== undefined)
      this.#log.event(
        'error',
        `audit records that ${this.#displayAddress} has refused may be lost`,
      );
    await Promise.all([this.#chainer.close(), this.#destination.close()]);
  }

  get #displayAddress(): string {
    return this.#destination.place;
  }

  readonly #logDropped = rarely(() => {
    this.#log.event(
      'error',
      `audit records for ${this.#displayAddress} are dropped: its queue is full`,
      {
        remedy: 'fix the destination, raise its queue_size, or audit fewer kinds of event',
      },
    );
  });

  readonly #logInterruption = rarely(() => {
    this.#log.event('error', `the connection to ${this.#displayAddress} broke`, {
      consequence: 'its last audit records may be lost',
      remedy: 'run kvstore audit verify on the file of the server, to list missing records',
    });
  });

  #enqueue(entry: string): void {
    this.#queue.push(entry);
    this.#queueBytes += entry.length;
  }

  #scheduleSend(ms: number): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = setTimeout(() => void this.#send().catch(crash), ms);
  }

  /**
   * Sends one batch, and schedules the next. After a failure, the retry follows a pause. After a
   * success, remaining entries are sent at once if a `flush` waits or there is a backlog, and
   * otherwise after the batching delay.
   */
  async #send(): Promise<void> {
    this.#timer = undefined;
    this.#isSending = true;
    const queuedBeforeSend = this.#queue.length;
    const outcome = await this.#batchSender.sendBatch((countMax, signal) =>
      this.#makeBatch(countMax, signal),
    );
    this.#isSending = false;
    const isFlushWaiting = this.#flushWaiters.size > 0;
    // The write has failed in a way that a smaller batch may avoid, so one is tried at once.
    if (outcome.kind === 'split') return this.#scheduleSend(0);
    this.#writeFailure = outcome.kind === 'failed' ? outcome.reason : undefined;
    this.#logFailureChange();
    if (outcome.kind === 'failed') {
      return this.#scheduleSend(isFlushWaiting ? BATCH_RETRY.pauseMsMin : outcome.pauseMs);
    }
    const hasBacklog = outcome.count < queuedBeforeSend || this.#queueBytes >= BATCH_BYTES_MAX / 2;
    if (this.#queue.length > 0)
      this.#scheduleSend(isFlushWaiting || hasBacklog ? 0 : BATCH_DELAY_MS);
  }

  /**
   * Chains the oldest queued entries into a batch. The queue and `#lastAcceptedRecord` advance only when the
   * batch's `send` succeeds (invariant 3).
   */
  async #makeBatch(countMax: number, signal: AbortSignal): Promise<Batch> {
    const newlyOpenedFile = await this.#destination.prepare?.();
    let [count, bytes] = [0, 0];
    for (const entry of this.#queue) {
      count++;
      bytes += entry.length;
      if (count === countMax || bytes >= BATCH_BYTES_MAX) break;
    }
    const entries = this.#queue.slice(0, count);
    // A newly opened file first gets an `open` record with its current size, so that a verifier can
    // detect if bytes before the record are removed later.
    if (newlyOpenedFile !== undefined)
      entries.unshift(encodeEntry({ event: 'audit', operation: 'open', ...newlyOpenedFile }));
    const { lines, head } = await this.#chainer.chain(this.#lastAcceptedRecord, entries);
    const send = async (): Promise<void> => {
      await this.#destination.write(lines, signal);
      // `previous` is set if another program has deleted or truncated the file that was in use
      // before. Its value says which of the two happened.
      if (newlyOpenedFile?.previous !== undefined) this.#logFileLoss(newlyOpenedFile.previous);
      this.#lastAcceptedRecord = head;
      this.#dequeue(count, bytes);
    };
    return { count, send };
  }

  #dequeue(count: number, bytes: number): void {
    this.#queue.splice(0, count);
    this.#queueBytes -= bytes;
    this.#dequeuedCount += count;
    this.#enqueueDroppedCount();
    for (const [resolve, awaitedCount] of this.#flushWaiters)
      if (awaitedCount <= this.#dequeuedCount) resolve();
  }

  #enqueueDroppedCount(): void {
    const count = this.droppedCount - this.#droppedReported;
    if (count > 0) this.#enqueue(encodeEntry({ event: 'audit', operation: 'dropped', count }));
    this.#droppedReported = this.droppedCount;
  }

  #logFileLoss(how: string): void {
    this.#log.event(
      'warn',
      `the audit file ${this.#displayAddress} was ${how} while it was in use`,
      {
        consequence: 'kvstore audit verify fails unless it is given a copy of its records',
      },
    );
  }

  /** Logs the beginning and the end of a failure. */
  #logFailureChange(): void {
    const { failureReason } = this;
    const isFailing = failureReason !== undefined;
    if (this.#isClosed || this.#isFailureLogged === isFailing) return;
    this.#isFailureLogged = isFailing;
    const consequence = 'they are queued, and dropped when the queue is full';
    if (failureReason === undefined)
      this.#log.event('info', `audit records reach ${this.#displayAddress} again`);
    else this.#log.event('error', failureReason, { consequence });
  }
}
