/**
 * Handles a standby's proof that this store, its source, was rolled back: the store has lost
 * writes, for example by starting from an older copy of its disk. The store then reuses revisions
 * and event ids, so the receivers of its sinks may discard new changes as duplicates. The sinks are
 * therefore paused.
 *
 * The proof is recorded in the standby's hold, which is the sink that retains history for that
 * standby. Existing holds are not paused.
 *
 * Invariants
 *   1. The proof is recorded only after all ordinary sinks are paused. So if pausing fails halfway,
 *      the standby's next request pauses the remaining sinks.
 *   2. Once the proof is recorded, sinks are not paused again. So a sink that an operator has
 *      resynced keeps running, although the standby's requests keep bringing the same proof.
 */
import { Definitions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import {
  cursorAfter,
  decodeSink,
  encodeSink,
  isPausedByRollback,
} from '../../../feed/api/index.ts';
import { isHoldName, SINK_KIND } from '../../../feed/apply/index.ts';
import { REVISIONS_APART } from '../../apply/generations.ts';
import { generationOf } from '../../apply/generations.ts';
import { type MirrorClient, ORIGIN, TIMEOUT_MS } from '../mirror/store.ts';
import { findHold, type Standby, storeHold } from './hold.ts';

/**
 * Pauses the sinks and records the proof, unless it is already recorded. Returns a revision up to
 * which the standby has the same history. Throws `FailureException`.
 */
export async function recordRollback(
  client: MirrorClient,
  standby: Standby,
  currentRevision: Revision,
): Promise<number> {
  const hold = await findHold(client, standby);
  // `contact` is what the hold stores about the standby. A stored proof counts only if it is for
  // the same lineage as this request.
  const isRecorded =
    hold?.contact?.lineage === standby.contact.lineage && hold.contact.provedRollback;
  if (!isRecorded) {
    await pauseSinks(client);
    const contact = { ...standby.contact, provedRollback: true } as const;
    // There is no hold if this store was rolled back to a time before the standby existed. In that
    // case, create one in the paused mode `restored`. From that mode, later calls know that the
    // standby never acknowledged the hold's cursor.
    const position = hold ?? ({ mode: 'restored', cursor: cursorAfter(currentRevision) } as const);
    await storeHold(client, { ...standby, contact }, position);
  }
  // The hold's cursor is the last revision that the standby acknowledged. It survived the rollback,
  // so it dates from before the histories diverged.
  const isCursorAcknowledged = hold !== undefined && hold.mode !== 'restored';
  if (isCursorAcknowledged) return hold.cursor.revision;
  // No acknowledgement is known. Revisions are numbered in blocks (generations) of
  // `REVISIONS_APART`, so fall back to the start of this store's current block.
  return generationOf(currentRevision) * REVISIONS_APART;
}

/**
 * Pauses every sink except the holds of standbys, by giving it the mode `restored`. `isRolledBack`
 * records the reason.
 */
async function pauseSinks(client: MirrorClient): Promise<void> {
  const definitions = new Definitions(client, ORIGIN.principal);
  const all = orThrow(await definitions.list(SINK_KIND, TIMEOUT_MS));
  const writes = all.flatMap((found) => {
    const sink = decodeSink(found);
    if (isHoldName(found.id.name) || isPausedByRollback(sink)) return [];
    const body = encodeSink({ ...sink, mode: 'restored', isRolledBack: true });
    return definitions.set(found.id, body, found.version, TIMEOUT_MS);
  });
  for (const outcome of await Promise.all(writes)) orThrow(outcome);
}
