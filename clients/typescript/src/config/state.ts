/** The keys of a configuration, as the store has them. */
import type { Layer } from '../model/folder.ts';
import type { Entry } from '../model/entry.ts';

/** All layers show the store at `revision`. */
export interface ConfigState {
  readonly revision: number;
  /** A later layer overrides the earlier ones. */
  readonly layers: readonly Layer[];
}

/** Also leaves out the keys with a lease, because only the store knows whether that has expired. */
export function withoutExpired({ revision, layers }: ConfigState, nowMs: number): ConfigState {
  const isLive = ({ lease, expiresAt }: Entry): boolean =>
    lease === undefined && (expiresAt?.getTime() ?? Infinity) > nowMs;
  return {
    revision,
    layers: layers.map(({ prefix, entries }) => ({ prefix, entries: entries.filter(isLive) })),
  };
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
