/** Values that are not in memory as a whole. */
import type { KvEntry } from '@kvstore/cluster-client';

/** A value on its way from a client to the store. */
export interface IncomingValue {
  /** Undefined: the client has not said how long it is. */
  readonly bytes: number | undefined;
  /**
   * Its bytes in order, in parts of any size. They are read once, and not faster than they are
   * stored. A `FailureException` becomes the answer, for example if the client has gone.
   */
  readonly parts: AsyncIterable<Uint8Array>;
}

/** A value on its way from the store to a client. */
export interface OutgoingValue {
  readonly kind: 'value';
  readonly bytes: number;
  /**
   * Its bytes in order, in parts of at most 320 KiB. The next one is read when the one before was
   * taken. Throws `FailureException` if the rest cannot be read: then the answer, which has begun,
   * must be cut off. Has to be read by `for await`, which may stop early.
   */
  readonly parts: AsyncIterable<Uint8Array>;
}

/** Whether the value is stored in chunks outside the entry. `Values` reads those. */
export function isChunked({ chunks }: KvEntry): boolean {
  return chunks !== undefined;
}

export function sizeOf({ value, chunks }: KvEntry): number {
  return chunks?.bytes ?? value.length;
}

/** For an answer that tells only how long the value is. */
export function lengthOf(entry: KvEntry): OutgoingValue {
  return { kind: 'value', bytes: sizeOf(entry), parts: none() };
}

export async function* inOnePart(value: Uint8Array): AsyncGenerator<Uint8Array> {
  yield value;
}

async function* none(): AsyncGenerator<never> {}
