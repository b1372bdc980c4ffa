/**
 * Tracks the append messages that were sent to one follower and are not yet acknowledged, oldest
 * first. Their number and total size are limited (Raft thesis 10.2.1). One append is always
 * allowed, however large.
 */
import { assert, type LogIndex } from '@kvstore/std';

export interface InflightLimits {
  readonly appendBytesMax: number;
  readonly inflightBytesMax: number;
  readonly inflightAppendsMax: number;
}

/** One unacknowledged append. `last` is the index of its last log entry. */
interface Inflight {
  readonly last: LogIndex;
  readonly bytes: number;
}

export class Inflights {
  readonly #limits: InflightLimits;
  #appends: Inflight[] = [];
  #bytes = 0;

  constructor(limits: InflightLimits) {
    this.#limits = limits;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get count(): number {
    return this.#appends.length;
  }

  /** Whether another append with entries may be sent. */
  get hasRoom(): boolean {
    if (this.#appends.length === 0) return true;
    const { appendBytesMax, inflightBytesMax, inflightAppendsMax } = this.#limits;
    if (this.#appends.length >= inflightAppendsMax) return false;
    return this.#bytes + appendBytesMax <= inflightBytesMax;
  }

  add(last: LogIndex, bytes: number): void {
    this.#appends.push({ last, bytes });
    this.#bytes += bytes;
  }

  /** Removes the appends that are acknowledged up to `match`. */
  release(match: LogIndex): void {
    let acknowledged = 0;
    for (const { last, bytes } of this.#appends) {
      if (last > match) break;
      this.#bytes -= bytes;
      acknowledged++;
    }
    if (acknowledged > 0) this.#appends.splice(0, acknowledged);
  }

  clear(): void {
    this.#appends = [];
    this.#bytes = 0;
  }

  check(): void {
    assert(this.#bytes >= 0, 'the count of bytes in flight must not be negative');
  }
}
