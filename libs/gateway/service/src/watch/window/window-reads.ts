/** Reads the keys of a window from the store: all of them when a watch opens, and refills later. */
import {
  type KvCluster,
  matchOf,
  type WatchedChange,
  type WatchedRevision,
  type WatchRange,
} from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import { EventSizes } from '../memory/event-sizes.ts';
import { readKeysPage, readSnapshotPage } from '../snapshot-page.ts';
import { type Member, memberOf, type Window } from './window.ts';

export interface WindowSource {
  readonly client: KvCluster;
  readonly range: WatchRange;
}

export interface MembersPage {
  readonly kind: 'page';
  readonly members: readonly Member[];
  readonly resumeAt: Uint8Array | undefined;
}

/** What one revision does to a window. */
export interface Step {
  readonly kind: 'step';
  readonly next: Window;
  /** Undefined if the revision does not concern the window. */
  readonly events: WatchedRevision | undefined;
}

/** Reads the next members of a window that is being filled. */
export async function readMembers(
  { client, range }: WindowSource,
  revision: Revision,
  { freePlaces, shape }: Window,
  resumeAt: Uint8Array | undefined,
): Promise<MembersPage | Failure> {
  const request = { resumeAt, reverse: shape.reverse, limit: freePlaces };
  // A key's position in an index is computed from its value. A key range needs no values.
  const read = matchOf(range) === undefined ? readKeysPage : readSnapshotPage;
  const page = await read(client, range, revision, request);
  if (isFailure(page)) return page;
  return { kind: 'page', members: page.changes.map(memberOf), resumeAt: page.resumeAt };
}

/**
 * Fills the places that a revision has freed in the full window `before`. `known` is
 * `before.after(watched)`. Fails if the entries take more than `bytesMax`.
 */
export async function refill(
  { client, range }: WindowSource,
  { before, known }: { readonly before: Window; readonly known: Window },
  watched: WatchedRevision,
  bytesMax: number,
): Promise<Step | Failure> {
  const read: WatchedChange[] = [];
  const sizes = new EventSizes();
  let { resumeAt } = before;
  while (resumeAt !== undefined && read.length < known.freePlaces) {
    const limit = known.freePlaces - read.length;
    const request = { resumeAt, reverse: before.shape.reverse, limit };
    const page = await readSnapshotPage(client, range, watched.revision, request);
    if (isFailure(page)) return page;
    for (const change of page.changes) {
      read.push(change);
      sizes.add(change, change.record.kind === 'value' ? change.record : undefined);
    }
    if (sizes.heapBytes > bytesMax) return tooLarge(watched.revision, bytesMax);
    ({ resumeAt } = page);
  }
  const next = known.followedBy(read.map(memberOf));
  return { kind: 'step', next, events: before.eventsUntil(next, watched, read) };
}

/** Has the code of a revision that is too large for a message, so that clients recover alike. */
function tooLarge(revision: Revision, limit: number): Failure {
  const detail = `The keys that enter the result at revision ${revision} have more than ${limit} bytes, which is this node's limit for one message of a watch. Run the query again, and watch from its revision.`;
  return failure('REVISION_COMPACTED', detail, { extra: { oldest: revision, limit } });
}
