/**
 * A store's role and mirroring progress, as stored and as returned by the `mirror` query. A standby
 * mirrors a whole store, and an edge mirrors one key range. The store that is copied is the source.
 * A demoted store is a former primary.
 *
 * One gateway at a time, the holder, does the copying, under a claim that expires. `turn` is a
 * counter that rises whenever a gateway takes that claim or the store's role changes.
 *
 *   state   u8 role · u64 lineage · u64 changed at · u64 revision then · u64 turn · u64 step · u8+holder
 *           · u64 claim expiry · u8+source · u64 its lineage · u8+namespace · u16+prefix · u64 cursor
 *           · u64 revision of the source · u64 synced at · u64 drained · u8 forced · u16+problem
 *           · u8 has a copy · [u64 not after · u16+place] · u8 staged parts · u8+upload namespace · [u64 upload]
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  type LogTimeMs,
  revision,
  type Revision,
} from '@kvstore/std';

/** The feature level that introduces mirrors. */
export const MIRRORS_LEVEL = 13;
export const MIRROR_ROLES = ['primary', 'demoted', 'standby', 'edge'] as const;
export type MirrorRole = (typeof MIRROR_ROLES)[number];

export interface MirrorState {
  readonly role: MirrorRole;
  /** Rises whenever the store starts over: a restore, a recovery with lost writes, a new source. */
  readonly lineage: number;
  /** When the store took this role, and its own revision at that time. */
  readonly changedAt: LogTimeMs;
  readonly changedRevision: Revision;
  readonly turn: number;
  /** The number of mirror commands that have been applied in the current `turn`. */
  readonly step: number;
  /** The gateway that runs the mirror. Empty if there is none. */
  readonly holder: string;
  readonly claimExpiresAt: LogTimeMs;
  /**
   * The cluster that this store follows, or followed until its promotion. Empty if there is none or
   * it has not been reached yet.
   */
  readonly source: string;
  readonly sourceLineage: number;
  /** The namespace of the range that an edge mirrors. */
  readonly namespace: string;
  readonly prefix: Uint8Array;
  /**
   * At a mirror: the last revision of the source that has been copied. At a demoted store: the last
   * of its own revisions that its successor has copied.
   */
  readonly cursor: Revision;
  /** The newest revision of the source that the mirror has seen. */
  readonly sourceRevision: Revision;
  /** The last time at which the source had nothing newer, in Unix ms by the holder's clock. 0 means never. */
  readonly syncedAt: number;
  /**
   * The `turn` that the source had when it was demoted. 0 until the source has been demoted and all
   * its writes are copied.
   */
  readonly drained: number;
  /** Whether the store was promoted before it had copied all writes of its source. */
  readonly isForced: boolean;
  /** The reason why the mirror is not copying. Empty if none is known. */
  readonly problem: string;
  /**
   * The progress of a full copy of the source's keys as of `cursor`. Undefined if no full copy is
   * running.
   */
  readonly copy: FullCopyProgress | undefined;
  /** The number of stored groups of changes that have been received, but have not taken effect yet. */
  readonly stagedParts: number;
  /** The upload that collects the chunks of the next large value. */
  readonly upload: { readonly namespace: string; readonly id: number } | undefined;
}

interface FullCopyProgress {
  /**
   * This store's revision when the copy began. The copy rewrites every key of the source. So if a
   * local key has no later revision when the copy ends, the source no longer has that key.
   */
  readonly notAfter: Revision;
  /** Where the copy continues. Only the source interprets this value. */
  readonly place: string;
}

export function writeMirrorState(writer: ByteWriter, state: MirrorState): void {
  const { copy, upload } = state;
  writer.u8(MIRROR_ROLES.indexOf(state.role)).u64(state.lineage);
  writer.u64(state.changedAt).u64(state.changedRevision).u64(state.turn).u64(state.step);
  writer.bytes8(encodeUtf8(state.holder)).u64(state.claimExpiresAt);
  writer.bytes8(encodeUtf8(state.source)).u64(state.sourceLineage);
  writer.bytes8(encodeUtf8(state.namespace)).bytes16(state.prefix);
  writer.u64(state.cursor).u64(state.sourceRevision).u64(state.syncedAt).u64(state.drained);
  writer.u8(Number(state.isForced)).bytes16(encodeUtf8(state.problem));
  if (copy === undefined) writer.u8(0);
  else writer.u8(1).u64(copy.notAfter).bytes16(encodeUtf8(copy.place));
  writer.u8(state.stagedParts).bytes8(encodeUtf8(upload?.namespace ?? ''));
  if (upload !== undefined) writer.u64(upload.id);
}

/** Throws `DecodeError`. */
export function readMirrorState(reader: ByteReader): MirrorState {
  const role = MIRROR_ROLES[reader.u8()];
  if (role === undefined) throw new DecodeError('unknown role of a store');
  return {
    role,
    lineage: reader.u64(),
    changedAt: logTimeMs(reader.u64()),
    changedRevision: revision(reader.u64()),
    turn: reader.u64(),
    step: reader.u64(),
    holder: decodeUtf8(reader.bytes8()),
    claimExpiresAt: logTimeMs(reader.u64()),
    source: decodeUtf8(reader.bytes8()),
    sourceLineage: reader.u64(),
    namespace: decodeUtf8(reader.bytes8()),
    prefix: reader.bytes16(),
    cursor: revision(reader.u64()),
    sourceRevision: revision(reader.u64()),
    syncedAt: reader.u64(),
    drained: reader.u64(),
    isForced: reader.flag(),
    problem: decodeUtf8(reader.bytes16()),
    copy: reader.flag()
      ? { notAfter: revision(reader.u64()), place: decodeUtf8(reader.bytes16()) }
      : undefined,
    stagedParts: reader.u8(),
    upload: readUpload(reader),
  };
}

function readUpload(reader: ByteReader): MirrorState['upload'] {
  const namespace = decodeUtf8(reader.bytes8());
  return namespace === '' ? undefined : { namespace, id: reader.u64() };
}
