/**
 * A store's role and mirroring progress, as stored and as returned by the `mirror` query. A standby
 * mirrors a whole store, and an edge mirrors one key range. The store that is copied is the source.
 * A demoted store is a former primary.
 *
 * One gateway at a time, the holder, does the copying, under a claim that expires. `turn` is a
 * counter that rises whenever a gateway takes that claim or the store's role changes.
 */
import { Field, oneOf, optional, struct, unnamedAsNone, type ValueOf } from '@kvstore/std';

/** The feature level that introduces mirrors. */
export const MIRRORS_LEVEL = 13;
export const MIRROR_ROLES = ['primary', 'demoted', 'standby', 'edge'] as const;

const FULL_COPY_PROGRESS = struct({
  /**
   * This store's revision when the copy began. The copy rewrites every key of the source. So if a
   * local key has no later revision when the copy ends, the source no longer has that key.
   */
  notAfter: Field.revision,
  /** Where the copy continues. Only the source interprets this value. */
  place: Field.text16,
});

export type MirrorState = ValueOf<typeof MIRROR_STATE>;
export const MIRROR_STATE = struct({
  role: oneOf(MIRROR_ROLES, 'unknown role of a store'),
  /** Rises whenever the store starts over: a restore, a recovery with lost writes, a new source. */
  lineage: Field.u64,
  /** When the store took this role, and its own revision at that time. */
  changedAt: Field.logTime,
  changedRevision: Field.revision,
  turn: Field.u64,
  /** The number of mirror commands that have been applied in the current `turn`. */
  step: Field.u64,
  /** The gateway that runs the mirror. Empty if there is none. */
  holder: Field.text8,
  claimExpiresAt: Field.logTime,
  /**
   * The cluster that this store follows, or followed until its promotion. Empty if there is none or
   * it has not been reached yet.
   */
  source: Field.text8,
  sourceLineage: Field.u64,
  /** The namespace of the range that an edge mirrors. */
  namespace: Field.text8,
  prefix: Field.bytes16,
  /**
   * At a mirror: the last revision of the source that has been copied. At a demoted store: the last
   * of its own revisions that its successor has copied.
   */
  cursor: Field.revision,
  /** The newest revision of the source that the mirror has seen. */
  sourceRevision: Field.revision,
  /** The last time at which the source had nothing newer, in Unix ms by the holder's clock. 0 means never. */
  syncedAt: Field.u64,
  /**
   * The `turn` that the source had when it was demoted. 0 until the source has been demoted and all
   * its writes are copied.
   */
  drained: Field.u64,
  /** Whether the store was promoted before it had copied all writes of its source. */
  isForced: Field.flag,
  /** The reason why the mirror is not copying. Empty if none is known. */
  problem: Field.text16,
  /**
   * The progress of a full copy of the source's keys as of `cursor`. Undefined if no full copy is
   * running.
   */
  copy: optional(FULL_COPY_PROGRESS),
  /** The number of stored groups of changes that have been received, but have not taken effect yet. */
  stagedParts: Field.u8,
  /** The upload that collects the chunks of the next large value. */
  upload: unnamedAsNone(struct({ namespace: Field.text8, id: Field.u64 })),
});

export const { write: writeMirrorState, read: readMirrorState } = MIRROR_STATE;
