/**
 * A step of `kvstore recover`, which makes a new cluster from the disk of one surviving member.
 * Applies the entries of that member's log that its storage has not applied yet. Then skips the
 * revisions and ids that the lost members may have used beyond that log.
 *
 * All entries are applied, committed or not, because a replica does not store which entries are
 * committed. Any entry may have been acknowledged: this disk may have been part of a majority, and
 * the leader that knew is gone. Skipping an entry could therefore lose an acknowledged write.
 * Applying an uncommitted entry only makes a write take effect whose client got no answer, which is
 * always possible after a timeout.
 */
import { randomInt } from 'node:crypto';
import { firstRevisionAfter } from '@kvstore/backup';
import { decodeEntryHeader } from '@kvstore/contract';
import type { LsmStore } from '@kvstore/lsm';
import { Applier } from '@kvstore/replica';
import { decodeBaseNote, LogError, type LogStore } from '@kvstore/sequencer';
import { idBaseAfter, type StateMachine } from '@kvstore/state-machine';
import { logIndex, nextChain, revision } from '@kvstore/std';

const READ_BYTES = 1024 * 1024;
const EMPTY_BODY = new Uint8Array(0);
/** The value of `EntryKind.opening`, Raft's no-op. */
const OPENING_ENTRY_KIND = 0;

export interface LogReplay {
  readonly entryCount: number;
  /**
   * The highest epoch (number of the archive's stream) found in the log's base and in the applied
   * entries. Epochs must never decrease.
   */
  readonly epoch: number;
}

/** Rejects with `LogError`, `DivergedError` or `FeatureLevelError`. */
export async function applyRemainingLog(
  log: LogStore,
  store: LsmStore,
  machine: StateMachine,
): Promise<LogReplay> {
  const { base, last } = log.recovered;
  const startIndex = store.applied.index;
  const compactedIndex = base?.position.index ?? 0;
  if (startIndex < compactedIndex) {
    throw new LogError(
      'LOG_CORRUPT',
      `storage ends at entry ${startIndex}, and the log begins after entry ${compactedIndex}: the entries in between are missing`,
    );
  }
  const logPosition = await log.position(startIndex);
  if (logPosition !== undefined && startIndex > 0 && logPosition.chain !== store.applied.chain) {
    throw new LogError('LOG_CORRUPT', `log and storage differ at entry ${startIndex}`);
  }
  let epoch = base === undefined ? 0 : decodeBaseNote(base.note).epoch;
  const applier = new Applier(store, machine);
  while (store.applied.index < last.index) {
    const entries = await log.read(logIndex(store.applied.index + 1), READ_BYTES);
    for (const entry of entries) {
      if (store.stalled) await store.whenWritable();
      applier.apply(entry);
      epoch = Math.max(epoch, decodeEntryHeader(entry.body).epoch);
    }
  }
  return { entryCount: Math.max(0, last.index - startIndex), epoch };
}

/**
 * Appends a synthetic entry that moves the revision and id counters far ahead, because clients may
 * remember revisions and ids of lost writes. An old ETag or watch position must not match a new
 * write, and an old lease id must not match a new lease.
 */
export function skipLostRevisions(store: LsmStore, machine: StateMachine): void {
  const firstNewRevision = revision(firstRevisionAfter(machine.revision));
  machine.skipLostEntries(firstNewRevision, idBaseAfter(machine.lastId, randomInt));
  endSyntheticEntry(store, machine);
}

export function raiseToFloor(store: LsmStore, machine: StateMachine): void {
  machine.raiseToFloor();
  endSyntheticEntry(store, machine);
}

/** `machine` has advanced its applied index to that of the synthetic entry. */
function endSyntheticEntry(store: LsmStore, machine: StateMachine): void {
  const { term, chain } = store.applied;
  const index = machine.appliedIndex;
  const entryChain = nextChain(chain, index, term, OPENING_ENTRY_KIND, EMPTY_BODY);
  store.endEntry({ index, term, chain: entryChain }, EMPTY_BODY.length);
}
