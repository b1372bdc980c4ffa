/**
 * A queue of the appends that are not durable yet, in call order. The entries of one append may
 * become durable in several steps. The append's promise resolves once all of them are durable.
 *
 * The queue has no bound of its own: the Raft core bounds what is uncommitted and in flight.
 */
import { assert } from '@kvstore/std';
import type { LogIndex } from '@kvstore/std';
import type { Entry } from '@kvstore/raft';
import { recordBytes } from './log-record.ts';

/**
 * One call of `add`. `acknowledged` is the highest log index that this Raft member had acknowledged
 * by then, and is stored with each record.
 */
interface Append {
  readonly entries: readonly Entry[];
  readonly acknowledged: LogIndex;
  /** How many of the entries are durable. */
  durableCount: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export interface QueuedEntry {
  readonly entry: Entry;
  readonly acknowledged: LogIndex;
}

export class AppendQueue {
  #appends: Append[] = [];
  #bytes = 0;
  readonly #overheadBytes: number;

  /** `overheadBytes`: the most that encryption adds to a body. */
  constructor(overheadBytes: number) {
    this.#overheadBytes = overheadBytes;
  }

  /** Bytes that the waiting entries will take in segments. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#appends.length === 0;
  }

  /** Upper bound on the size of an entry's record. */
  bytesOf({ body }: Entry): number {
    return recordBytes(body.length + this.#overheadBytes);
  }

  add(entries: readonly Entry[], acknowledged: LogIndex): Promise<void> {
    for (const entry of entries) this.#bytes += this.bytesOf(entry);
    return new Promise((resolve, reject) => {
      this.#appends.push({ entries, acknowledged, durableCount: 0, resolve, reject });
    });
  }

  /** Entries that are not durable, in order. */
  *pendingEntries(): Generator<QueuedEntry> {
    for (const append of this.#appends) {
      const { entries } = append;
      for (let i = append.durableCount; i < entries.length; i++) {
        yield { entry: entries[i] as Entry, acknowledged: append.acknowledged };
      }
    }
  }

  /** Marks the next `count` entries as durable, and resolves the completed appends in order. */
  markDurable(count: number): void {
    let rest = count;
    let finished = 0;
    for (const append of this.#appends) {
      if (rest === 0) break;
      const taken = Math.min(rest, append.entries.length - append.durableCount);
      for (let i = append.durableCount; i < append.durableCount + taken; i++) {
        this.#bytes -= this.bytesOf(append.entries[i] as Entry);
      }
      append.durableCount += taken;
      rest -= taken;
      if (append.durableCount < append.entries.length) break;
      finished += 1;
    }
    assert(rest === 0, 'more entries became durable than were appended');
    for (const append of this.#appends.splice(0, finished)) append.resolve();
  }

  rejectAll(error: unknown): void {
    const appends = this.#appends;
    this.#appends = [];
    this.#bytes = 0;
    for (const append of appends) append.reject(error);
  }

  /**
   * Returns the contiguous entries with which the log will end once the whole queue is written. As
   * in Raft, an entry replaces any earlier entries at or above its index. For example, appending 5,
   * 6, 7 and then a new 6 gives 5 and the new 6.
   */
  pendingTail(): readonly Entry[] {
    const tail: Entry[] = [];
    for (const { entry } of this.pendingEntries()) {
      const firstIndex = tail[0]?.index ?? entry.index;
      const keptCount = Math.max(entry.index - firstIndex, 0);
      tail.length = keptCount;
      tail.push(entry);
    }
    return tail;
  }
}
