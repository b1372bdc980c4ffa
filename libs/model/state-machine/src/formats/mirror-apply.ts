/**
 * The command that applies to a mirror the next items copied from its source (`mirror-items.ts`).
 * The command's namespace is used only for routing.
 *
 * A gateway must claim the mirror before it sends items. `turn` is a counter that rises with each
 * such claim, and so identifies the sender's claim.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { keyWriteBytesMax } from '../commands/wire-fields.ts';
import { declaredCodec, type WriteType } from '../commands/write-type.ts';
import type { Write } from '../commands/write.ts';
import { MIRRORS_LEVEL } from './mirror-state.ts';

const FIELDS = struct({
  turn: Field.u64,
  /**
   * The sequence number of this command within the turn, starting at 1. A repeated step is
   * rejected, so the command needs no idempotency key.
   */
  step: Field.u64,
  items: Field.bytes32,
});

export interface MirrorApplyCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'mirror-apply';
}

/**
 * `bytesMax` must cover the command's outcome too, and the outcome may contain a key: a `sweep`
 * item deletes stale keys, and returns the key at which to continue. This dummy key reserves room
 * for that key.
 */
const LONGEST_KEY = new Uint8Array(1_024);

export const mirrorApply: WriteType<MirrorApplyCommand> = {
  // Identifies this kind of command on the wire.
  number: 21,
  requiredLevel: () => MIRRORS_LEVEL,
  bytesMax: ({ items }) => keyWriteBytesMax(LONGEST_KEY, []) + items.length,
  ...declaredCodec('mirror-apply', FIELDS),
  invalidReason: () => undefined,
  apply: (keyspace, command) => keyspace.features.apply(command),
};
