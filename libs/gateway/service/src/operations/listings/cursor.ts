/**
 * Cursors: the position at which the next page of a listing begins, as text that only this API
 * reads. A digest ties a cursor to its listing. A cursor of another listing, or a damaged one, is
 * CURSOR_INVALID and never gives a wrong page. The digest is not keyed, so a client can forge it. A
 * decoded position is therefore untrusted input and must be validated.
 *
 *   cursor = base64url(8-byte digest of listing and position, followed by the position)
 */
import { hash } from 'node:crypto';
import { failure, FailureException } from '@kvstore/contract';
import type { ReadPoint } from '@kvstore/state-machine';
import {
  converted,
  DecodeError,
  Field,
  type Layout,
  revision,
  struct,
  zeroAsNone,
} from '@kvstore/std';

const DIGEST_BYTES = 8;
/** A position holds at most two keys, or one row of an index. */
const POSITION_BYTES_MAX = 16 * 1024;
/** A position in a range or an index begins with the revision and the log time of its first page. */
const READ_POINT_BYTES = 16;
const CURSOR = /^[A-Za-z0-9_-]+$/;

/** The state that all pages of a listing read. */
export const CURSOR_POINT: Layout<ReadPoint> = struct({
  revision: Field.revision,
  logTime: zeroAsNone(Field.logTime),
});
const CURRENT_STATE: ReadPoint = { revision: revision(0), logTime: undefined };

/** The point of a cursor that can be unpinned. Undefined reads the current state. */
export const OPTIONAL_CURSOR_POINT = converted(CURSOR_POINT, {
  fromStored: (at) => (at.revision === 0 ? undefined : at),
  toStored: (at) => at ?? CURRENT_STATE,
});

/** A position in a range or an index: the key or row at which the next page begins. */
export const RANGE_POSITION = struct({ at: OPTIONAL_CURSOR_POINT, resumeAt: Field.bytes16 });

/** The parameters that identify a listing. */
export type ListingIdentity = readonly (string | number | boolean)[];

export function encodeCursor(listing: ListingIdentity, position: Uint8Array): string {
  return Buffer.concat([digestOf(listing, position), position]).toString('base64url');
}

/** `read` decodes the position and may throw `DecodeError`. Throws `FailureException`. */
export function decodeCursor<Position>(
  cursor: string,
  listing: ListingIdentity,
  read: (position: Uint8Array) => Position,
): Position {
  const bytes = Buffer.from(CURSOR.test(cursor) ? cursor : '', 'base64url');
  const position = bytes.subarray(DIGEST_BYTES);
  if (position.length > POSITION_BYTES_MAX) throw invalidCursorError();
  if (!bytes.subarray(0, DIGEST_BYTES).equals(digestOf(listing, position)))
    throw invalidCursorError();
  try {
    return read(position);
  } catch (error) {
    if (error instanceof DecodeError) throw invalidCursorError();
    throw error;
  }
}

/**
 * Returns a cursor for the same position in a range or an index, but with revision 0, which reads
 * the current state. Throws `FailureException`.
 */
export function unpinCursor(cursor: string, listing: ListingIdentity): string {
  const position = decodeCursor(cursor, listing, (bytes) => Uint8Array.from(bytes));
  return encodeCursor(listing, position.fill(0, 0, READ_POINT_BYTES));
}

function digestOf(listing: ListingIdentity, position: Uint8Array): Buffer {
  const digestInput = Buffer.concat([Buffer.from(JSON.stringify(listing)), position]);
  return hash('sha256', digestInput, 'buffer').subarray(0, DIGEST_BYTES);
}

export function invalidCursorError(): FailureException {
  const detail =
    'The cursor does not belong to this listing: send the cursor of the previous page unchanged, with the same parameters as for the first page.';
  return new FailureException(failure('CURSOR_INVALID', detail, { extra: { field: 'cursor' } }));
}
