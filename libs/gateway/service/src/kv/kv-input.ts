/**
 * Checks keys, values and their attributes against the public contract ("Keys and values"), for all
 * protocols. Each check returns a `Failure`, or undefined if the input is valid.
 */
import { isUtf8 } from 'node:buffer';
import {
  checkKeyLength,
  checkMediaType,
  failure,
  invalidRequest,
  Limits,
  type Failure,
} from '@kvstore/contract';
import { MESSAGE_BYTES_MAX, type Condition, type Tag } from '@kvstore/state-machine';
import { BYTES_TYPE } from '@kvstore/std';

export const DEFAULT_NAMESPACE = 'default';
export const DEFAULT_CONTENT_TYPE = BYTES_TYPE;

const NAMESPACE = /^[a-z0-9][a-z0-9._-]{0,62}$/;
const PRINTABLE = /^[\x20-\x7e]+$/;

export function checkNamespace(namespace: string): Failure | undefined {
  if (namespace === DEFAULT_NAMESPACE || NAMESPACE.test(namespace)) return undefined;
  return invalidRequest('A namespace must match [a-z0-9][a-z0-9._-]{0,62}.', 'namespace');
}

export function checkKey(key: Uint8Array): Failure | undefined {
  const refusal = checkKeyLength(key.length);
  if (refusal !== undefined || isAscii(key) || isUtf8(key)) return refusal;
  return invalidRequest('The key is not UTF-8.', 'key');
}

/** For input as short as a key, a loop is faster than a native call. */
function isAscii(key: Uint8Array): boolean {
  let bits = 0;
  for (let i = 0; i < key.length; i++) bits |= key[i] as number;
  return bits < 0x80;
}

/** Checks a value that is sent in one piece. */
export function checkValue(value: Uint8Array): Failure | undefined {
  const { inlineBytesMax: max } = Limits;
  return value.length <= max ? undefined : valueTooLarge(value.length, max);
}

export function valueTooLarge(
  bytes: number | undefined,
  max: number = Limits.valueBytesMax,
): Failure {
  const detail =
    bytes === undefined
      ? `The value is larger than ${max} bytes.`
      : `The value has ${bytes} bytes, the limit is ${max} bytes.`;
  return failure('VALUE_TOO_LARGE', detail);
}

export function checkContentType(contentType: string): Failure | undefined {
  return contentType === DEFAULT_CONTENT_TYPE ? undefined : checkMediaType(contentType);
}

/**
 * Sorts the tags, so that their order does not matter when a request is repeated. Clients keep tags
 * in maps, and some maps change their order.
 */
export function sortedTags(tags: readonly Tag[]): readonly Tag[] {
  return tags.length < 2 ? tags : tags.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

export function checkLeaseTtl(ttlMs: number): Failure | undefined {
  const { leaseTtlMsMin: min, leaseTtlMsMax: max } = Limits;
  if (Number.isSafeInteger(ttlMs) && ttlMs >= min && ttlMs <= max) return undefined;
  return invalidRequest('The time to live of a lease must be 1 second to 24 hours.', 'ttl_seconds');
}

export function checkTimeout(timeoutMs: number): Failure | undefined {
  if (Number.isSafeInteger(timeoutMs) && timeoutMs >= 1 && timeoutMs <= Limits.timeoutMsMax) {
    return undefined;
  }
  return invalidRequest(`A timeout must be 1 ms to ${Limits.timeoutMsMax / 1_000} s.`);
}

export function checkIdempotencyKey(key: string | undefined): Failure | undefined {
  if (key === undefined) return undefined;
  if (key.length <= Limits.idempotencyKeyBytesMax && PRINTABLE.test(key)) return undefined;
  return invalidRequest(
    `An idempotency key must be 1 to ${Limits.idempotencyKeyBytesMax} printable ASCII characters.`,
  );
}

export function checkConditions(conditions: readonly Condition[]): Failure | undefined {
  for (const condition of conditions) {
    if (!('revisions' in condition)) continue;
    if (condition.revisions.length > Limits.conditionRevisionsMax) {
      return invalidRequest(
        `A condition may name at most ${Limits.conditionRevisionsMax} revisions.`,
      );
    }
  }
  return undefined;
}

export function checkMessage(message: string | undefined): Failure | undefined {
  if (message === undefined) return undefined;
  const bytes = Buffer.byteLength(message);
  if (bytes <= MESSAGE_BYTES_MAX) return undefined;
  const detail = `The message has ${bytes} bytes, and the limit is ${MESSAGE_BYTES_MAX}. Shorten it, or store the long text in a key.`;
  return failure('INVALID_ARGUMENT', detail);
}
