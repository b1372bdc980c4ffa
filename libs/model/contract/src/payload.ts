/**
 * The content of a bus message: bytes, or a value that can be encoded. A bus within one thread
 * delivers a value as it is. Every other bus calls `payloadBytes` or `payloadParts` where the
 * message leaves the thread.
 *
 * Invariant: nothing that a payload refers to changes after it was handed to a bus. So the sender
 * must first copy any bytes whose buffer will be reused, such as the records of a store, and
 * receivers must not modify a payload.
 */
import { type ByteParts, joinParts } from '@kvstore/std';

export type Payload = Uint8Array | { encode(): ByteParts };

/** The bytes that another thread or process receives. */
export function payloadBytes(payload: Payload): Uint8Array {
  return joinParts(payloadParts(payload));
}

/** The same bytes without a copy, for a bus that copies them anyway. */
export function payloadParts(payload: Payload): ByteParts {
  return ArrayBuffer.isView(payload) ? payload : payload.encode();
}
