/** The keys of a configuration, as the store has them. */
import type { Entry } from '../model/entry.ts';

/** All layers show the store at `revision`. */
export interface ConfigState {
  readonly revision: number;
  /** A later layer overrides the earlier ones. */
  readonly layers: readonly Layer[];
}

export interface Layer {
  readonly prefix: string;
  /** In key order. */
  readonly entries: readonly Entry[];
}

/** Compares entries of one store. They need no values. */
export function haveSameRevisions(one: readonly Entry[], other: readonly Entry[]): boolean {
  return (
    one.length === other.length &&
    one.every(({ key, revision }, i) => key === other[i]?.key && revision === other[i].revision)
  );
}

/** Also compares the times of the writes, because the store may have been replaced in between. */
export function haveSameEntries(one: ConfigState, other: ConfigState): boolean {
  const [first, second] = [entriesOf(one), entriesOf(other)];
  return (
    haveSameRevisions(first, second) &&
    first.every(({ updatedAt }, i) => updatedAt?.getTime() === second[i]?.updatedAt?.getTime())
  );
}

function entriesOf({ layers }: ConfigState): readonly Entry[] {
  return layers.flatMap(({ entries }) => entries);
}
