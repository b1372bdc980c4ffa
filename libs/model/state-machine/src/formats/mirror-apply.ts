/**
 * The command that carries the next items of a mirror (`mirror-items.ts`). Its namespace is used
 * only for routing. `turn` is a counter that rises whenever a gateway claims the mirror, and so
 * identifies the sender's claim.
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
 * A dummy key that reserves room in the outcome. A `sweep` item deletes stale keys, and returns the
 * key at which to continue.
 */
const LONGEST_KEY = new Uint8Array(1_024);

export const mirrorApply: WriteType<MirrorApplyCommand> = {
  number: 21,
  requiredLevel: () => MIRRORS_LEVEL,
  bytesMax: ({ items }) => keyWriteBytesMax(LONGEST_KEY, []) + items.length,
  encode: (writer, { turn, step, items }) => void writer.u64(turn).u64(step).bytes32(items),
  decode: (reader, origin) => ({
    kind: 'mirror-apply',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    turn: reader.u64(),
    step: reader.u64(),
    items: reader.bytes32(),
  }),
  invalidReason: () => undefined,
  apply: (keyspace, command) => keyspace.features.apply(command),
};
