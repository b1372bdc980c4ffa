/**
 * The state of an active-active namespace, as stored and as the query `active` returns it. Two
 * regions accept writes to such a namespace, and send them to each other. A namespace is "added"
 * when this replication is set up for it.
 *
 * A stamp is the logical timestamp of a write. The backlog lists the local writes that the peer
 * region has not acknowledged. The state covers both directions: the fields from `clock` to
 * `backlogMax` are for sending, and those from `cursor` on are for receiving.
 *
 * The encoding uses the field names of `ActiveState`. `·` means "followed by", and `u8+x` means x
 * preceded by its length as a u8.
 *
 *   state   u8+namespace · u8 phase · u64 epoch · u8+peer · u64 peerEpoch · u8 winsTies
 *           · u8 isSeed · u64 since · u64 lineage · u64 clock · u64 acknowledged · u64 freed
 *           · u64 backlog · u64 backlogMax · cursor · u64 step · u8+holder · u64 syncedAt
 *           · u8 isBehind · u16+problem · u64 conflicts · u64 upload (0: none)
 *           · u64 offered (only if the phase has `HAS_OFFERED` added)
 *   cursor  u64 stamp · u8 flag · u16+key (only if the flag is 1)
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  revision,
  type Revision,
} from '@kvstore/std';

export const ACTIVE_LEVEL = 15;

/**
 * Every phase but `running` names a reason why replication has stopped. The namespace then behaves
 * like an ordinary one.
 *
 *   restored     this store was restored, or has followed another store
 *   overflowed   the backlog has exceeded `backlogMax`
 *   removed      replication was turned off; the state is deleted once its backlog is freed
 *   rolled-back  this store has lost writes that the peer had received
 */
const PHASES = ['running', 'restored', 'overflowed', 'removed', 'rolled-back'] as const;
/** Added to the encoded phase if the field `offered` is present. */
const HAS_OFFERED = 128;

/** A position in the stream that a region sends: first a copy of its existing keys, then its backlog. */
export interface ActivePosition {
  /** The backlog entries up to this stamp have been sent. */
  readonly stamp: number;
  /** The next key of the initial copy, or undefined once the copy is complete. */
  readonly key: Uint8Array | undefined;
}

export interface ActiveState {
  readonly namespace: string;
  readonly phase: (typeof PHASES)[number];
  /**
   * A random id, chosen each time the namespace is added. Unrelated to the epoch of the log
   * archive.
   */
  readonly epoch: number;
  /** The id of the other cluster. */
  readonly peer: string;
  /** The peer's epoch, or 0 if nothing has been received from the peer yet. */
  readonly peerEpoch: number;
  /** Whether the local write wins a conflict between equal stamps. True in only one of the two regions. */
  readonly winsTies: boolean;
  /**
   * Whether the namespace had keys when it was added. At most one of the two regions is allowed to
   * start with keys.
   */
  readonly isSeed: boolean;
  /** The revision at which the namespace was added. */
  readonly since: Revision;
  /**
   * The store's `MirrorState.lineage` when the namespace was added. A different lineage later means
   * that the store has started over, as by a restore, and replication stops.
   */
  readonly lineage: number;
  /** The highest stamp so far. */
  readonly clock: number;
  /**
   * The value of `clock` when writes were last sent to the peer. If the peer acknowledges a higher
   * stamp, this store must have lost writes. The field needs feature level 21. If the namespace was
   * added below that level, the field is undefined until a send is first recorded.
   */
  readonly offered: number | undefined;
  /** The peer has acknowledged the local writes up to this stamp. */
  readonly acknowledged: number;
  /** The backlog entries up to this stamp have been deleted. */
  readonly freed: number;
  /** The number of backlog entries. Above `backlogMax`, replication stops in the phase `overflowed`. */
  readonly backlog: number;
  readonly backlogMax: number;
  /** The position up to which the peer's writes have been received. */
  readonly cursor: ActivePosition;
  /**
   * The sequence number that the next step must carry. A step is a command that merges writes of
   * the peer, or reports a problem.
   */
  readonly step: number;
  /** The gateway that made the last step. */
  readonly holder: string;
  /**
   * The last time at which the peer had nothing newer to send, in Unix ms by the clock of `holder`.
   * 0 means never.
   */
  readonly syncedAt: number;
  /** Whether the peer had more writes to send at the last step. */
  readonly isBehind: boolean;
  /**
   * The last replication problem that a gateway reported. Empty if there was none, or if a merge
   * has succeeded since.
   */
  readonly problem: string;
  /** The number of peer writes that conflicted with an unacknowledged write of the same key. */
  readonly conflicts: number;
  /** The id of the upload that collects the chunks of a large value while they arrive from the peer. */
  readonly upload: number | undefined;
}

export function writeActivePosition(writer: ByteWriter, position: ActivePosition): ByteWriter {
  writer.u64(position.stamp);
  return position.key === undefined ? writer.u8(0) : writer.u8(1).bytes16(position.key);
}

export function readActivePosition(reader: ByteReader): ActivePosition {
  return { stamp: reader.u64(), key: reader.flag() ? reader.bytes16().slice() : undefined };
}

export function writeActiveState(writer: ByteWriter, state: ActiveState): ByteWriter {
  const code = PHASES.indexOf(state.phase) + (state.offered === undefined ? 0 : HAS_OFFERED);
  writer.bytes8(encodeUtf8(state.namespace)).u8(code).u64(state.epoch);
  writer.bytes8(encodeUtf8(state.peer)).u64(state.peerEpoch).u8(Number(state.winsTies));
  writer.u8(Number(state.isSeed)).u64(state.since).u64(state.lineage).u64(state.clock);
  writer.u64(state.acknowledged).u64(state.freed).u64(state.backlog).u64(state.backlogMax);
  writeActivePosition(writer, state.cursor).u64(state.step).bytes8(encodeUtf8(state.holder));
  writer.u64(state.syncedAt).u8(Number(state.isBehind)).bytes16(encodeUtf8(state.problem));
  writer.u64(state.conflicts).u64(state.upload ?? 0);
  return state.offered === undefined ? writer : writer.u64(state.offered);
}

/** Throws `DecodeError`. */
export function readActiveState(reader: ByteReader): ActiveState {
  const [namespace, code] = [decodeUtf8(reader.bytes8()), reader.u8()];
  const phase = PHASES[code % HAS_OFFERED];
  if (phase === undefined) throw new DecodeError('unknown phase of an active-active namespace');
  return {
    namespace,
    phase,
    epoch: reader.u64(),
    peer: decodeUtf8(reader.bytes8()),
    peerEpoch: reader.u64(),
    winsTies: reader.flag(),
    isSeed: reader.flag(),
    since: revision(reader.u64()),
    lineage: reader.u64(),
    clock: reader.u64(),
    acknowledged: reader.u64(),
    freed: reader.u64(),
    backlog: reader.u64(),
    backlogMax: reader.u64(),
    cursor: readActivePosition(reader),
    step: reader.u64(),
    holder: decodeUtf8(reader.bytes8()),
    syncedAt: reader.u64(),
    isBehind: reader.flag(),
    problem: decodeUtf8(reader.bytes16()),
    conflicts: reader.u64(),
    upload: reader.u64() || undefined,
    offered: code >= HAS_OFFERED ? reader.u64() : undefined,
  };
}
