/**
 * In an active-active namespace, the stores of two regions both accept writes, and exchange them.
 * Each is the other's peer. This command turns that on (`add`) or off (`remove`), or takes part in
 * the exchange: `merge` applies writes of the peer, `report` records a problem, and `offer`
 * prepares to send local writes. `active-state.ts` explains the fields.
 */
import { Field, optional, struct, union, type ValueOf, variant } from '@kvstore/std';
import { COMMON_BYTES_MAX } from '../commands/wire-fields.ts';
import { declaredCodec, type WriteType } from '../commands/write-type.ts';
import type { Write } from '../commands/write.ts';
import { REGION_CHECKS_LEVEL } from '../feature-level.ts';
import { utf8Length } from '../records/fixed-fields.ts';
import { ACTIVE_LEVEL } from './active-state.ts';

/** The common fields of `merge` and `report`. */
const STEP = {
  /** A sequence number: the command is refused unless it equals the namespace's current `step`. */
  step: Field.u64,
  /** The gateway that sends the command. */
  holder: Field.text8,
};

export type ActiveAction = ValueOf<typeof ACTION>;
export type AddActiveAction = Extract<ActiveAction, { kind: 'add' }>;
const ACTION = union('unknown action of an active-active namespace', {
  /** Turns replication on. */
  add: variant(0, {
    /** A random number that is new each time, and is unrelated to the archive's epoch. */
    epoch: Field.u64,
    peer: Field.text8,
    /** Whether the local write wins a conflict between writes with equal timestamps. */
    winsTies: Field.flag,
    backlogMax: Field.u64,
    /**
     * A revision at which the namespace had no keys. Undefined if it has keys, which are then
     * copied to the peer.
     */
    emptyAt: optional(Field.revision),
  }),
  remove: variant(1, {}),
  merge: variant(2, {
    ...STEP,
    /**
     * The peer's writes arrive in pages, which are merged one `part` at a time. This flag says
     * whether `part` starts a new page. If so, any chunks of an unfinished large value from an
     * earlier page are dropped.
     */
    isFirst: Field.flag,
    /**
     * The time in Unix ms at which the peer had nothing newer to send (`ActiveState.syncedAt`). 0
     * if the peer has more writes to send.
     */
    syncedAt: Field.u64,
    part: Field.bytes32,
  }),
  report: variant(3, { ...STEP, problem: Field.text16 }),
  /**
   * Applied before writes are sent to the peer, to record the timestamp of the latest write. If the
   * peer ever acknowledges a higher timestamp, this store must have lost writes.
   */
  offer: variant(4, {}),
});

const FIELDS = struct({ action: ACTION });

export interface ActiveActiveCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'active-active';
}

const PROBLEM_BYTES_MAX = 4_096;
/** An upper bound on the encoded size of an action, without its `part` or `problem`. */
const SMALL_FIELDS_BYTES_MAX = 320;

export const activeActive: WriteType<ActiveActiveCommand> = {
  number: 27,
  requiredLevel: ({ action }) => (action.kind === 'offer' ? REGION_CHECKS_LEVEL : ACTIVE_LEVEL),
  bytesMax: ({ action }) =>
    COMMON_BYTES_MAX +
    SMALL_FIELDS_BYTES_MAX +
    (action.kind === 'merge' ? action.part.length : PROBLEM_BYTES_MAX),
  ...declaredCodec('active-active', FIELDS),
  // Returns the violated rule, or undefined if the command is valid.
  invalidReason({ action }) {
    if (action.kind === 'add') return action.epoch === 0 ? 'an epoch is not 0' : undefined;
    const isLong = action.kind === 'report' && utf8Length(action.problem) > PROBLEM_BYTES_MAX;
    return isLong ? `a problem has at most ${PROBLEM_BYTES_MAX} bytes` : undefined;
  },
  apply: (keyspace, command) => keyspace.features.apply(command),
};
