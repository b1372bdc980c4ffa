/** A boundary is a position in the store that does not lie between two versions of one key. */
import { isSameUserKey, versionPrefixLength } from '../keys/ordered-keys.ts';

/** Revisions are stored as their complement, and no version has the revision 0. */
const AFTER_ALL_VERSIONS = 0xff;
const BEFORE_ALL_VERSIONS = 0x00;

export function boundaryBefore(versionKey: Uint8Array, length = versionKey.length): Uint8Array {
  return withRevisionBytes(versionKey, length, BEFORE_ALL_VERSIONS);
}

export function boundaryAfter(versionKey: Uint8Array, length = versionKey.length): Uint8Array {
  return withRevisionBytes(versionKey, length, AFTER_ALL_VERSIONS);
}

/** Whether two ascending boundaries lie directly before and after the same key. */
export function enclosesOneKey(from: Uint8Array, to: Uint8Array): boolean {
  // Other boundaries, such as the end of a namespace, never end with this byte.
  return to[to.length - 1] === AFTER_ALL_VERSIONS && isSameUserKey(from, to);
}

function withRevisionBytes(versionKey: Uint8Array, length: number, byte: number): Uint8Array {
  const boundary = new Uint8Array(length);
  const revisionAt = versionPrefixLength(versionKey, length);
  for (let at = 0; at < revisionAt; at++) boundary[at] = versionKey[at] as number;
  for (let at = revisionAt; at < length; at++) boundary[at] = byte;
  return boundary;
}
