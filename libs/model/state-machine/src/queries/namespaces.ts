/**
 * Counts the live keys of each namespace, and their bytes. For the current state, all counts can
 * sometimes be derived at once from the store's totals. Otherwise each query does a bounded part of
 * the counting, called a slice. All slices use the same read point (revision and log time), so
 * their sum is consistent.
 */
import {
  type ByteWriter,
  constant,
  converted,
  DecodeError,
  Field,
  list,
  struct,
  type ValueOf,
} from '@kvstore/std';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import {
  namespaceEnd,
  namespacePrefix,
  newestVersionKey,
  VERSIONS_START,
} from '../keys/ordered-keys.ts';
import {
  countFrom,
  countsFromTotals,
  NAMESPACE_COUNT,
  namespaceAt,
  type NamespaceCount,
} from './known-counts.ts';
import { type QueryableState, READ_POINT, type ReadPoint, resultPoint } from './read-point.ts';
import { Slice } from './slice.ts';

/** Where counting resumes. */
export type NamespacesPosition = ValueOf<typeof POSITION>;
const POSITION = struct({ namespace: Field.text8, key: Field.bytes16 });
const NO_POSITION: NamespacesPosition = { namespace: '', key: new Uint8Array(0) };

const OPTIONAL_POSITION = converted(POSITION, {
  fromStored(position) {
    if (position.namespace !== '') return position;
    if (position.key.length > 0) throw new DecodeError('a key without its namespace');
    return undefined;
  },
  toStored: (position) => position ?? NO_POSITION,
});

export type NamespacesQuery = ValueOf<typeof NAMESPACES_QUERY>;
export const NAMESPACES_QUERY = struct({
  kind: constant('namespaces'),
  /** Undefined reads the current state. Later slices pass the read point of the first slice. */
  at: READ_POINT,
  /** Where the previous slice ended. Undefined for the first slice. */
  resumeAt: OPTIONAL_POSITION,
});

export type NamespacesResult = ValueOf<typeof NAMESPACES_RESULT>;
export const NAMESPACES_RESULT = struct({
  /** The point that was read, for later slices. */
  at: resultPoint('namespaces without their point'),
  /** The counts of this slice. The last namespace may continue in the next slice. */
  namespaces: list(Field.u16, NAMESPACE_COUNT),
  /** Where the next slice begins. Undefined after the last slice. */
  resumeAt: OPTIONAL_POSITION,
});

/**
 * Runs the query, and appends the encoded result to `writer`. `at` is the point to read: the
 * requested one, or else the current one.
 */
export function runNamespaces(
  source: QueryableState,
  query: NamespacesQuery,
  at: ReadPoint,
  isTimeUp: () => boolean,
  writer: ByteWriter,
): void {
  // For the current state, try to derive all counts at once from the store's totals.
  const isFirstSliceOfCurrentState = query.at === undefined && query.resumeAt === undefined;
  const derivedCounts = isFirstSliceOfCurrentState ? countsFromTotals(source, isTimeUp) : undefined;
  const { namespaces, resumeAt } =
    derivedCounts === undefined
      ? countSlice(source.store, query.resumeAt, at, new Slice(isTimeUp))
      : { namespaces: derivedCounts, resumeAt: undefined };
  NAMESPACES_RESULT.write(writer, { at, namespaces, resumeAt });
}

/**
 * Counts one namespace after another, until all are counted or `slice` is used up. If `countFrom`
 * has to stop early, it returns the key at which to resume.
 */
function countSlice(
  store: TrackedStore,
  resumeAt: NamespacesPosition | undefined,
  at: ReadPoint,
  slice: Slice,
): Pick<NamespacesResult, 'namespaces' | 'resumeAt'> {
  const namespaces: NamespaceCount[] = [];
  // The store key at which the scan continues. The store holds the versions of user keys, sorted by
  // namespace and key.
  let from =
    resumeAt === undefined ? VERSIONS_START : newestVersionKey(resumeAt.namespace, resumeAt.key);
  for (;;) {
    const name = namespaceAt(store, from);
    if (name === undefined) return { namespaces, resumeAt: undefined };
    // A client's cursor may name an invalid namespace, and so point between the versions of a key.
    if (name !== resumeAt?.namespace) from = namespacePrefix(name);
    const { count, resumeAt: key } = countFrom(store, name, from, at, slice);
    if (count.keys > 0) namespaces.push(count);
    if (key !== undefined) return { namespaces, resumeAt: { namespace: name, key } };
    from = namespaceEnd(name);
  }
}
