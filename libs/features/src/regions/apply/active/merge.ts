/**
 * In an active-active namespace, two regions accept writes, and each fetches those of the other
 * (its peer) in batches called parts. This file merges one part into the local keys. Each write has
 * a stamp, its hybrid logical timestamp.
 *
 * The backlog lists the local writes that the peer has not acknowledged. A write of the peer is a
 * conflict only if its key is in the backlog. The higher stamp then wins. A tie goes to the region
 * that has `winsTies`. Without a conflict the peer's write always wins, because the peer already
 * knew the local value. As with mirroring, conditions, quotas and schemas are not checked.
 *
 * A part holds either writes, or a single chunk of a large value. The chunks are collected in an
 * upload, until the write that uses them arrives. The namespace's "upload slot" remembers that
 * upload between parts.
 */
import {
  type ActivePosition,
  type ActiveState,
  isKey,
  type Keyspace,
  type MirroredChange,
  type MirrorItem,
  REGION_CHECKS_LEVEL,
  STEP_WORK_BUDGET,
} from '@kvstore/state-machine';
import { DecodeError } from '@kvstore/std';
import { addChunk, applyChanges, discardUpload, type UploadSlot } from '../mirror/apply-changes.ts';
import { ChangeBatch } from '../mirror/change-room.ts';
import { ActiveTable, STAMP_MAX } from './active-table.ts';
import { decodePart, type Part } from './parts.ts';

const ROLLED_BACK = 'the other region has writes that this one has lost';
const UNKNOWN_EPOCH = 0;

/**
 * The part exceeded the work budget of one step (one merge command), so only its first writes were
 * applied.
 */
export const PARTIALLY_APPLIED = Symbol('cut short');

/**
 * Undefined means that the whole part was merged. A string is the reason why the part was refused,
 * in which case no key has changed.
 */
type MergeResult = string | typeof PARTIALLY_APPLIED | undefined;

export function merge(keyspace: Keyspace, state: ActiveState, bytes: Uint8Array): MergeResult {
  const activeTable = keyspace.featureTable(ActiveTable);
  const { namespace } = state;
  const part = tryDecodePart(bytes);
  if (part === undefined) return 'its writes cannot be decoded';
  const refusal = refusalOf(state, part);
  // If this region has lost writes, also stop the namespace's exchange with the peer. Older feature
  // levels only refuse the part.
  if (refusal === ROLLED_BACK && keyspace.featureLevel >= REGION_CHECKS_LEVEL) {
    activeTable.stop(state, 'rolled-back');
  }
  if (refusal !== undefined) return refusal;
  activeTable.update(namespace, { peerEpoch: part.epoch, acknowledged: part.acknowledged });
  const uploadSlot = uploadSlotOf(keyspace, state);
  const [firstItem] = part.items;
  if (firstItem?.kind === 'chunk')
    return addChunk(keyspace, namespace, firstItem.bytes, uploadSlot);
  return mergeWrites(keyspace, state, part, uploadSlot);
}

/** Resolves the conflicts, applies the peer's winning writes, and advances the cursor. */
function mergeWrites(
  keyspace: Keyspace,
  state: ActiveState,
  part: Part,
  uploadSlot: UploadSlot,
): MergeResult {
  const activeTable = keyspace.featureTable(ActiveTable);
  const { namespace } = state;
  const changeBatch = new ChangeBatch(keyspace, STEP_WORK_BUDGET);
  // `changeBatch` keeps the writes that fit into one step. The call returns the rest.
  const [firstOmitted] = changeBatch.acceptWhileFitting(part.items as readonly MirroredChange[]);
  const writes = changeBatch.changes.map((change, n) => {
    const stamp = part.stamps[n] as number;
    // The stamp of the conflicting local write, or undefined if there is no conflict.
    const localStamp = activeTable.unacknowledgedStampOf(state, change.key);
    const peerWins =
      localStamp === undefined || stamp > localStamp || (stamp === localStamp && !state.winsTies);
    return { change, localStamp, peerWins };
  });
  const winners = writes.filter(({ peerWins }) => peerWins);
  const changes = winners.map(({ change }) => change);
  const applyRefusal = activeTable.applyFromPeer(() => applyChanges(keyspace, changes, uploadSlot));
  // Clear the slot. If its upload is still unused, as when its write lost a conflict, the chunks
  // are dropped.
  discardUpload(keyspace, uploadSlot);
  if (applyRefusal !== undefined) return applyRefusal;
  // A local write that has lost its conflict no longer needs to be sent to the peer.
  for (const { change, localStamp } of winners) {
    if (localStamp !== undefined)
      activeTable.removeBacklogEntry(namespace, { key: change.key, stamp: localStamp });
  }
  // The position in the peer's writes at which the next fetch continues.
  const cursor = firstOmitted ? positionAfter(part, writes.length, firstOmitted) : part.next;
  activeTable.update(namespace, {
    cursor,
    clock: Math.max(state.clock, cursor.stamp),
    conflicts: state.conflicts + writes.filter(({ localStamp }) => localStamp !== undefined).length,
  });
  return firstOmitted === undefined ? undefined : PARTIALLY_APPLIED;
}

/**
 * Returns the position that the peer would have sent if it had ended the part after the applied
 * writes. `writes` is their number, and `next` is the first omitted write.
 *
 * The last applied stamp is normally enough. Within the namespace's initial copy, all writes have
 * stamp 0, so the position also needs the next key.
 */
function positionAfter({ stamps }: Part, writes: number, next: MirroredChange): ActivePosition {
  const stamp = stamps[writes - 1] as number;
  return { stamp, key: stamp === 0 ? new Uint8Array(next.key) : undefined };
}

/** The slot remembers the upload that receives the chunks of the peer's next large value. */
export function uploadSlotOf(keyspace: Keyspace, { namespace }: ActiveState): UploadSlot {
  const activeTable = keyspace.featureTable(ActiveTable);
  return {
    get state() {
      const id = activeTable.find(namespace)?.upload;
      return { upload: id === undefined ? undefined : { namespace, id } };
    },
    update: ({ upload }) => activeTable.update(namespace, { upload: upload?.id }),
  };
}

/**
 * Returns the reason to refuse the part, if there is one.
 *
 * Here an epoch is a random id that a region picks when it adds the namespace. Each region records
 * its own `epoch` and the other's as `peerEpoch`. `state` has this region's pair, and `part` the
 * sender's. `isSeed` means that a region already had keys in the namespace when it added it.
 */
function refusalOf(state: ActiveState, part: Part): string | undefined {
  if (state.peerEpoch !== UNKNOWN_EPOCH && state.peerEpoch !== part.epoch) {
    return 'the namespace was removed and added again in the other region, but not here';
  }
  if (part.peerEpoch !== UNKNOWN_EPOCH && part.peerEpoch !== state.epoch) {
    return 'the namespace was removed and added again here, but not in the other region';
  }
  if (part.isSeed && state.isSeed) return 'both regions had keys when the namespace was added';
  // `offered` is the highest stamp that this region may have sent. Until it is recorded, the clock
  // is the bound. A peer that acknowledges more has writes that this region no longer knows of.
  const sentStampMax = state.offered ?? state.clock;
  if (part.acknowledged > sentStampMax) return ROLLED_BACK;
  // A peer that acknowledges less than it did before must have lost writes itself.
  if (part.acknowledged < state.acknowledged) return 'the other region has lost writes';
  return isWellFormed(state, part) ? undefined : 'its writes are invalid';
}

function isWellFormed({ namespace, cursor }: ActiveState, { next, stamps, items }: Part): boolean {
  const isChunk = items.length === 1 && items[0]?.kind === 'chunk';
  const isInNamespace = (item: MirrorItem): boolean =>
    'key' in item && item.namespace === namespace && isKey(item.key);
  const hasValidItems = isChunk || (items.length === stamps.length && items.every(isInNamespace));
  if (!hasValidItems) return false;
  if (stamps.some((stamp) => stamp > next.stamp)) return false;
  return next.stamp >= cursor.stamp && next.stamp <= STAMP_MAX;
}

function tryDecodePart(bytes: Uint8Array): Part | undefined {
  try {
    return decodePart(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
