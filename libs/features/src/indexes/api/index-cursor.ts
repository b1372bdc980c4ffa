/**
 * Cursors of index queries.
 *
 *   position: u64 revision (0: current) · u64 log time (0: none) · u16+row to resume at
 */
import type { RequestOf } from '@kvstore/api';
import {
  decodeCursor,
  encodeCursor,
  validatedNamespace,
  type ListingIdentity,
  unpinCursor,
} from '@kvstore/service';
import type { IndexQuery, ReadPoint } from '@kvstore/state-machine';
import { ByteReader, ByteWriter, type LogTimeMs, type Revision } from '@kvstore/std';

type Request = RequestOf<'IndexQuery'>;

export function indexCursor(request: Request, at: ReadPoint, resumeAt: Uint8Array): string {
  const writer = new ByteWriter(resumeAt.length + 18).u64(at.revision).u64(at.logTime ?? 0);
  return encodeCursor(listingOf(request), writer.bytes16(resumeAt).finish());
}

/** Decodes the cursor of the request. Throws `FailureException`. */
export function positionOf(request: Request): Pick<IndexQuery, 'at' | 'resumeAt'> {
  return decodeCursor(request.cursor, listingOf(request), (bytes) => {
    const reader = new ByteReader(bytes);
    const revision = reader.u64() as Revision;
    const logTime = (reader.u64() || undefined) as LogTimeMs | undefined;
    const resumeAt = reader.bytes16();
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
 * prefix is not among them: a position is valid for any prefix, and older gateways ignore prefixes.
 */
function listingOf(request: Request): ListingIdentity {
  const { name, from, to, reverse, revision, eq } = request;
  return ['index', validatedNamespace(request), name, from, to, reverse, revision, ...eq];
}
