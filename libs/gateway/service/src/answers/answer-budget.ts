/**
 * The memory budget that all answers (responses) of a gateway share. An answer counts from its
 * first read until it is written to the socket.
 *
 * The size of an answer is not known in advance, so an answer may wait for more memory while
 * already holding some. If such answers held the whole budget, they would wait for each other
 * forever. To prevent that, two thirds of the budget are reserved for one answer at a time, which
 * can therefore finish. That answer is said to have "priority". All other answers share the
 * remaining third. The answer that has waited longest gets priority next.
 *
 * Each gateway thread of a node has an equal part of that shared third. The threads publish their
 * usage and pass the priority on through an `AnswerLedger` in shared memory.
 *
 * Small answers (`isSmall`) are not counted, because a socket takes them at once. A connection is
 * "backed up" if earlier answers on it are unsent. On such a connection, only tiny answers count as
 * small, and no answer gets priority.
 *
 * The answers of a guest or a person also keep to that caller's part of the budget (`AnswerShare`).
 * Answers that such callers leave unread must not use up the rest, so an eighth is a reserve.
 *
 * Invariants
 *   1. No grant raises `heldBytes`, summed over the threads, above the size of the budget. Only
 *      `resize` can.
 *   2. The answer with priority waits only for answers that have stopped growing.
 *   3. A small answer never waits.
 *   4. Every wait ends: with a grant, at its deadline, or when its client disconnects.
 *   5. An answer that the reserve holds back keeps its bytes and its priority for at most
 *      `HELD_BACK_MS_MAX`.
 */
import { type Failure, failure } from '@kvstore/contract';
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import type { Clock, Share, Timers } from '@kvstore/std';
import type { AnswerLedger } from './answer-ledger.ts';
import { AnswerShare } from './answer-share.ts';

/** The client of an answer. */
export interface Recipient {
  /** Whether the client has disconnected and cannot receive the answer. */
  hasDisconnected(): boolean;
  /** Whether the client's connection is backed up: earlier answers on it are still unsent. */
  isBackedUp?(): boolean;
}

/** The budget's record of one answer. Only the budget changes it. */
export interface Account {
  /** An answer without a recipient never counts as small, so all its bytes are counted. */
  readonly recipient: Recipient | undefined;
  bytes: number;
  /** False while the answer is small. Its bytes are then not part of `heldBytes`. */
  isCounted: boolean;
  isClosed: boolean;
  /** The caller, once it is known. Its share is looked up only for an answer that is not small. */
  holder: { readonly share: Share | undefined } | undefined;
  /** The share toward which the answer counts. */
  share: Share | undefined;
}

interface Waiter {
  readonly account: Account;
  readonly bytes: number;
  readonly deadlineMs: number;
  readonly resolve: (refusal: Failure | undefined) => void;
  /** Since when the reserve has held back this answer, if it holds memory. */
  heldBackSinceMs?: number | undefined;
}

const MIB = 1024 ** 2;
const BYTES_DEFAULT = 1024 * MIB;
/** The size limit of a small answer. The buffer of an idle socket accepts this much immediately. */
const SMALL_BYTES_MAX = 64 * 1024;
/**
 * An answer up to this size counts as small even on a backed-up connection, because making its
 * request wait would save no memory.
 */
const TINY_BYTES_MAX = 2 * 1024;
const RESERVE_FRACTION = 1 / 8;
const HELD_BACK_MS_MAX = 1_000;
const WAITERS_MAX = 16_384;
/**
 * The interval of the sweep, which drops expired or disconnected waiters and grants memory that
 * other threads have freed.
 */
const SWEEP_MS = 10;

const BUSY = failure(
  'OVERLOADED',
  'Other answers use all the memory that this node has for answers. Try again, or raise its memory limit.',
  { retryAfterMs: 1_000 },
);

export class AnswerBudget {
  /**
   * The whole budget divided by the number of threads. Grants are not checked against this figure.
   */
  readonly bytesPerThread: number;
  /** The most that one answer may hold. */
  readonly answerBytesMax: number;
  readonly refusals = { busy: 0, tooLarge: 0 };
  readonly #nodeBytesMax: number;
  /** This thread's part of the shared third of the budget, which is for answers without priority. */
  readonly #sharedBytesMax: number;
  readonly #ledger: AnswerLedger | undefined;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  /** In order of arrival. */
  readonly #waiters = new Set<Waiter>();
  readonly #sharesByOwner = new Map<string, AnswerShare>();
  /** The bytes of all answers with a share that have stopped growing. */
  readonly #unread = { bytes: 0 };
  #heldBytes = 0;
  #priorityAccount: Account | undefined;
  #isSweepScheduled = false;
  /** Set when a claim of priority has to wait for another thread. Each sweep clears it. */
  #isQueuedForPriority = false;

  constructor(
    nodeBytesMax = BYTES_DEFAULT,
    clock: Pick<Clock, 'monotonicMs'> = systemClock,
    timers: Timers = systemTimers,
    ledger?: AnswerLedger,
  ) {
    const threads = ledger?.threads ?? 1;
    this.bytesPerThread = Math.floor(nodeBytesMax / threads);
    this.answerBytesMax = Math.floor((nodeBytesMax * 2) / 3);
    this.#nodeBytesMax = nodeBytesMax;
    this.#sharedBytesMax = Math.floor((nodeBytesMax - this.answerBytesMax) / threads);
    this.#ledger = ledger;
    this.#clock = clock;
    this.#timers = timers;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  get waiterCount(): number {
    return this.#waiters.size;
  }

  /** Whether an answer waits on any thread. */
  get isContended(): boolean {
    return this.#waiters.size > 0 || this.#ledger?.areOthersWaiting === true;
  }

  /**
   * How many concurrent reads of this size one answer may run, from 1 to `max`: as many as fit into
   * a quarter of `answerBytesMax`.
   */
  maxConcurrentReads(readBytes: number, max: number): number {
    return Math.max(1, Math.min(max, Math.floor(this.answerBytesMax / 4 / readBytes)));
  }

  /**
   * Grants `bytes` more if that needs no wait, and returns whether it did. A small answer gets them
   * without being counted. Any other answer must fit into the node's whole budget, and must also
   * either fit into the shared third or get priority.
   */
  tryGrant(account: Account, bytes: number): boolean {
    const answerBytesAfter = account.bytes + bytes;
    if (account.isClosed || answerBytesAfter > this.answerBytesMax) return false;
    if (isSmall(account, answerBytesAfter)) {
      account.bytes = answerBytesAfter;
      return true;
    }
    // This thread's usage after the grant. An answer that was small until now adds its earlier
    // bytes too.
    const addedBytes = account.isCounted ? bytes : answerBytesAfter;
    const heldBytes = this.#heldBytes + addedBytes;
    const callersShare = this.#shareOf(account);
    callersShare?.update(account, /* isGrowing */ true);
    if (callersShare?.hasRoom(addedBytes) === false && !this.#mayLead(account)) return false;
    if (!this.#fitsNodeBudget(heldBytes) || this.#wouldTakeReserve(account, bytes)) return false;
    if (!this.#fitsSharedThird(account, heldBytes)) {
      const hasPriority = this.#claimPriority(account);
      if (!hasPriority) return false;
    }
    // Another thread may have had priority during the first check of the node's budget, and taken
    // more memory before it gave up the priority. So check again.
    if (this.#priorityAccount === account && !this.#fitsNodeBudget(heldBytes)) return false;
    this.#setCountedBytes(account, answerBytesAfter);
    return true;
  }

  /**
   * Waits until the answer may hold `bytes` more. Returns undefined once they are granted, or the
   * failure if they are refused.
   */
  async grant(account: Account, bytes: number, timeoutMs: number): Promise<Failure | undefined> {
    if (this.tryGrant(account, bytes)) return undefined;
    const isTooLarge = account.bytes + bytes > this.answerBytesMax;
    if (isTooLarge || this.#waiters.size >= WAITERS_MAX) return this.#refuse(account, bytes);
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    this.#scheduleSweep();
    return new Promise((resolve) => this.#waiters.add({ account, bytes, deadlineMs, resolve }));
  }

  /** Sets the number of bytes that an answer holds, even if that exceeds the budget. */
  resize(account: Account, bytes: number): void {
    if (account.isClosed) return;
    const hasShrunk = account.isCounted && bytes < account.bytes;
    if (isSmall(account, bytes)) account.bytes = bytes;
    else this.#setCountedBytes(account, bytes);
    if (hasShrunk) this.#grantToWaiters();
  }

  /**
   * Called when an answer has stopped growing. The answer keeps its bytes, and passes on the
   * priority if it has it.
   */
  yieldPriority(account: Account): void {
    const hasPriority = this.#priorityAccount === account;
    if (!hasPriority && account.share === undefined) return;
    if (hasPriority) this.#dropPriority();
    this.#shareOf(account)?.update(account, /* isGrowing */ false);
    this.#grantToWaiters();
  }

  /** Frees the answer's bytes and its priority. A small answer without priority has nothing to free. */
  close(account: Account): void {
    if (account.isClosed) return;
    account.isClosed = true;
    const hasPriority = this.#priorityAccount === account;
    if (!hasPriority && !account.isCounted && account.share === undefined) return;
    if (hasPriority) this.#dropPriority();
    this.#setCountedBytes(account, 0);
    this.#leaveShare(account);
    this.#grantToWaiters();
  }

  #setCountedBytes(account: Account, bytes: number): void {
    this.#heldBytes += account.isCounted ? bytes - account.bytes : bytes;
    account.bytes = bytes;
    account.isCounted = true;
    // An answer that has released all its memory, such as an idle stream, gives up the lead.
    this.#shareOf(account)?.update(account, bytes === 0 ? false : undefined);
    this.#ledger?.setHeldBytes(this.#heldBytes);
  }

  /** The caller must `update` the result, so that it is not left empty. */
  #shareOf(account: Account): AnswerShare | undefined {
    if (!account.isClosed) account.share ??= account.holder?.share;
    const { share } = account;
    if (share === undefined) return undefined;
    const found =
      this.#sharesByOwner.get(share.owner) ??
      new AnswerShare(share, this.bytesPerThread, this.#unread);
    this.#sharesByOwner.set(share.owner, found);
    return found;
  }

  #leaveShare(account: Account): void {
    if (account.share === undefined) return;
    const { owner } = account.share;
    const callersShare = this.#sharesByOwner.get(owner);
    callersShare?.remove(account);
    if (callersShare?.isEmpty === true) this.#sharesByOwner.delete(owner);
    account.share = undefined;
  }

  /** Whether the answer may exceed its caller's share, and get priority. */
  #mayLead(account: Account): boolean {
    if (account.share === undefined || this.#priorityAccount === account) return true;
    return this.#sharesByOwner.get(account.share.owner)?.isLeading(account) === true;
  }

  /**
   * Whether the caller would hold more than the size of the reserve, and together with the unread
   * answers of others would reach into it. The growing answers of others do not count, because they
   * may be waiting for this one.
   */
  #wouldTakeReserve(account: Account, bytes: number): boolean {
    const callersShare = account.share && this.#sharesByOwner.get(account.share.owner);
    if (callersShare === undefined) return false;
    const addedBytes = account.isCounted ? bytes : account.bytes + bytes;
    const reserveBytes = this.bytesPerThread * RESERVE_FRACTION;
    if (callersShare.bytes + addedBytes <= reserveBytes) return false;
    const heldBytes = this.#unread.bytes + callersShare.growingBytes + addedBytes;
    return !this.#fitsNodeBudget(heldBytes + reserveBytes);
  }

  #fitsNodeBudget(heldBytes: number): boolean {
    // Assume that every other thread holds at least its full part of the shared third, because it
    // may take that much at any time.
    const othersBytes = this.#ledger?.bytesHeldByOthers(this.#sharedBytesMax) ?? 0;
    return heldBytes + othersBytes <= this.#nodeBytesMax;
  }

  /**
   * Whether `heldBytes`, less the bytes of the answer with priority, fits into this thread's part
   * of the shared third. An answer on a backed-up connection may fill that part only halfway.
   */
  #fitsSharedThird(account: Account, heldBytes: number): boolean {
    const priorityBytes = this.#priorityAccount?.isCounted ? this.#priorityAccount.bytes : 0;
    const sharedBytes = heldBytes - priorityBytes;
    const sharedBytesMax = this.#sharedBytesMax;
    if (sharedBytes > sharedBytesMax) return false;
    return sharedBytes <= sharedBytesMax / 2 || !isBackedUp(account);
  }

  /**
   * Gives the answer priority if no other answer has it, and returns whether this answer now has
   * priority. An answer on a backed-up connection gets none, because it cannot be sent before those
   * ahead of it.
   */
  #claimPriority(account: Account): boolean {
    if (this.#priorityAccount === undefined && !isBackedUp(account) && this.#mayLead(account)) {
      // Without a ledger there are no other threads. If it is another thread's turn, the sweep
      // tries again.
      const isThisThreadsTurn = this.#ledger?.claimPriority() ?? true;
      if (isThisThreadsTurn) {
        this.#priorityAccount = account;
      } else {
        this.#isQueuedForPriority = true;
        this.#scheduleSweep();
      }
    }
    return this.#priorityAccount === account;
  }

  #dropPriority(): void {
    this.#priorityAccount = undefined;
    this.#ledger?.releasePriority();
  }

  #grantToWaiters(): void {
    for (const waiter of this.#waiters) {
      if (this.tryGrant(waiter.account, waiter.bytes)) {
        this.#waiters.delete(waiter);
        waiter.resolve(undefined);
      } else if (this.#wouldTakeReserve(waiter.account, waiter.bytes)) {
        const { account } = waiter;
        if (this.#priorityAccount === account && !holdsMemory(account)) this.#dropPriority();
      } else if (!waiter.account.isClosed) {
        // Claim priority for the waiter, even though it gets no bytes yet. Otherwise smaller
        // answers could starve a large one.
        this.#claimPriority(waiter.account);
      }
    }
  }

  #scheduleSweep(): void {
    if (this.#isSweepScheduled) return;
    this.#isSweepScheduled = true;
    this.#timers.after(SWEEP_MS, () => this.#sweep());
  }

  #sweep(): void {
    this.#isSweepScheduled = false;
    const nowMs = this.#clock.monotonicMs();
    for (const waiter of this.#waiters) {
      const { account, bytes, deadlineMs } = waiter;
      const isStillAwaited =
        nowMs < deadlineMs && !account.isClosed && !account.recipient?.hasDisconnected();
      if (isStillAwaited && account.bytes + bytes <= this.answerBytesMax) continue;
      this.#waiters.delete(waiter);
      waiter.resolve(this.#refuse(account, bytes));
    }
    this.#refuseHeldBack(nowMs);
    this.#isQueuedForPriority = false;
    this.#grantToWaiters();
    this.#ledger?.setWaiterCount(this.#waiters.size);
    // The threads queue for priority in the ledger. Give up this thread's place, unless one of the
    // waiters has just asked for it again.
    if (!this.#isQueuedForPriority) this.#ledger?.leaveQueue();
    if (this.#waiters.size > 0) this.#scheduleSweep();
  }

  /** Also moves the callers' other answers to the end of the queue, where they delay nobody. */
  #refuseHeldBack(nowMs: number): void {
    const owners = new Set<string | undefined>();
    for (const waiter of this.#waiters) {
      const { account, bytes } = waiter;
      const isHeldBack = holdsMemory(account) && this.#wouldTakeReserve(account, bytes);
      waiter.heldBackSinceMs = isHeldBack ? (waiter.heldBackSinceMs ?? nowMs) : undefined;
      if (nowMs - (waiter.heldBackSinceMs ?? nowMs) < HELD_BACK_MS_MAX) continue;
      owners.add(account.share?.owner);
      this.#waiters.delete(waiter);
      waiter.resolve(this.#refuse(account, bytes));
    }
    if (owners.size === 0) return;
    const moved = [...this.#waiters].filter(({ account }) => owners.has(account.share?.owner));
    for (const waiter of moved) {
      this.#waiters.delete(waiter);
      this.#waiters.add(waiter);
    }
  }

  #refuse(account: Account, bytes: number): Failure {
    if (this.#priorityAccount === account) this.#dropPriority();
    if (account.bytes + bytes <= this.answerBytesMax) {
      if (account.recipient?.hasDisconnected() !== true) this.refusals.busy += 1;
      return BUSY;
    }
    this.refusals.tooLarge += 1;
    const limit = `${(this.answerBytesMax / MIB).toFixed(1)} MiB`;
    return failure(
      'VALUE_TOO_LARGE',
      `The answer needs more than ${limit} of memory, which is this node's limit for one answer. Request less data at a time, or raise the node's memory limit.`,
    );
  }
}

function isSmall(account: Account, bytes: number): boolean {
  if (account.isCounted || account.recipient === undefined) return false;
  return bytes <= TINY_BYTES_MAX || (bytes <= SMALL_BYTES_MAX && !isBackedUp(account));
}

function holdsMemory({ isCounted, bytes }: Account): boolean {
  return isCounted && bytes > 0;
}

function isBackedUp({ recipient }: Account): boolean {
  return recipient?.isBackedUp?.() === true;
}
