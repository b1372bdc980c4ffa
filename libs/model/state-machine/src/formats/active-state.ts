/**
 * The state of an active-active namespace, as stored and as the query `active` returns it. Two
 * regions accept writes to such a namespace, and send them to each other. A namespace is "added"
 * when this replication is set up for it.
 *
 * A stamp is the logical timestamp of a write. The backlog lists the local writes that the peer
 * region has not acknowledged. The state covers both directions: the fields from `clock` to
 * `backlogMax` are for sending, and those from `cursor` on are for receiving.
 *
 * A state is encoded as its namespace (u8 length), its phase (u8), `FIXED_FIELDS`, and a u64
 * `offered` if the phase has `HAS_OFFERED` added.
 */
import {
  type ByteReader,
  type ByteWriter,
  copied,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  Field,
  optional,
  struct,
  type ValueOf,
  zeroAsNone,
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
export type ActivePosition = ValueOf<typeof ACTIVE_POSITION>;
export const ACTIVE_POSITION = struct({
  /** The backlog entries up to this stamp have been sent. */
  stamp: Field.u64,
  /** The next key of the initial copy, or undefined once the copy is complete. */
  key: optional(copied(Field.bytes16)),
});

export interface ActiveState extends ValueOf<typeof FIXED_FIELDS> {
  readonly namespace: string;
  readonly phase: (typeof PHASES)[number];
  /**
   * The value of `clock` when writes were last sent to the peer. If the peer acknowledges a higher
   * stamp, this store must have lost writes. The field needs feature level 21. If the namespace was
   * added below that level, the field is undefined until a send is first recorded.
   */
  readonly offered: number | undefined;
}

const FIXED_FIELDS = struct({
  /**
   * A random id, chosen each time the namespace is added. Unrelated to the epoch of the log
   * archive.
   */
  epoch: Field.u64,
  /** The id of the other cluster. */
  peer: Field.text8,
  /** The peer's epoch, or 0 if nothing has been received from the peer yet. */
  peerEpoch: Field.u64,
  /** Whether the local write wins a conflict between equal stamps. True in only one of the two regions. */
  winsTies: Field.flag,
  /**
   * Whether the namespace had keys when it was added. At most one of the two regions is allowed to
   * start with keys.
   */
  isSeed: Field.flag,
  /** The revision at which the namespace was added. */
  since: Field.revision,
  /**
   * The store's `MirrorState.lineage` when the namespace was added. A different lineage later means
   * that the store has started over, as by a restore, and replication stops.
   */
  lineage: Field.u64,
  /** The highest stamp so far. */
  clock: Field.u64,
  /** The peer has acknowledged the local writes up to this stamp. */
  acknowledged: Field.u64,
  /** The backlog entries up to this stamp have been deleted. */
  freed: Field.u64,
  /** The number of backlog entries. Above `backlogMax`, replication stops in the phase `overflowed`. */
  backlog: Field.u64,
  backlogMax: Field.u64,
  /** The position up to which the peer's writes have been received. */
  cursor: ACTIVE_POSITION,
  /**
   * The sequence number that the next step must carry. A step is a command that merges writes of
   * the peer, or reports a problem.
   */
  step: Field.u64,
  /** The gateway that made the last step. */
  holder: Field.text8,
  /**
   * The last time at which the peer had nothing newer to send, in Unix ms by the clock of `holder`.
   * 0 means never.
   */
  syncedAt: Field.u64,
  /** Whether the peer had more writes to send at the last step. */
  isBehind: Field.flag,
  /**
   * The last replication problem that a gateway reported. Empty if there was none, or if a merge
   * has succeeded since.
   */
  problem: Field.text16,
  /** The number of peer writes that conflicted with an unacknowledged write of the same key. */
  conflicts: Field.u64,
  /** The id of the upload that collects the chunks of a large value while they arrive from the peer. */
  upload: zeroAsNone(Field.u64),
});

export function writeActiveState(writer: ByteWriter, state: ActiveState): ByteWriter {
  const code = PHASES.indexOf(state.phase) + (state.offered === undefined ? 0 : HAS_OFFERED);
  writer.bytes8(encodeUtf8(state.namespace)).u8(code);
  FIXED_FIELDS.write(writer, state);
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
    ...FIXED_FIELDS.read(reader),
    offered: code >= HAS_OFFERED ? reader.u64() : undefined,
  };
}
