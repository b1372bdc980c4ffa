/**
 * A leader that is short of disk space pauses the background work that writes (ADR 53). It says so
 * in the entry, so every replica takes the same steps, whatever its own disk holds.
 *
 * Such an entry has one batch without a session and without commands, which no gateway can propose.
 * The number of that batch is the `Pause`. In all else, it counts as an entry without batches.
 */
import type { Batch } from '../commands/command.ts';

export const PAUSES_LEVEL = 32;

/** A higher value includes the lower ones. */
export const Pause = {
  none: 0,
  /** Work that adds data waits, such as the build of an index. */
  growing: 1,
  /** Work that deletes waits too, because it takes space until history is compacted. */
  deleting: 2,
} as const;
export type Pause = (typeof Pause)[keyof typeof Pause];

/** Undefined if the batches are those of gateways. */
export function pauseOf(batches: readonly Batch[], featureLevel: number): Pause | undefined {
  const first = batches[0];
  if (first === undefined) return Pause.none;
  const isMark = first.commands.length === 0 && first.session === 0 && batches.length === 1;
  if (!isMark || featureLevel < PAUSES_LEVEL) return undefined;
  return Math.min(first.batchNo, Pause.deleting) as Pause;
}
