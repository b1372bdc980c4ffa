/**
 * Reserves memory for one page that is sent to another region. A page ends early when the memory
 * budget for responses runs out. A page is never refused as too large, because the other region
 * must receive whatever this one has accepted. So a page may exceed its reservation, and `finish`
 * counts the excess. A request can still fail for now, if memory stays short.
 */
import { failure, FailureException, orThrow } from '@kvstore/contract';
import type { AnswerMemory } from '@kvstore/service';
import type { StoredRecord } from '@kvstore/state-machine';

/** Bytes of memory per byte of a page, which is held both in binary and as base64 text. */
const MEMORY_PER_PAGE_BYTE = 2.5;
/** The estimated size of a change's attributes, excluding tags. */
const CHANGE_BYTES = 64;

/** `reserveUnlessOverloaded` fails instead of waiting if this many responses are already waiting for memory. */
const WAITING_MAX = 16;

export class PageReservation {
  readonly #memory: AnswerMemory;
  readonly #timeoutMs: number;

  constructor(memory: AnswerMemory, timeoutMs: number) {
    this.#memory = memory;
    this.#timeoutMs = timeoutMs;
  }

  /** Reserves memory for a page of this size, if that is possible without waiting. */
  tryReserve(pageBytes: number): boolean {
    const missing = this.#unreservedBytes(pageBytes);
    return missing <= 0 || this.#memory.tryReserve(missing);
  }

  /**
   * Waits until memory for a page of this size is reserved. The reservation is capped at the limit
   * for one response. Throws `FailureException`.
   */
  async reserve(pageBytes: number): Promise<void> {
    const { budget, bytes } = this.#memory;
    const missing = Math.min(this.#unreservedBytes(pageBytes), budget.answerBytesMax - bytes);
    if (missing > 0) orThrow(await this.#memory.reserve(missing, this.#timeoutMs));
  }

  /**
   * Like `reserve`, for a caller that already holds a read result. That result takes unreserved
   * memory during the wait, so the call fails if too many responses are waiting.
   */
  async reserveUnlessOverloaded(pageBytes: number): Promise<void> {
    if (this.#memory.budget.waiterCount < WAITING_MAX) return this.reserve(pageBytes);
    const detail =
      'Too many responses are waiting for memory on this node. Try again, or raise its memory limit.';
    throw new FailureException(failure('OVERLOADED', detail, { retryAfterMs: 1_000 }));
  }

  /**
   * Adjusts the reservation to the page's final size, even beyond the budget, because the page is
   * already in memory.
   */
  finish(pageBytes: number): void {
    this.#memory.forceReserve(this.#unreservedBytes(pageBytes));
    this.#memory.finishGrowing();
  }

  /**
   * Returns how much more memory a page of this size needs. The result is negative if too much is
   * reserved, in which case `finish` gives the excess back.
   */
  #unreservedBytes(pageBytes: number): number {
    return Math.ceil(pageBytes * MEMORY_PER_PAGE_BYTE) - this.#memory.bytes;
  }
}

/** The size of changes in a page, without the chunks of large values. */
export function inlineBytesOf(
  changes: readonly { readonly key: Uint8Array; readonly record?: StoredRecord | undefined }[],
): number {
  let bytes = 0;
  for (const { key, record } of changes) {
    bytes += CHANGE_BYTES + key.length;
    if (record?.kind !== 'value') continue;
    bytes += record.value.length;
    for (const { name, value } of record.tags) bytes += name.length + value.length;
  }
  return bytes;
}
