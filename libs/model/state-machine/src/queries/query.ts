/**
 * Encodes, decodes and runs queries: all reads other than a single-key get. A query never runs
 * while a log entry is being applied. Its result is encoded directly from the store, so each record
 * is copied only once.
 *
 * A query is encoded as a u8 kind (its number in `FORMATS`), followed by the fields of that kind.
 * Its result starts with the same kind, followed by the result's fields. The exceptions:
 *   - A lease query by an etcd id is sent as the kind `WIDE_LEASE`, but its result has the kind
 *     `lease`.
 *   - If the revision is compacted, the result is kind 4, followed by the oldest revision as a u64.
 *   - If the revision is in the future, the result is only the kind 5.
 */
import {
  assert,
  assertNever,
  ByteReader,
  ByteWriter,
  constant,
  DecodeError,
  Field,
  layout,
  type Layout,
  type Revision,
  struct,
  type ValueOf,
} from '@kvstore/std';
import { STORED_RULES } from '../access-rules.ts';
import { ACTIVE_QUERY, readActiveResult } from '../formats/active-query.ts';
import { FOLDER_USAGE_QUERY, readFolderUsage } from '../formats/folder-usage-query.ts';
import { readIndexQuery, readIndexResult, writeIndexQuery } from '../formats/index-query.ts';
import {
  INDEX_CHANGES_QUERY,
  INDEX_TERMS_QUERY,
  INDEX_TERMS_RESULT,
  readIndexChangesResult,
} from '../formats/live-query.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { MIRROR_STATE } from '../formats/mirror-state.ts';
import { RETENTION_STATUS } from '../history/retention.ts';
import { CHANGES_QUERY, readChangesResult, runChanges, unreadableChanges } from './changes.ts';
import { CHUNK_QUERY, CHUNK_RESULT, runChunk } from './chunk.ts';
import { DEFINITIONS_QUERY, DEFINITIONS_RESULT, runDefinitions } from './definitions.ts';
import { HISTORY_QUERY, readHistoryResult, runHistory } from './history.ts';
import { readLeaseQuery, readLeaseResult, runLease, writeLeaseQuery } from './lease.ts';
import { LEASES_QUERY, LEASES_RESULT, runLeases } from './leases.ts';
import { NAMESPACES_QUERY, NAMESPACES_RESULT, runNamespaces } from './namespaces.ts';
import { RangeResult } from './range-result.ts';
import { type RangeSource, readRangeQuery, runRange, writeRangeQuery } from './range.ts';
import { type ReadPoint, resolveReadPoint, type Unreadable } from './read-point.ts';
import { Slice } from './slice.ts';
import { runTime, TIME_QUERY, TIME_RESULT } from './time.ts';
import { USAGE_QUERY, USAGE_RESULT } from '../formats/usage-query.ts';

/** Asks how much history is kept. */
const RETENTION_QUERY = struct({ kind: constant('retention') });

/** Asks for the revision up to which an etcd client has compacted a namespace (`compaction-marks.ts`). */
const COMPACTION_QUERY = struct({ kind: constant('compaction'), namespace: Field.text8 });
const COMPACTION_RESULT = struct({ oldest: Field.revision });

/** Asks for the access rules. */
export type AccessQuery = ValueOf<typeof ACCESS_QUERY>;
const ACCESS_QUERY = struct({ kind: constant('access') });

/** Asks for the store's role in mirroring, such as primary or standby. */
const MIRROR_QUERY = struct({ kind: constant('mirror') });
const MIRROR_RESULT = struct({
  /** The revision of the access rules. */
  access: Field.u64,
  ...MIRROR_STATE.fields,
});

const RANGE_QUERY = layout({ read: readRangeQuery, write: writeRangeQuery });
const INDEX_QUERY = layout({ read: readIndexQuery, write: writeIndexQuery });
const LEASE_QUERY = layout({
  read: (reader) => readLeaseQuery(reader, /* isWide */ false),
  write: writeLeaseQuery,
});

/** Lists all kinds of queries. A number is never reused. */
const FORMATS = {
  range: format(1, RANGE_QUERY, (reader) => new RangeResult(reader)),
  history: format(2, HISTORY_QUERY, readHistoryResult),
  namespaces: format(3, NAMESPACES_QUERY, NAMESPACES_RESULT.read),
  changes: format(6, CHANGES_QUERY, readChangesResult),
  lease: format(7, LEASE_QUERY, readLeaseResult),
  retention: format(8, RETENTION_QUERY, RETENTION_STATUS.read),
  chunk: format(9, CHUNK_QUERY, CHUNK_RESULT.read),
  access: format(10, ACCESS_QUERY, STORED_RULES.read),
  definitions: format(11, DEFINITIONS_QUERY, DEFINITIONS_RESULT.read),
  mirror: format(12, MIRROR_QUERY, MIRROR_RESULT.read),
  index: format(14, INDEX_QUERY, readIndexResult),
  usage: format(17, USAGE_QUERY, USAGE_RESULT.read),
  active: format(18, ACTIVE_QUERY, readActiveResult),
  leases: format(19, LEASES_QUERY, LEASES_RESULT.read),
  compaction: format(20, COMPACTION_QUERY, COMPACTION_RESULT.read),
  'index-changes': format(22, INDEX_CHANGES_QUERY, readIndexChangesResult),
  'index-terms': format(23, INDEX_TERMS_QUERY, INDEX_TERMS_RESULT.read),
  'folder-usage': format(24, FOLDER_USAGE_QUERY, readFolderUsage),
  time: format(25, TIME_QUERY, TIME_RESULT.read),
};
type Formats = typeof FORMATS;

export type Query = ValueOf<Formats[keyof Formats]['query']>;

/** The result type of a query type. */
export type ResultOf<Q extends Query> = Results[Q['kind']];
type Results = { readonly [Kind in keyof Formats]: ReturnType<Formats[Kind]['readResult']> };

function format<Q, Result>(
  number: number,
  query: Layout<Q>,
  readResult: (reader: ByteReader) => Result,
) {
  return { number, query, readResult };
}

const QUERIES_BY_NUMBER = new Map(
  Object.values(FORMATS).map(({ number, query }) => [number, query]),
);
assert(
  QUERIES_BY_NUMBER.size === Object.keys(FORMATS).length,
  'each kind of query must have a unique number',
);

/** The kind of a lease query by wide id, the 64-bit lease id of etcd's API. */
const WIDE_LEASE = 21;
/** Result kinds for a revision that cannot be read, because it is compacted or does not exist yet. */
const UnreadableKind = { compacted: 4, future: 5 } as const;
/** The initial size of the encoding buffer, enough for most queries. */
const INITIAL_BUFFER_BYTES = 192;

/** The revision that the store must have reached before it can answer. Undefined if any revision will do. */
export function revisionNeededBy(query: Query): Revision | undefined {
  switch (query.kind) {
    case 'history':
      return query.below;
    case 'changes':
      // `at.revision` is the next revision to read, which need not exist yet.
      return query.at && ((query.at.revision - 1) as Revision);
    case 'index-changes':
      return revisionNeededBy(query.changes);
    case 'leases':
    case 'compaction':
    case 'retention':
    case 'time':
    case 'chunk':
    case 'access':
    case 'mirror':
    case 'active':
    case 'definitions':
    case 'folder-usage':
      return undefined;
    default:
      return query.at?.revision;
  }
}

export function encodeQuery(query: Query): Uint8Array {
  const hasWideLeaseId = query.kind === 'lease' && typeof query.lease === 'bigint';
  const { number, query: fields } = FORMATS[query.kind];
  const writer = ByteWriter.pooled(INITIAL_BUFFER_BYTES).u8(hasWideLeaseId ? WIDE_LEASE : number);
  // The compiler cannot tell that the layout and the query are of the same kind.
  return fields.write(writer, query as never).finish();
}

/** Throws `DecodeError`. Byte arrays in the query share memory with `bytes`. */
export function decodeQuery(bytes: Uint8Array): Query {
  const reader = new ByteReader(bytes);
  const query = readQuery(reader);
  reader.end();
  return query;
}

function readQuery(reader: ByteReader): Query {
  const number = reader.u8();
  if (number === WIDE_LEASE) return readLeaseQuery(reader, /* isWide */ true);
  const fields = QUERIES_BY_NUMBER.get(number);
  if (fields === undefined) throw new DecodeError('unknown query');
  return fields.read(reader);
}

/** The context in which a feature runs a query. */
export interface QueryRun {
  /**
   * The read point (revision and log time) that the query names, or else the current one. It is
   * known to be readable.
   */
  readonly at: ReadPoint;
  /** The query's work budget. The page ends when it is used up. */
  readonly slice: Slice;
  readonly writer: ByteWriter;
}

interface QuerySource extends RangeSource {
  readonly keyspace: Keyspace;
  readonly features: { query(query: Query, run: QueryRun): void };
}

/**
 * Runs a query, and appends its encoded result. The page ends early when `isTimeUp` returns true.
 *
 * Two groups of queries may get an `Unreadable` result, and are checked first: those that read the
 * keys at a read point, and those that read changes from a position. Queries that belong to a
 * feature, such as indexes, are passed to `features`.
 */
export function runQuery(
  source: QuerySource,
  query: Query,
  isTimeUp: () => boolean,
  writer: ByteWriter,
): void {
  const { store, state, keyspace, features } = source;
  if (
    query.kind === 'range' ||
    query.kind === 'namespaces' ||
    query.kind === 'index' ||
    query.kind === 'index-terms' ||
    query.kind === 'usage'
  ) {
    const readPoint = resolveReadPoint(state, query.at);
    // `readPoint` has a `kind` only if it is an `Unreadable`: the revision is compacted, or in the
    // future.
    if ('kind' in readPoint) return writeUnreadable(writer, readPoint);
    writer.u8(FORMATS[query.kind].number);
    if (query.kind === 'range') return runRange(source, query, readPoint, isTimeUp, writer);
    if (query.kind === 'namespaces')
      return runNamespaces(source, query, readPoint, isTimeUp, writer);
    return features.query(query, { at: readPoint, slice: new Slice(isTimeUp), writer });
  }
  // An 'index-changes' query wraps a 'changes' query, so both get the same check.
  const innerQuery = query.kind === 'index-changes' ? query.changes : query;
  const unreadable =
    innerQuery.kind === 'changes' ? unreadableChanges(state, innerQuery.at) : undefined;
  if (unreadable !== undefined) return writeUnreadable(writer, unreadable);
  writer.u8(FORMATS[query.kind].number);
  switch (query.kind) {
    case 'history':
      return runHistory(store, query, state, new Slice(isTimeUp), writer);
    case 'changes':
      return runChanges(
        { store, surveys: keyspace.rangeSurveys },
        query,
        state.revision,
        new Slice(isTimeUp),
        writer,
      );
    case 'lease':
      return runLease(source.leases, query, writer);
    case 'leases':
      return runLeases(source.leases, query, new Slice(isTimeUp), writer);
    case 'retention':
      return void RETENTION_STATUS.write(writer, source.retention.retained);
    case 'time':
      return runTime(source, query, writer);
    case 'compaction':
      return void writer.u64(source.compactionMarks.oldestWatchableRevision(query.namespace));
    case 'chunk':
      return runChunk(source.uploads, query, writer);
    case 'index-changes':
    case 'folder-usage':
    case 'mirror':
    case 'active': {
      const readPoint = { revision: state.revision, logTime: state.logTime };
      return features.query(query, { at: readPoint, slice: new Slice(isTimeUp), writer });
    }
    case 'access':
      return void STORED_RULES.write(writer, source.access.stored);
    case 'definitions':
      return runDefinitions(store, keyspace, query, writer);
    default:
      return assertNever(query);
  }
}

function writeUnreadable(writer: ByteWriter, unreadable: Unreadable): void {
  writer.u8(UnreadableKind[unreadable.kind]);
  if (unreadable.kind === 'compacted') writer.u64(unreadable.oldest);
}

/** Throws `DecodeError`. Byte arrays in the result share memory with `bytes`. */
export function decodeResult<Q extends Query>(
  kind: Q['kind'],
  bytes: Uint8Array,
): ResultOf<Q> | Unreadable {
  const reader = new ByteReader(bytes);
  const result = readResult(kind, reader);
  reader.end();
  return result as ResultOf<Q> | Unreadable;
}

function readResult(
  queryKind: Query['kind'],
  reader: ByteReader,
): Results[Query['kind']] | Unreadable {
  const kind = reader.u8();
  if (kind === UnreadableKind.compacted) {
    return { kind: 'compacted', oldest: reader.u64() as Revision };
  }
  if (kind === UnreadableKind.future) return { kind: 'future' };
  const expected = FORMATS[queryKind];
  if (kind !== expected.number) throw new DecodeError('the result of another query');
  return expected.readResult(reader);
}
