/**
 * The memory of all watches of a gateway, as shares of its `AnswerBudget`. Memory is normally
 * reserved before a message is written. A message written without a reservation is charged
 * afterwards, to `largeMessages` whatever its size.
 *
 * Invariant: a watch takes memory from the pools in the order `revisions`, `messages`,
 * `largeMessages`, `copies`. A message that holds memory never waits for a pool earlier in that
 * order, so there is no deadlock.
 */
import type { WatchedRevision } from '@kvstore/cluster-client';
import { Limits } from '@kvstore/contract';
import { Semaphore } from '@kvstore/std';
import type { AnswerBudget } from '../../answers/answer-budget.ts';
import type { SharedMessage } from '../shared-message.ts';
import type { WatchConnection } from '../watch-output.ts';
import { WaitingMemory } from '../window/waiting-revisions.ts';
import { WindowLoads } from '../window/window-loads.ts';
import { WindowMemory } from '../window/window-memory.ts';
import { Backlogs } from './backlogs.ts';
import { type Hold, MemoryPool } from './memory-pool.ts';

const MIB = 1024 ** 2;
/**
 * The largest message that reserves memory in the pool `messages` rather than `largeMessages`. It
 * has room for one value whose every byte is escaped in JSON.
 */
const ORDINARY_BYTES_MAX = 2.5 * MIB;
/**
 * Bounds for `messageBytesMax`. `min` has room for one change with its previous value. `max` stays
 * within the longest string that a JavaScript client can hold.
 */
const MESSAGE_BYTES_BOUNDS = { min: 2 * ORDINARY_BYTES_MAX, max: 500 * MIB } as const;
const CONCURRENT_READS_BOUNDS = { min: 4, max: 64 } as const;
const INDEX_LOOKUPS_MAX = 64;

export class WatchMemory {
  /** Memory for queued revisions. */
  readonly revisions: MemoryPool<WatchedRevision>;
  readonly messages: MemoryPool<SharedMessage>;
  /** A pool of its own, so that ordinary messages do not queue behind a large one. */
  readonly largeMessages: MemoryPool<SharedMessage>;
  /** Memory for the copies that connections make of shared messages. */
  readonly copies: MemoryPool;
  /**
   * Tracks the connections whose clients have unread messages, and closes stalled ones while
   * anything waits for memory.
   */
  readonly backlogs: Backlogs;
  /** The size limit of any message, including a large one. */
  readonly messageBytesMax: number;
  /** How many previous values of changed keys are read concurrently for one message. */
  readonly readsMax: number;
  /** Limits how many snapshot pages all watches together read at a time. */
  readonly snapshotReads: Semaphore;
  /** Limits how many live queries look up their index at a time. The limit of watches bounds the queue. */
  readonly indexLookups = new Semaphore(INDEX_LOOKUPS_MAX);
  /** Memory for the entries that are read to refill a window. Its holders wait for no other pool. */
  readonly refills: MemoryPool;
  /** Memory for the revisions that wait behind a refill. Nothing waits for it. */
  readonly behindRefills: WaitingMemory;
  /** Windows last as long as their watches, so they do not count against the `AnswerBudget`. */
  readonly windows: WindowMemory;
  readonly windowLoads = new WindowLoads();

  constructor(budget: AnswerBudget) {
    // The four pools divide the budget in the ratio 1 : 1 : 4 : 2. `messages` has extra room for
    // one ordinary message of the largest size.
    const eighth = Math.floor(budget.bytesPerThread / 8);
    this.revisions = new MemoryPool(budget, eighth);
    this.messages = new MemoryPool(budget, eighth + ORDINARY_BYTES_MAX);
    this.largeMessages = new MemoryPool(budget, 4 * eighth);
    this.copies = new MemoryPool(budget, 2 * eighth);
    this.refills = new MemoryPool(budget, eighth);
    this.behindRefills = new WaitingMemory(budget, eighth);
    this.windows = new WindowMemory(4 * eighth);
    this.messageBytesMax = clamp(MESSAGE_BYTES_BOUNDS, 4 * eighth);
    // The values that are read concurrently should fit in a sixteenth of the budget.
    this.readsMax = clamp(CONCURRENT_READS_BOUNDS, Math.floor(eighth / 2 / Limits.inlineBytesMax));
    this.snapshotReads = new Semaphore(this.readsMax);
    const pools = [this.revisions, this.messages, this.largeMessages, this.copies];
    const isContended = (): boolean => budget.isContended || pools.some((pool) => pool.hasWaiters);
    // The first argument limits the unsent bytes for which no memory was reserved.
    this.backlogs = new Backlogs(2 * eighth, isContended);
  }

  /**
   * Call this after writing a message for which no memory was reserved. Charges the connection's
   * unsent bytes to `largeMessages` until the client has read them.
   */
  chargeUnsentBytes(connection: WatchConnection): void {
    const bytes = connection.unsentBytes;
    this.largeMessages.adjustHeldBytes(bytes);
    this.backlogs.recordWrite(connection, {
      release: () => this.largeMessages.adjustHeldBytes(-bytes),
    });
  }

  /** Reserves memory for a message. Calls with the same `key` share one reservation. */
  holdMessage(bytes: number, key: string | undefined): Hold<SharedMessage> {
    return (bytes > ORDINARY_BYTES_MAX ? this.largeMessages : this.messages).hold(bytes, key);
  }
}

function clamp(
  { min, max }: { readonly min: number; readonly max: number },
  value: number,
): number {
  return Math.min(max, Math.max(min, value));
}
