/**
 * The revisions that reach a window while it waits for a refill. Without them, the watch would
 * have to leave the hub, and read these revisions and their refills for itself.
 *
 * Invariant: the revisions of all windows of a thread stay within one limit. Equal watches get the
 * same objects from the hub, so each is counted once.
 */
import type { WatchedRevision } from '@kvstore/cluster-client';
import type { AnswerBudget } from '../../answers/answer-budget.ts';
import { AnswerMemory } from '../../answers/answer-memory.ts';
import { sizesOf } from '../memory/event-sizes.ts';

/** The estimated memory of a place in a queue. */
const PLACE_BYTES = 16;

export class WaitingRevisions {
  readonly #memory: WaitingMemory;
  readonly #queue: WatchedRevision[] = [];

  constructor(memory: WaitingMemory) {
    this.#memory = memory;
  }

  get first(): WatchedRevision | undefined {
    return this.#queue[0];
  }

  /** Returns false if there is no memory for the revision. */
  tryAdd(watched: WatchedRevision): boolean {
    if (!this.#memory.tryHold(watched)) return false;
    this.#queue.push(watched);
    return true;
  }

  removeFirst(): void {
    const first = this.#queue.shift();
    if (first !== undefined) this.#memory.release(first);
  }

  clear(): void {
    for (const watched of this.#queue.splice(0)) this.#memory.release(watched);
  }
}

export class WaitingMemory {
  readonly #memory: AnswerMemory;
  readonly #bytesMax: number;
  readonly #holders = new Map<WatchedRevision, number>();

  constructor(budget: AnswerBudget, bytesMax: number) {
    this.#memory = new AnswerMemory(budget);
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#memory.bytes;
  }

  tryHold(watched: WatchedRevision): boolean {
    const holders = this.#holders.get(watched) ?? 0;
    const bytes = addedBytes(watched, holders);
    if (this.bytes + bytes > this.#bytesMax) return false;
    this.#holders.set(watched, holders + 1);
    this.#memory.forceReserve(bytes);
    return true;
  }

  release(watched: WatchedRevision): void {
    const others = (this.#holders.get(watched) as number) - 1;
    if (others === 0) this.#holders.delete(watched);
    else this.#holders.set(watched, others);
    this.#memory.forceReserve(-addedBytes(watched, others));
  }
}

function addedBytes(watched: WatchedRevision, otherHolders: number): number {
  return PLACE_BYTES + (otherHolders === 0 ? watched.renderCached(sizesOf).heapBytes : 0);
}
