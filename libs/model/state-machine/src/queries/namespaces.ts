/**
 * Counts the live keys of each namespace, and their bytes. For the current state, all counts can
 * sometimes be derived at once from the store's totals. Otherwise each query does a bounded part of
 * the counting, called a slice. All slices use the same read point (revision and log time), so
 * their sum is consistent.
 *
 * In the encoding, `·` means "followed by", and `u8+x` means x preceded by its length as a u8.
 *
 *   query:    read point · position
 *   result:   read point · u16 count · count × (u8+name · u64 keys · u64 bytes) · position
 *   position: u8+namespace · u16+key
 *
 * The position says where counting resumes. Both its parts are empty in the first query and in the
 * last result.
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
} from '@kvstore/std';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import {
  namespaceEnd,
  namespacePrefix,
  newestVersionKey,
  VERSIONS_START,
} from '../keys/ordered-keys.ts';
import { countFrom, countsFromTotals, type NamespaceCount, namespaceAt } from './known-counts.ts';
import {
  type ReadPoint,
  readReadPoint,
  type QueryableState,
  writeReadPoint,
} from './read-point.ts';
import { Slice } from './slice.ts';

export interface NamespacesQuery {
  readonly kind: 'namespaces';
  /** Undefined reads the current state. Later slices pass the read point of the first slice. */
  readonly at: ReadPoint | undefined;
  /** Where the previous slice ended. Undefined for the first slice. */
  readonly resumeAt: NamespacesPosition | undefined;
}

export interface NamespacesPosition {
  readonly namespace: string;
  readonly key: Uint8Array;
}

export interface NamespacesResult {
  /** The point that was read, for later slices. */
  readonly at: ReadPoint;
  /** The counts of this slice. The last namespace may continue in the next slice. */
  readonly namespaces: readonly NamespaceCount[];
  /** Where the next slice begins. Undefined after the last slice. */
  readonly resumeAt: NamespacesPosition | undefined;
}

export function writeNamespacesQuery(writer: ByteWriter, query: NamespacesQuery): void {
  writeReadPoint(writer, query.at);
  writePosition(writer, query.resumeAt);
}

export function readNamespacesQuery(reader: ByteReader): NamespacesQuery {
  return { kind: 'namespaces', at: readReadPoint(reader), resumeAt: readPosition(reader) };
}

export function readNamespacesResult(reader: ByteReader): NamespacesResult {
  const at = readReadPoint(reader);
  if (at === undefined) throw new DecodeError('namespaces without their point');
  const namespaces = reader.list(reader.u16(), () => ({
    name: decodeUtf8(reader.bytes8()),
    keys: reader.u64(),
    bytes: reader.u64(),
  }));
  return { at, namespaces, resumeAt: readPosition(reader) };
}

function writePosition(writer: ByteWriter, position: NamespacesPosition | undefined): void {
  writer.bytes8(encodeUtf8(position?.namespace ?? '')).bytes16(position?.key ?? NONE);
}

function readPosition(reader: ByteReader): NamespacesPosition | undefined {
  const namespace = decodeUtf8(reader.bytes8());
  const key = reader.bytes16();
  if (namespace !== '') return { namespace, key };
  if (key.length > 0) throw new DecodeError('a key without its namespace');
  return undefined;
}

const NONE = new Uint8Array(0);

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
  writeReadPoint(writer, at);
  // For the current state, try to derive all counts at once from the store's totals.
  const isFirstSliceOfCurrentState = query.at === undefined && query.resumeAt === undefined;
  const derivedCounts = isFirstSliceOfCurrentState ? countsFromTotals(source, isTimeUp) : undefined;
  const { namespaces, resumeAt } =
    derivedCounts === undefined
      ? countSlice(source.store, query.resumeAt, at, new Slice(isTimeUp))
      : { namespaces: derivedCounts, resumeAt: undefined };
  writer.u16(namespaces.length);
  for (const { name, keys, bytes } of namespaces) {
    writer.bytes8(encodeUtf8(name)).u64(keys).u64(bytes);
  }
  writePosition(writer, resumeAt);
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
