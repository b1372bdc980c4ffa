/**
 * The command that applies to a mirror the next items copied from its source (`mirror-items.ts`).
 * The command's namespace is used only for routing.
 *
 * A gateway must claim the mirror before it sends items. `turn` is a counter that rises with each
 * such claim, and so identifies the sender's claim.
 *
 *   u64 turn · u64 step · u32+items
 */
import { keyWriteBytesMax } from '../commands/wire-fields.ts';
import type { WriteType } from '../commands/write-type.ts';
import type { Write } from '../commands/write.ts';
import { MIRRORS_LEVEL } from './mirror-state.ts';

export interface MirrorApplyCommand extends Write {
  readonly kind: 'mirror-apply';
  readonly turn: number;
  /** The sequence number of this command within the turn, starting at 1. */
  readonly step: number;
  readonly items: Uint8Array;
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
  encode: (writer, { turn, step, items }) => void writer.u64(turn).u64(step).bytes32(items),
  decode: (reader, origin) => ({
    kind: 'mirror-apply',
    ...origin,
    idempotencyKey: undefined,
    // The digest is used only with an idempotency key. This command needs none, because a repeated
    // `step` is rejected.
    digest: 0,
    turn: reader.u64(),
    step: reader.u64(),
    items: reader.bytes32(),
  }),
  invalidReason: () => undefined,
  apply: (keyspace, command) => keyspace.features.apply(command),
};
