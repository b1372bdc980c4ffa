/** What a change counts towards the size limit of a transaction. Of a value, only a little does. */
import type { Content } from './content.ts';

/** The store's 352 KiB, less room for the message, the idempotency key and the range condition. */
export const CHANGE_BYTES_MAX = 348 * 1024;
const DELETE_BYTES = 3;
const PUT_BYTES = 19;
const TAG_BYTES = 3;
/** A longer value can be sent ahead, and leaves a reference of this size. */
const VALUE_BYTES_MAX = 24;

const byteLength = (text: string): number => new TextEncoder().encode(text).length;

/** `after` is undefined for a delete. */
export function changeBytes(key: string, after: Content | undefined): number {
  if (after === undefined) return DELETE_BYTES + byteLength(key);
  const { bytes, contentType, contentEncoding = '', tags = {} } = after;
  const pairs = Object.entries(tags);
  const textBytes = byteLength([key, contentType, contentEncoding, ...pairs.flat()].join(''));
  return PUT_BYTES + textBytes + pairs.length * TAG_BYTES + Math.min(bytes.length, VALUE_BYTES_MAX);
}
