/**
 * `SeriesDelete`: deletes the samples within a range of time. Samples are stored in blocks. A block
 * is a key that holds samples of one append, all from the same hour. A block within the range is
 * deleted. One that lies only partly in it is replaced by its remainder: a block of the rest.
 *
 * A block's stamp (the log time and revision of its append) orders the appends: of two samples with
 * the same time, the one with the later stamp hides the other, unless its block has `keepsOthers`.
 *
 * A deletion is not atomic. A "pass" scans the range, and commits in as many transactions as it
 * needs. Blocks that have changed meanwhile are left to another pass.
 *
 * Invariants
 *   1. Samples outside the range read the same at every revision: a block's remainder is written in
 *      the transaction that deletes the block, with its stamp and what is left of its retention.
 *   2. A block is changed only if it is unchanged since it was read, so concurrent deletions never
 *      resurrect a sample.
 *   3. The blocks of an hour are deleted from the oldest stamp to the newest. Otherwise a hidden
 *      sample would reappear between two transactions. This holds as long as the blocks fit
 *      `HELD_BYTES_MAX` and the node's memory.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { SeriesDeleteRequest } from '@kvstore/api';
import { failure, FailureException, Limits, orThrow } from '@kvstore/contract';
import {
  bytesOf,
  entriesQuery,
  type Handler,
  namespaceOf,
  type OperationContext,
  refuseField,
  Scan,
  TimeLeft,
} from '@kvstore/service';
import {
  type Compare,
  compareStamps,
  type Operation,
  type Stamp,
  stampTags,
} from '@kvstore/state-machine';
import { parseTime, plural } from '@kvstore/std';
import { blockKey, HOUR_MS, seriesKeyPrefix, spanOf } from './block-key.ts';
import { BlockScan, LINEARIZABLE_FIELDS, type StoredBlock } from './block-scan.ts';
import { BLOCK_CONTENT_TYPE, encodeBlock, type Sample, uniqueSalt } from './block.ts';
import { BLOCK_BYTES, HELD_BYTES_MAX, nextSample } from './merge.ts';
import { deletionRefusal } from './refusal.ts';
import { type RangeFields, rangeOf, type TimeRange } from './time-range.ts';

/** Changing a block takes up to two operations: its delete, and the put of its remainder. */
const TRANSACTION_CHANGES_MAX = 256;
/** How many bytes of blocks to decode before yielding to other requests. */
const BYTES_PER_TURN = 64 * 1024;
const PASSES_MAX = 32;
/** Zero, or a time from 2001 to 2286. */
const PLAUSIBLE_MILLISECONDS = /^(?:0|[1-9]\d{12})$/;

/** The deletion or rewrite of one block. */
interface Change {
  readonly stamp: Stamp;
  readonly compare: Compare;
  readonly operations: readonly Operation[];
  /** The number of samples that this change deletes. */
  readonly deleted: number;
  /** An upper bound of the change's size in a transaction. */
  readonly bytes: number;
}

export const deleteSamples: Handler<'SeriesDelete'> = async (request, context) => {
  checkBounds(request);
  const deletion = new Deletion(request, context);
  try {
    await deletion.run();
    return { deleted: deletion.deleted, revision: deletion.revision };
  } catch (error) {
    if (!(error instanceof FailureException)) throw error;
    const { deleted } = deletion;
    if (deleted === 0) return deletionRefusal(request.name, error.failure);
    // The original failure alone would wrongly say that nothing was written.
    const detail = `${plural(deleted, 'sample was', 'samples were')} deleted, but others may remain: send the request again. ${error.failure.detail}`;
    return failure('COMMIT_UNKNOWN', detail, { extra: { deleted } });
  }
};

/**
 * Refuses missing, empty and implausible bounds, which could delete far more than was meant. An
 * empty bound may come from an unset shell variable. A short number may be a year or a date, but
 * would be read as milliseconds.
 */
function checkBounds(request: RangeFields): void {
  if (request.from === undefined && request.to === undefined) {
    refuseField('from', 'or to is required: from=0 deletes all samples');
  }
  for (const field of ['from', 'to'] as const) {
    const text = request[field];
    if (text === undefined) continue;
    if (text === '') refuseField(field, 'is empty: specify a time, or omit it for an open range');
    if (/^\d+$/.test(text) && !PLAUSIBLE_MILLISECONDS.test(text) && !parseTime(text)) {
      refuseField(
        field,
        `is ${text.slice(0, 32)}, which may be seconds or a date: write milliseconds since 1970 with 13 digits, or a time in ISO 8601`,
      );
    }
  }
}

class Deletion {
  deleted = 0;
  revision = 0;
  readonly #namespace: string;
  readonly #prefix: string;
  readonly #range: TimeRange;
  readonly #context: OperationContext;
  readonly #timeLeft: TimeLeft;
  #passHadConflict = false;
  #hasPassedRateLimits = false;

  constructor(request: SeriesDeleteRequest, context: OperationContext) {
    this.#namespace = namespaceOf(request);
    this.#prefix = seriesKeyPrefix(request.name);
    this.#range = rangeOf(request);
    this.#context = context;
    this.#timeLeft = new TimeLeft(context.timeoutMs);
  }

  /**
   * Makes passes over the range, until one finds no block that was changed concurrently. Throws
   * `FailureException`.
   */
  async run(): Promise<void> {
    const [namespace, prefix] = [this.#namespace, this.#prefix];
    await this.#checkAccessAndAdvanceLogTime();
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const scan = new Scan(
        LINEARIZABLE_FIELDS,
        this.#context,
        'raise it, or delete a shorter range',
        {
          isFollowUp: true,
        },
      );
      this.#passHadConflict = false;
      // Revision 0 means the current revision.
      await this.#runPass(
        new BlockScan(scan, prefix, entriesQuery({ namespace, prefix, revision: 0 })),
      );
      if (!this.#passHadConflict) return;
    }
    throw new FailureException(
      failure('UNAVAILABLE', 'Other requests keep changing these samples.'),
    );
  }

  /**
   * Sends a transaction that changes no key: its only operation is in the failure branch, which
   * never runs without comparisons. The transaction still has two effects:
   *   - It refuses a caller without write access, because access is checked for both branches.
   *   - It brings an idle store's log time up to date, which a remainder's TTL is computed from.
   */
  #checkAccessAndAdvanceLogTime(): Promise<unknown> {
    return this.#transact([], [], [{ kind: 'delete', key: bytesOf(this.#prefix) }]);
  }

  /** Scans the range once. Collects a change for each affected block, and commits in groups. */
  async #runPass(scan: BlockScan): Promise<void> {
    const uncommittedBytesMax = Math.min(
      HELD_BYTES_MAX,
      this.#context.memory.budget.answerBytesMax / 2,
    );
    const uncommitted: Change[] = [];
    let uncommittedBytes = 0;
    let bytesSinceYield = 0;
    let lastHour = 0;
    for await (const { blocks } of scan.slices(this.#range)) {
      for (const block of blocks) {
        bytesSinceYield += block.bytes;
        if (bytesSinceYield > BYTES_PER_TURN) {
          await nextTurn();
          bytesSinceYield = 0;
        }
        const change = this.#changeOf(block, scan.readPoint.logTime ?? 0);
        if (change === undefined) continue;
        const hour = Math.floor(block.samples.first / HOUR_MS);
        // Commit only between hours, unless memory runs short, so that the changes of one hour are
        // sorted together (invariant 3).
        const beginsNewHour = hour > lastHour;
        const fillsTransaction = uncommitted.length >= TRANSACTION_CHANGES_MAX;
        const isMemoryShort = uncommittedBytes > uncommittedBytesMax;
        if ((beginsNewHour && fillsTransaction) || isMemoryShort) {
          await this.#commitInStampOrder(uncommitted.splice(0));
          uncommittedBytes = 0;
        }
        uncommitted.push(change);
        uncommittedBytes += change.bytes;
        lastHour = hour;
      }
      // Keep the uncommitted changes counted against the request's memory budget.
      scan.reportHeldBytes(uncommittedBytes);
    }
    await this.#commitInStampOrder(uncommitted);
    scan.reportHeldBytes(0);
  }

  /** Returns undefined if the block has no sample in the range. */
  #changeOf(block: StoredBlock, logTime: number): Change | undefined {
    const { stamp, samples, expiresAt } = block;
    const keptSamples: Sample[] = [];
    let deleted = 0;
    // `samples` is a cursor, which `nextSample` advances.
    while (nextSample(block)) {
      if (samples.time >= this.#range.from && samples.time < this.#range.to) deleted++;
      else keptSamples.push({ time_ms: samples.time, value: samples.value });
    }
    if (deleted === 0) return undefined;
    const key = bytesOf(block.key);
    const compare: Compare = {
      key,
      target: 'mod-revision',
      relation: 'equal',
      operand: block.modRevision,
    };
    const operations: Operation[] = [{ kind: 'delete', key }];
    // A fixed overhead, plus a key each for the comparison, the delete and the put.
    let bytes = BLOCK_BYTES + 3 * key.length;
    if (keptSamples.length > 0) {
      const value = encodeRemainder(block, keptSamples);
      operations.push({
        kind: 'put',
        key: bytesOf(blockKey(this.#prefix, spanOf(keptSamples), value)),
        value,
        contentType: BLOCK_CONTENT_TYPE,
        tags: stampTags(stamp),
        ttlMs: expiresAt === undefined ? undefined : expiresAt - logTime,
      });
      bytes += value.length;
    }
    return { stamp, compare, operations, deleted, bytes };
  }

  /**
   * Commits the changes from the oldest stamp to the newest (invariant 3), in as many transactions
   * as their number and size require.
   */
  async #commitInStampOrder(changes: readonly Change[]): Promise<void> {
    const batch: Change[] = [];
    let bytes = 0;
    for (const change of changes.toSorted((a, b) => compareStamps(a.stamp, b.stamp))) {
      if (
        batch.length === TRANSACTION_CHANGES_MAX ||
        bytes + change.bytes > Limits.inlineBytesMax
      ) {
        await this.#commitInOneTransaction(batch.splice(0));
        bytes = 0;
      }
      batch.push(change);
      bytes += change.bytes;
    }
    await this.#commitInOneTransaction(batch);
  }

  /**
   * Commits the changes in one transaction. If some blocks have changed or expired meanwhile, the
   * transaction writes nothing, and is repeated without those blocks. They are left to another
   * pass. Each change has one comparison, at the same index.
   */
  async #commitInOneTransaction(changes: readonly Change[]): Promise<void> {
    if (changes.length === 0) return;
    const { failed } = await this.#transact(
      changes.map(({ compare }) => compare),
      changes.flatMap(({ operations }) => operations),
    );
    if (failed.length > 0) {
      this.#passHadConflict = true;
      const conflictingIndexes = new Set(failed.map(({ place: compareIndex }) => compareIndex));
      return this.#commitInOneTransaction(
        changes.filter((_, compareIndex) => !conflictingIndexes.has(compareIndex)),
      );
    }
    for (const { deleted } of changes) this.deleted += deleted;
  }

  async #transact(
    compares: readonly Compare[],
    success: readonly Operation[],
    otherwise: readonly Operation[] = [],
  ) {
    const { kv, principal } = this.#context;
    const outcome = orThrow(
      await kv.write(
        {
          kind: 'transaction',
          namespace: this.#namespace,
          principal,
          idempotencyKey: undefined,
          compares,
          success,
          failure: otherwise,
          isFollowUp: this.#hasPassedRateLimits,
        },
        Math.max(this.#timeLeft.ms, 1),
      ),
    );
    this.#hasPassedRateLimits = true;
    this.revision = outcome.revision;
    return outcome;
  }
}

/**
 * A block's key contains a hash of its bytes. So a remainder would overwrite any other block with
 * exactly the same samples, and that block's stamp would be lost. A unique salt in the bytes
 * prevents this.
 */
function encodeRemainder(original: StoredBlock, keptSamples: readonly Sample[]): Uint8Array {
  const { key, stamp, samples } = original;
  const seed = `${key} ${stamp.logTime} ${stamp.revision}`;
  // A block with `keepsOthers` hides no samples. The remainder inherits this flag through its salt.
  return encodeBlock(keptSamples, uniqueSalt(seed, samples.keepsOthers));
}
