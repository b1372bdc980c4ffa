/**
 * Cursors of index queries.
 *
 *   position: u64 revision (0: current) · u64 log time (0: none) · u16+row to resume at, bound to the prefix
 */
import type { RequestOf } from '@kvstore/api';
import {
  boundPositionAfter,
  boundPositionBefore,
  decodeCursor,
  encodeCursor,
  validatedNamespace,
  type ListingIdentity,
  unbindPosition,
  unpinCursor,
} from '@kvstore/service';
import type { IndexQuery, ReadPoint } from '@kvstore/state-machine';
import { ByteReader, ByteWriter, type LogTimeMs, type Revision } from '@kvstore/std';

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
  const writer = new ByteWriter(resumeAt.length + 18).u64(at.revision).u64(at.logTime ?? 0);
  return encodeCursor(listingOf(request), writer.bytes16(resumeAt).finish());
}

/** Decodes the cursor of the request. Throws `FailureException`. */
export function positionOf(request: Request): Pick<IndexQuery, 'at' | 'resumeAt'> {
  return decodeCursor(request.cursor, listingOf(request), (bytes) => {
    const reader = new ByteReader(bytes);
    const revision = reader.u64() as Revision;
    const logTime = (reader.u64() || undefined) as LogTimeMs | undefined;
    const resumeAt = unbindPosition(reader.bytes16(), request.prefix);
    reader.end();
    return { at: revision === 0 ? undefined : { revision, logTime }, resumeAt };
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
