/** Cursors of index queries. Their position has the row to resume at, bound to the prefix. */
import type { RequestOf } from '@kvstore/api';
import {
  boundPositionAfter,
  boundPositionBefore,
  decodeCursor,
  encodeCursor,
  type ListingIdentity,
  RANGE_POSITION,
  unbindPosition,
  unpinCursor,
  validatedNamespace,
} from '@kvstore/service';
import type { IndexQuery, ReadPoint } from '@kvstore/state-machine';

type Request = RequestOf<'IndexQuery'>;

/** An ascending query continues at `row`, and a descending one below it. */
export function indexCursor(request: Request, at: ReadPoint, row: Uint8Array): string {
  return cursorOf(request, at, boundPositionBefore(row, request.prefix));
}

/** The query continues past `row`, in its own direction. */
export function indexCursorPast(request: Request, at: ReadPoint, row: Uint8Array): string {
  const positionAt = request.reverse ? boundPositionBefore : boundPositionAfter;
  return cursorOf(request, at, positionAt(row, request.prefix));
}

function cursorOf(request: Request, at: ReadPoint, resumeAt: Uint8Array): string {
  return encodeCursor(listingOf(request), RANGE_POSITION.encode({ at, resumeAt }));
}

/** Decodes the cursor of the request. Throws `FailureException`. */
export function positionOf(request: Request): Pick<IndexQuery, 'at' | 'resumeAt'> {
  return decodeCursor(request.cursor, listingOf(request), (bytes) => {
    const { at, resumeAt } = RANGE_POSITION.decode(bytes);
    return { at, resumeAt: unbindPosition(resumeAt, request.prefix) };
  });
}

/** The cursor of the request, changed to read the current revision. Throws `FailureException`. */
export function unpinIndexCursor(request: Request): string {
  return unpinCursor(request.cursor, listingOf(request));
}

/**
 * The request fields that a cursor is bound to, and that must stay the same between pages. The
 * prefix is bound by the position instead.
 */
function listingOf(request: Request): ListingIdentity {
  const { name, from, to, reverse, revision, eq } = request;
  return ['index', validatedNamespace(request), name, from, to, reverse, revision, ...eq];
}
