/**
 * Encodes, decodes and runs queries: all reads other than a single-key get. A query never runs
 * while a log entry is being applied. Its result is encoded directly from the store, so each record
 * is copied only once.
 *
 * A query is encoded as a u8 kind (`QueryKind`), followed by the fields of that kind. Its result
 * starts with the same kind, followed by the result's fields. The exceptions:
 *   - A lease query by an etcd id is sent as the kind `WIDE_LEASE`, but its result has the kind
 *     `lease`.
 *   - If the revision is compacted, the result is kind 4, followed by the oldest revision as a u64.
 *   - If the revision is in the future, the result is only the kind 5.
 */
import {
  assertNever,
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import { readStoredRules, type StoredRules, writeStoredRules } from '../access-rules.ts';
import {
  type ActiveQuery,
  type ActiveResult,
  readActiveQuery,
  readActiveResult,
  writeActiveQuery,
} from '../formats/active-query.ts';
import {
  type FolderUsage,
  type FolderUsageQuery,
  readFolderUsage,
  readFolderUsageQuery,
  writeFolderUsageQuery,
} from '../formats/folder-usage-query.ts';
import {
  type IndexQuery,
  type IndexResult,
  readIndexQuery,
  readIndexResult,
  writeIndexQuery,
} from '../formats/index-query.ts';
import {
  type IndexChangesQuery,
  type IndexChangesResult,
  type IndexTermsQuery,
  type IndexTermsResult,
  readIndexChangesQuery,
  readIndexChangesResult,
  readIndexTermsQuery,
  readIndexTermsResult,
  writeIndexChangesQuery,
  writeIndexTermsQuery,
} from '../formats/live-query.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { type MirrorState, readMirrorState } from '../formats/mirror-state.ts';
import { readRetained, type RetentionStatus, writeRetained } from '../history/retention.ts';
import {
  type ChangesQuery,
  type ChangesResult,
  readChangesQuery,
  readChangesResult,
  runChanges,
  unreadableChanges,
  writeChangesQuery,
} from './changes.ts';
import {
  type ChunkQuery,
  type ChunkResult,
  readChunkQuery,
  readChunkResult,
  runChunk,
  writeChunkQuery,
} from './chunk.ts';
import {
  type DefinitionsQuery,
  type DefinitionsResult,
  readDefinitionsQuery,
  readDefinitionsResult,
  runDefinitions,
  writeDefinitionsQuery,
} from './definitions.ts';
import {
  type HistoryQuery,
  type HistoryResult,
  readHistoryQuery,
  readHistoryResult,
  runHistory,
  writeHistoryQuery,
} from './history.ts';
import {
  type LeaseQuery,
  type LeaseResult,
  readLeaseQuery,
  readLeaseResult,
  runLease,
  writeLeaseQuery,
} from './lease.ts';
import {
  type LeasesQuery,
  type LeasesResult,
  readLeasesQuery,
  readLeasesResult,
  runLeases,
  writeLeasesQuery,
} from './leases.ts';
import {
  type NamespacesQuery,
  type NamespacesResult,
  readNamespacesQuery,
  readNamespacesResult,
  runNamespaces,
  writeNamespacesQuery,
} from './namespaces.ts';
import { RangeResult } from './range-result.ts';
import {
  type RangeQuery,
  type RangeSource,
  readRangeQuery,
  runRange,
  writeRangeQuery,
} from './range.ts';
import { type ReadPoint, resolveReadPoint, type Unreadable } from './read-point.ts';
import { Slice } from './slice.ts';
import { readTimeQuery, readTimeResult, runTime, type TimeQuery, type TimeResult } from './time.ts';
import {
  readUsageQuery,
  readUsageResult,
  type UsageQuery,
  type UsageResult,
  writeUsageQuery,
} from '../formats/usage-query.ts';

/** Asks how much history is kept. */
export interface RetentionQuery {
  readonly kind: 'retention';
}

/** Asks for the revision up to which an etcd client has compacted a namespace (`compaction-marks.ts`). */
interface CompactionQuery {
  readonly kind: 'compaction';
  readonly namespace: string;
}

/** Asks for the access rules. */
export interface AccessQuery {
  readonly kind: 'access';
}

/** Asks for the store's role in mirroring, such as primary or standby. */
interface MirrorQuery {
  readonly kind: 'mirror';
}

export type Query =
  | RangeQuery
  | IndexQuery
  | IndexChangesQuery
  | IndexTermsQuery
  | HistoryQuery
  | NamespacesQuery
  | UsageQuery
  | FolderUsageQuery
  | ChangesQuery
  | LeaseQuery
  | LeasesQuery
  | RetentionQuery
  | TimeQuery
  | CompactionQuery
  | ChunkQuery
  | AccessQuery
  | MirrorQuery
  | ActiveQuery
  | DefinitionsQuery;

interface Results {
  readonly range: RangeResult;
  readonly index: IndexResult;
  readonly 'index-changes': IndexChangesResult;
  readonly 'index-terms': IndexTermsResult;
  readonly history: HistoryResult;
  readonly namespaces: NamespacesResult;
  readonly usage: UsageResult;
  readonly 'folder-usage': FolderUsage;
  readonly lease: LeaseResult;
  readonly leases: LeasesResult;
  readonly changes: ChangesResult;
  readonly retention: RetentionStatus;
  readonly time: TimeResult;
  readonly compaction: { readonly oldest: Revision };
  readonly chunk: ChunkResult;
  readonly access: StoredRules;
  /** `access`: revision of the access rules. */
  readonly mirror: MirrorState & { readonly access: number };
  readonly active: ActiveResult;
  readonly definitions: DefinitionsResult;
}

/** The result type of a query type. */
export type ResultOf<Q extends Query> = Results[Q['kind']];

const QueryKind = {
  range: 1,
  history: 2,
  namespaces: 3,
  usage: 17,
  changes: 6,
  lease: 7,
  retention: 8,
  chunk: 9,
  access: 10,
  definitions: 11,
  mirror: 12,
  index: 14,
  active: 18,
  leases: 19,
  compaction: 20,
  'index-changes': 22,
  'index-terms': 23,
  'folder-usage': 24,
  time: 25,
} as const;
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
  const writer = ByteWriter.pooled(INITIAL_BUFFER_BYTES).u8(
    hasWideLeaseId ? WIDE_LEASE : QueryKind[query.kind],
  );
  switch (query.kind) {
    case 'range':
      writeRangeQuery(writer, query);
      break;
    case 'index':
      writeIndexQuery(writer, query);
      break;
    case 'index-changes':
      writeIndexChangesQuery(writer, query);
      break;
    case 'index-terms':
      writeIndexTermsQuery(writer, query);
      break;
    case 'history':
      writeHistoryQuery(writer, query);
      break;
    case 'namespaces':
      writeNamespacesQuery(writer, query);
      break;
    case 'usage':
      writeUsageQuery(writer, query);
      break;
    case 'folder-usage':
      writeFolderUsageQuery(writer, query);
      break;
    case 'lease':
      writeLeaseQuery(writer, query);
      break;
    case 'leases':
      writeLeasesQuery(writer, query);
      break;
    case 'changes':
      writeChangesQuery(writer, query);
      break;
    case 'retention':
    case 'access':
    case 'mirror':
      break;
    case 'compaction':
      writer.bytes8(encodeUtf8(query.namespace));
      break;
    case 'time':
      writer.u64(query.time);
      break;
    case 'chunk':
      writeChunkQuery(writer, query);
      break;
    case 'active':
      writeActiveQuery(writer, query);
      break;
    case 'definitions':
      writeDefinitionsQuery(writer, query);
      break;
    default:
      assertNever(query);
  }
  return writer.finish();
}

/** Throws `DecodeError`. Byte arrays in the query share memory with `bytes`. */
export function decodeQuery(bytes: Uint8Array): Query {
  const reader = new ByteReader(bytes);
  const query = readQuery(reader);
  reader.end();
  return query;
}

function readQuery(reader: ByteReader): Query {
  switch (reader.u8()) {
    case QueryKind.range:
      return readRangeQuery(reader);
    case QueryKind.index:
      return readIndexQuery(reader);
    case QueryKind['index-changes']:
      return readIndexChangesQuery(reader);
    case QueryKind['index-terms']:
      return readIndexTermsQuery(reader);
    case QueryKind.history:
      return readHistoryQuery(reader);
    case QueryKind.namespaces:
      return readNamespacesQuery(reader);
    case QueryKind.usage:
      return readUsageQuery(reader);
    case QueryKind['folder-usage']:
      return readFolderUsageQuery(reader);
    case QueryKind.lease:
      return readLeaseQuery(reader, /* isWide */ false);
    case WIDE_LEASE:
      return readLeaseQuery(reader, /* isWide */ true);
    case QueryKind.leases:
      return readLeasesQuery(reader);
    case QueryKind.changes:
      return readChangesQuery(reader);
    case QueryKind.retention:
      return { kind: 'retention' };
    case QueryKind.time:
      return readTimeQuery(reader);
    case QueryKind.compaction:
      return { kind: 'compaction', namespace: decodeUtf8(reader.bytes8()) };
    case QueryKind.chunk:
      return readChunkQuery(reader);
    case QueryKind.mirror:
      return { kind: 'mirror' };
    case QueryKind.active:
      return readActiveQuery(reader);
    case QueryKind.access:
      return { kind: 'access' };
    case QueryKind.definitions:
      return readDefinitionsQuery(reader);
    default:
      throw new DecodeError('unknown query');
  }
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
    writer.u8(QueryKind[query.kind]);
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
  writer.u8(QueryKind[query.kind]);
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
      return writeRetained(writer, source.retention.retained);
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
      return writeStoredRules(writer, source.access.stored);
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
  if (kind !== QueryKind[queryKind]) throw new DecodeError('the result of another query');
  switch (queryKind) {
    case 'range':
      return new RangeResult(reader);
    case 'index':
      return readIndexResult(reader);
    case 'index-changes':
      return readIndexChangesResult(reader);
    case 'index-terms':
      return readIndexTermsResult(reader);
    case 'history':
      return readHistoryResult(reader);
    case 'namespaces':
      return readNamespacesResult(reader);
    case 'usage':
      return readUsageResult(reader);
    case 'folder-usage':
      return readFolderUsage(reader);
    case 'lease':
      return readLeaseResult(reader);
    case 'leases':
      return readLeasesResult(reader);
    case 'changes':
      return readChangesResult(reader);
    case 'retention':
      return readRetained(reader);
    case 'time':
      return readTimeResult(reader);
    case 'compaction':
      return { oldest: reader.u64() as Revision };
    case 'chunk':
      return readChunkResult(reader);
    case 'mirror':
      return { access: reader.u64(), ...readMirrorState(reader) };
    case 'active':
      return readActiveResult(reader);
    case 'access':
      return readStoredRules(reader);
    case 'definitions':
      return readDefinitionsResult(reader);
    default:
      return assertNever(queryKind);
  }
}
