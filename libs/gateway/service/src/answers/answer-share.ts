/**
 * Keeps the answers of a caller with a `Share` to that fraction of a thread's memory for answers.
 *
 * An answer may be larger than the share, and growing answers must not wait for each other. So the
 * caller's oldest growing answer "leads": it may exceed the share, unless the caller has left
 * earlier answers unread.
 */
import type { Share } from '@kvstore/std';

interface Answer {
  readonly bytes: number;
  readonly isCounted: boolean;
}

/** Enough for a few large values that are being streamed, a chunk at a time. */
const UNREAD_BYTES_MAX = 1024 * 1024;

/** The answers of one caller. */
export class AnswerShare {
  readonly #bytesMax: number;
  /** The counted bytes of each answer. */
  readonly #bytesByAnswer = new Map<Answer, number>();
  /** Oldest first. */
  readonly #growing = new Set<Answer>();
  readonly #unread: { bytes: number };
  #bytes = 0;
  #growingBytes = 0;

  /** `unread` is common to all callers, and sums their answers that have stopped growing. */
  constructor(share: Share, budgetBytes: number, unread: { bytes: number }) {
    this.#unread = unread;
    this.#bytesMax = budgetBytes * share.fraction;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get growingBytes(): number {
    return this.#growingBytes;
  }

  get isEmpty(): boolean {
    return this.#bytesByAnswer.size === 0;
  }

  hasRoom(bytes: number): boolean {
    return this.#bytes + bytes <= this.#bytesMax;
  }

  isLeading(answer: Answer): boolean {
    const [oldest] = this.#growing;
    return oldest === answer && this.#bytes - this.#growingBytes <= UNREAD_BYTES_MAX;
  }

  /** Takes note of the answer's present size. */
  update(answer: Answer, isGrowing = this.#growing.has(answer)): void {
    this.#subtract(answer);
    const bytes = answer.isCounted ? answer.bytes : 0;
    this.#bytesByAnswer.set(answer, bytes);
    this.#bytes += bytes;
    if (isGrowing) {
      this.#growing.add(answer);
      this.#growingBytes += bytes;
    } else {
      this.#growing.delete(answer);
      this.#unread.bytes += bytes;
    }
  }

  remove(answer: Answer): void {
    this.#subtract(answer);
    this.#bytesByAnswer.delete(answer);
    this.#growing.delete(answer);
  }

  #subtract(answer: Answer): void {
    const bytes = this.#bytesByAnswer.get(answer) ?? 0;
    this.#bytes -= bytes;
    if (this.#growing.has(answer)) this.#growingBytes -= bytes;
    else this.#unread.bytes -= bytes;
  }
}
