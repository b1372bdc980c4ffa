/**
 * The sending side of active-active replication. Serves `ActiveRead`, by which the other region
 * (the peer) pulls this region's writes, and records how far they were sent. The caller checks
 * permissions.
 *
 * Two regions that have both added a namespace form a pairing. Each keeps an `ActiveState` for the
 * namespace, with its peer and its progress. Writes are ordered by their stamps (logical
 * timestamps).
 *
 * A request without a position is a probe from a peer that is about to add the namespace, and gets
 * no writes. Any other request gets a page. Before a page is sent, the stored `offered` stamp is
 * raised to cover it. If the peer later returns with a higher stamp, this store has lost writes.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ActiveReadResponse, Draft, RequestOf } from '@kvstore/api';
import { failure, FailureException, Limits } from '@kvstore/contract';
import { requireStoreId } from '@kvstore/service';
import {
  type ActivePosition,
  type ActiveState,
  type RangeQuery,
  type ResultOf,
  type StoredRecord,
} from '@kvstore/state-machine';
import { isCount, type Revision } from '@kvstore/std';
import { encodeActiveParts } from '../../apply/active/parts.ts';
import { ask, type MirrorClient, NOTHING, refuse } from '../mirror/store.ts';
import { inlineBytesOf, type PageReservation } from '../source/page-room.ts';
import { change } from './change.ts';
import { REJOIN_REMEDY, ROLLED_BACK, whyStopped } from './document.ts';

type Page = Draft<ActiveReadResponse>;

/**
 * A page is one response. Its writes are read in batches, and each batch is encoded as parts. The
 * page ends with the first batch that reaches either limit. A large value is never split between
 * pages.
 */
const PAGE_LIMITS = { bytes: 4 * 1024 * 1024, ms: 1_000 } as const;
/**
 * The polling interval while there is nothing to send. A watch would not do: deleting a missing key
 * must be sent to the peer too, but produces no change event.
 */
const POLL_MS = 100;
/**
 * A position as text: the stamp up to which writes were sent. During the initial copy of the keys,
 * a dot and the next key in base64url follow.
 */
const POSITION = /^(\d{1,16})(?:[.]([\w-]{0,1400}))?$/;

/**
 * Returns the next page of writes after `position`. `room` reserves gateway memory for the
 * response. Throws `FailureException`.
 */
export async function readActivePage(
  client: MirrorClient,
  { namespace, cluster: requester, if_cluster: expectedCluster, position }: RequestOf<'ActiveRead'>,
  room: PageReservation,
): Promise<Page> {
  const cluster = requireStoreId(client);
  if (requester === cluster)
    refuse('wrong-peer', 'A store cannot be its own peer: give it the address of the other store.');
  if (expectedCluster !== '' && expectedCluster !== cluster) {
    refuse(
      'wrong-peer',
      `This is the cluster ${cluster}, not ${expectedCluster}: it was set up again, or the address is wrong. ${REJOIN_REMEDY}`,
    );
  }
  const { role } = await ask(client, { kind: 'mirror' });
  if (role === 'standby' || role === 'edge') {
    refuse(
      'wrong-role',
      `This store is a mirror (${role}), and active-active needs two primaries.`,
    );
  }
  // Without a position, the peer only asks for this cluster's id and whether the namespace has
  // keys.
  if (position === '')
    return {
      cluster,
      parts: [],
      next: '',
      more: false,
      has_keys: await hasKeysForNewPeer(client, namespace, requester),
    };
  const page = await collectPage(client, namespace, requester, position, room);
  // `has_keys` has a meaning only in the answer above.
  return { cluster, has_keys: false, ...page };
}

/**
 * Adds one batch of writes after another to a page. The page ends when no writes are left, time is
 * up, the page is full, or there is no memory for another batch. While there is nothing at all to
 * send, the function polls until time is up.
 */
async function collectPage(
  client: MirrorClient,
  namespace: string,
  requester: string,
  position: string,
  room: PageReservation,
) {
  const endMs = performance.now() + PAGE_LIMITS.ms;
  const parts: string[] = [];
  const requestedPosition = parsePosition(position);
  let after = requestedPosition;
  let bytes = 0;
  for (;;) {
    const result = await ask(client, { kind: 'active', namespace, after });
    const [state] = result.states;
    checkPairing(state, requester, requestedPosition);
    const { writes, next, more } = result;
    const isTimeUp = performance.now() >= endMs;
    const hasNothingToSend = parts.length === 0 && writes.length === 0 && !more;
    if (hasNothingToSend && !isTimeUp) {
      await delay(POLL_MS);
      continue;
    }
    // A large value, which is stored in chunks, ends its batch. So only the last write can have
    // one.
    const lastRecord = writes.at(-1)?.record;
    const largeBytes = lastRecord?.kind === 'value' ? (lastRecord.chunks?.bytes ?? 0) : 0;
    const bytesWithBatch = bytes + inlineBytesOf(writes) + largeBytes;
    if (!room.tryReserve(bytesWithBatch)) await room.reserveUnlessOverloaded(bytesWithBatch);
    const chunks = await chunksOf(client, lastRecord);
    for (const part of encodeActiveParts(after, result, chunks)) {
      parts.push(Buffer.from(part.buffer, part.byteOffset, part.length).toString('base64'));
      bytes += part.length;
    }
    after = next;
    const wantsAnotherBatch = more && !isTimeUp && bytes < PAGE_LIMITS.bytes;
    if (wantsAnotherBatch) {
      const hasRoom = room.tryReserve(bytes + Limits.entryBytesMax);
      if (hasRoom) continue;
    }
    room.finish(bytes);
    if (needsOffer(state, next)) await change(client, namespace, { kind: 'offer' });
    return { parts, next: positionText(next), more, time_ms: Date.now() };
  }
}

/**
 * Whether an `offer` command must be committed before a page that ends at `next` is sent.
 *
 * `offered` is the highest stamp that this store may have sent. Suppose it is 10, and the page ends
 * at 12. The peer would come back with 12, and `checkPairing` would conclude that this store has
 * lost writes. An `offer` prevents that, by raising `offered` to the highest stamp so far.
 */
function needsOffer({ offered }: ActiveState, next: ActivePosition): boolean {
  return offered === undefined || next.stamp > offered;
}

/**
 * Returns a revision at which the namespace is empty, or undefined if it has keys. Throws
 * `FailureException`.
 */
export async function revisionIfEmpty(
  client: MirrorClient,
  namespace: string,
): Promise<Revision | undefined> {
  const wholeNamespace = {
    kind: 'range',
    namespace,
    prefix: NOTHING,
    from: NOTHING,
    to: undefined,
  } as const;
  const firstKeyOnly = {
    give: 'keys',
    reverse: false,
    delimiter: undefined,
    limit: 1,
    bytesMax: 1,
  } as const;
  // A range query may end early without having found a key, so continue to the end of the range.
  let page: ResultOf<RangeQuery> | undefined;
  for (;;) {
    page = await ask(client, {
      ...wholeNamespace,
      ...firstKeyOnly,
      at: page?.at,
      resumeAt: page?.resumeAt,
    });
    if (page.entries.length > 0) return undefined;
    if (page.resumeAt === undefined) return page.at.revision;
  }
}

export function positionText({ stamp, key }: ActivePosition): string {
  return key === undefined ? String(stamp) : `${stamp}.${Buffer.from(key).toString('base64url')}`;
}

function parsePosition(text: string): ActivePosition {
  const [, stamp, key] = POSITION.exec(text) ?? [];
  if (!isCount(Number(stamp))) {
    throw new FailureException(
      failure('CURSOR_INVALID', 'Pass the previous page’s `next` unchanged.'),
    );
  }
  return { stamp: Number(stamp), key: key === undefined ? key : Buffer.from(key, 'base64url') };
}

/**
 * Whether the namespace counts as non-empty for a peer that is about to add it. Unsent deletes
 * count too, because they would remove keys of the peer.
 */
async function hasKeysForNewPeer(client: MirrorClient, namespace: string, requester: string) {
  const [state] = (await ask(client, { kind: 'active', namespace, after: undefined })).states;
  // An existing state is accepted only if it belongs to the pairing that is being set up now: it is
  // running, names the requester as its peer, and has received nothing yet (`peerEpoch` is 0).
  const isNewPairing =
    state?.phase === 'running' && state.peer === requester && state.peerEpoch === 0;
  if (state !== undefined && !isNewPairing) {
    refuse(
      'wrong-role',
      `The namespace is still active-active here, from an earlier pairing. ${REJOIN_REMEDY}`,
    );
  }
  // `isSeed` means that the namespace had keys when it was made active-active. `backlog` counts the
  // writes, including deletes, that wait for the peer.
  if (state !== undefined && (state.isSeed || state.backlog > 0)) return true;
  return (await revisionIfEmpty(client, namespace)) === undefined;
}

/**
 * Refuses the request unless the namespace is being replicated with `requester`, and neither region
 * has lost writes. `after` is the position that the requester has reached.
 */
function checkPairing(
  state: ActiveState | undefined,
  requester: string,
  after: ActivePosition,
): asserts state {
  if (state === undefined) {
    refuse(
      'wrong-role',
      'The namespace is not active-active here: add it with `kvstore active add`.',
    );
  }
  const stopReason = whyStopped(state);
  if (stopReason !== undefined)
    refuse(
      'replication-stopped',
      `The namespace has stopped here: ${stopReason}. ${REJOIN_REMEDY}`,
    );
  if (state.peer !== requester) {
    refuse(
      'wrong-peer',
      `The namespace is shared with the cluster ${state.peer}, not with ${requester}. ${REJOIN_REMEDY}`,
    );
  }
  // If the peer has received a higher stamp than this store remembers sending, this store has lost
  // writes. While `offered` is undefined, compare with `clock`, the highest stamp so far.
  if (after.stamp > (state.offered ?? state.clock)) {
    refuse('rolled-back', `The namespace is not sent: ${ROLLED_BACK}. ${REJOIN_REMEDY}`);
  }
  if (after.stamp < state.acknowledged) {
    refuse(
      'rolled-back',
      `The requesting region has lost writes that it had acknowledged. ${REJOIN_REMEDY}`,
    );
  }
}

/** Reads the chunks of a large value. Returns an empty list for any other record. */
async function chunksOf(client: MirrorClient, record: StoredRecord | undefined) {
  if (record?.kind !== 'value' || record.chunks === undefined) return [];
  const { upload, count } = record.chunks;
  const chunks: Uint8Array[] = [];
  for (let n = 0; n < count; n++) {
    const { chunk } = await ask(client, { kind: 'chunk', upload, n });
    if (chunk === undefined) {
      throw new FailureException(
        failure('UNAVAILABLE', 'A large value was replaced while it was being read.'),
      );
    }
    chunks.push(chunk);
  }
  return chunks;
}
