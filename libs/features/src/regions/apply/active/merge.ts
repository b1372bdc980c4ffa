/**
 * Merges a part (a batch of writes) from the peer region. Each write has a stamp, its hybrid
 * logical timestamp.
 *
 * The backlog lists the local writes that the peer has not acknowledged. A write of the peer is a
 * conflict only if its key is in the backlog. The higher stamp then wins. A tie goes to the region
 * that has `winsTies`. Without a conflict the peer's write always wins, because the peer already
 * knew the local value. As with mirroring, conditions, quotas and schemas are not checked.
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

/**
 * The part exceeded the work budget of one step (one merge command), so only its first writes were
 * applied.
 */
export const PARTIALLY_APPLIED = Symbol('cut short');

/**
 * Returns undefined if the whole part was merged, and `PARTIALLY_APPLIED` if only its first writes
 * were. If the part is refused, returns the reason, and no key has changed.
 */
export function merge(
  keyspace: Keyspace,
  state: ActiveState,
  bytes: Uint8Array,
): string | typeof PARTIALLY_APPLIED | undefined {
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
  // A part holds either writes, or a single chunk of a large value. The chunks are collected in an
  // upload, until the write that uses them arrives.
  const uploadSlot = uploadSlotOf(keyspace, state);
  const [firstItem] = part.items;
  if (firstItem?.kind === 'chunk')
    return addChunk(keyspace, namespace, firstItem.bytes, uploadSlot);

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
 * Here an epoch is a random id that a region picks when it adds the namespace (0: not known yet).
 * `isSeed` means that the region already had keys in the namespace at that time. The fields of
 * `part` are from the sender's view, so `part.peerEpoch` should be this region's epoch.
 */
function refusalOf(state: ActiveState, part: Part): string | undefined {
  if (state.peerEpoch !== 0 && state.peerEpoch !== part.epoch) {
    return 'the namespace was removed and added again in the other region, but not here';
  }
  if (part.peerEpoch !== 0 && part.peerEpoch !== state.epoch) {
    return 'the namespace was removed and added again here, but not in the other region';
  }
  if (part.isSeed && state.isSeed) return 'both regions had keys when the namespace was added';
  // This region has lost writes if the peer acknowledges a stamp above `state.offered`, the highest
  // that this region may have sent. Until `offered` is recorded, `state.clock` serves as the upper
  // bound.
  if (part.acknowledged > (state.offered ?? state.clock)) return ROLLED_BACK;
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
