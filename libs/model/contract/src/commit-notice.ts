/**
 * A leader's notice to a follower that entries are committed. The follower passes them from its own
 * log to the storage of its process, so they do not cross the network a second time (ADR 34).
 *
 *   u64 cluster tag · u64 first index · u64 last index · u64 last term · u16 routes × route
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  logIndex,
  type LogIndex,
  term,
  type Term,
} from '@kvstore/std';
import { decodeRoute, encodeRoute, type OutcomeRoute } from './propose.ts';

export interface CommitNotice {
  /** Identifies the leader's cluster among separately founded clusters of the same name. */
  readonly clusterTag: number;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * The routes of the last entry's batches. A route names the gateway that waits for a batch's
   * outcomes, and the home storage that sends them.
   *
   * A follower needs only the routes that name its own storage. The leader ends a notice at every
   * entry with such a route, so the earlier entries of a notice need no routes.
   */
  readonly routes: readonly OutcomeRoute[];
}

export function encodeCommitNotice(notice: CommitNotice): Uint8Array {
  // Reserve 34 bytes for the fixed fields, and 98 for the two names of each route.
  const writer = ByteWriter.pooled(34 + notice.routes.length * 98)
    .u64(notice.clusterTag)
    .u64(notice.firstIndex)
    .u64(notice.lastIndex)
    .u64(notice.lastTerm)
    .u16(notice.routes.length);
  for (const route of notice.routes) encodeRoute(writer, route);
  return writer.finish();
}

export function decodeCommitNotice(body: Uint8Array): CommitNotice {
  const reader = new ByteReader(body);
  const clusterTag = reader.u64();
  const firstIndex = logIndex(reader.u64());
  const lastIndex = logIndex(reader.u64());
  const lastTerm = term(reader.u64());
  const routes = reader.list(reader.u16(), decodeRoute);
  reader.end();
  if (firstIndex === 0 || firstIndex > lastIndex)
    throw new DecodeError('a commit notice has an invalid index range');
  return { clusterTag, firstIndex, lastIndex, lastTerm, routes };
}
