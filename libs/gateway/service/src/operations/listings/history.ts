/** `History`: the versions of one key, newest first. */
import type { Draft, Entry, HistoryRequest } from '@kvstore/api';
import type { HistoryResult } from '@kvstore/state-machine';
import { Field, type Revision } from '@kvstore/std';
import { footprint } from '../../answers/footprint.ts';
import { checkKey } from '../../kv/kv-input.ts';
import { decodeCursor, encodeCursor, type ListingIdentity } from './cursor.ts';
import { entryOf } from '../entry.ts';
import { bytesOf, validatedNamespace, namespaceOf, readOptionsOf } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { PageRoom } from './page-room.ts';
import { QueryRun } from '../query-run.ts';

export const history: Handler<'History'> = async (request, { client, memory, timeoutMs }) => {
  const namespace = validatedNamespace(request);
  const key = bytesOf(request.key);
  const refusal = checkKey(key);
  if (refusal !== undefined) return refusal;
  const { cursor } = request;
  const listing = listingOf(request);
  // Tracks how many entries and bytes still fit into the response. Filling it may take several
  // queries.
  const room = new PageRoom(request.limit);
  const run = new QueryRun(client, readOptionsOf(request), timeoutMs);
  const entries: Draft<Entry>[] = [];
  // The next query reads the versions before this revision. Undefined starts with the newest.
  let below = cursor === '' ? undefined : decodeCursor(cursor, listing, Field.revision.decode);
  let oldest: Revision;
  do {
    const { limit, bytesMax } = room;
    const query = { kind: 'history', namespace, key, below, limit, bytesMax } as const;
    const page: HistoryResult = await run.askReservingMemory(query, memory, footprintOfPage);
    for (const version of page.versions) {
      const isValue = version.kind === 'value';
      room.countEntry(key, isValue ? version : undefined);
      const entry = isValue
        ? entryOf(namespace, request.key, version)
        : removal(request.key, version);
      entries.push({ ...entry, ...page.attributions?.of(version) });
    }
    room.bytesMax -= page.attributions?.bytes ?? 0;
    ({ oldest, resumeBelow: below } = page);
  } while (below !== undefined && !room.isFull);
  return {
    entries,
    next_cursor: below && historyCursor(request, below),
    oldest,
    revision: run.revision,
  };
};

function footprintOfPage({ versions, attributions }: HistoryResult): number {
  return footprint(versions) + (attributions?.bytes ?? 0);
}

/** The cursor of a page that begins with the version before `revision`. */
export function historyCursor(request: HistoryRequest, revision: number): string {
  return encodeCursor(listingOf(request), Field.u64.encode(revision));
}

/** Identifies the listing to which a cursor belongs. */
function listingOf(request: HistoryRequest): ListingIdentity {
  return ['history', namespaceOf(request), request.key];
}

type Removal = Extract<HistoryResult['versions'][number], { readonly kind: 'tombstone' }>;

function removal(key: string, { cause, modRevision, removedAt }: Removal): Draft<Entry> {
  return { key, removed: cause, mod_revision: modRevision, updated_at: removedAt };
}
