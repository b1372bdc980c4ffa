/**
 * The two reads behind live queries, which are watches of an index (ADR 39). An index can be
 * deleted and built again under the same name. So each read says which build of the index it means,
 * and returns no data if that build is gone. A term is the encoded value of a key's indexed fields.
 *
 * In the formats, `·` separates consecutive fields, `u8+x` is `x` preceded by its length, and `u16
 * n × (…)` is a count followed by that many items. `[…]` is present only if the flag is set, and
 * `point` is a `ReadPoint`.
 *
 *   build:          u8+namespace · u8+name · u16+definition · u64 ready at
 *   index-changes:  build · u16+lower bound of terms · u16+upper bound · the query `changes`
 *     result:       u8 flag: the build exists · [the result of `changes`]
 *   index-terms:    build · point · u16 versions × (u16+key · u64 revision)
 *     result:       u8 flag: the build exists · [u32 versions × (u16 terms × u16+term)]
 */
import {
  type ByteReader,
  type ByteWriter,
  decodeUtf8,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import {
  type ChangesQuery,
  type ChangesResult,
  readChangesQuery,
  readChangesResult,
  writeChangesQuery,
} from '../queries/changes.ts';
import { type ReadPoint, readReadPoint, writeReadPoint } from '../queries/read-point.ts';

/**
 * Identifies one completed build of an index. `readyAt` is the revision at which the index became
 * ready. Builds that agree in all these fields have the same rows.
 */
export interface IndexBuild {
  readonly namespace: string;
  readonly name: string;
  /** The index's definition: an encoded `IndexSpec`. */
  readonly body: Uint8Array;
  readonly readyAt: Revision;
}

/** `from` is included, `to` is not. */
export interface TermRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

/** Selects the changes whose key has a term in the range, before the change or after it. */
export interface IndexChangesQuery {
  readonly kind: 'index-changes';
  readonly build: IndexBuild;
  readonly terms: TermRange;
  /**
   * The underlying query, whose changes are filtered by `terms`. It must start after the revision
   * `build.readyAt`.
   */
  readonly changes: ChangesQuery;
}

export interface IndexChangesResult {
  /** Undefined if the build is gone. */
  readonly page: ChangesResult | undefined;
}

export interface KeyVersion {
  readonly key: Uint8Array;
  readonly revision: Revision;
}

/** Reads the terms that keys had at past revisions. */
export interface IndexTermsQuery {
  readonly kind: 'index-terms';
  readonly build: IndexBuild;
  /** A read point at the oldest revision among `versions`. History must still include that revision. */
  readonly at: ReadPoint | undefined;
  readonly versions: readonly KeyVersion[];
}

export interface IndexTermsResult {
  /**
   * One list of terms for each of the query's `versions`, in order. If not all lists fit, only the
   * first ones are returned, but at least one. Undefined if the build is gone.
   */
  readonly terms: readonly (readonly Uint8Array[])[] | undefined;
}

export function writeIndexChangesQuery(writer: ByteWriter, query: IndexChangesQuery): void {
  writeBuild(writer, query.build);
  writer.bytes16(query.terms.from).bytes16(query.terms.to);
  writeChangesQuery(writer, query.changes);
}

export function readIndexChangesQuery(reader: ByteReader): IndexChangesQuery {
  return {
    kind: 'index-changes',
    build: readBuild(reader),
    terms: { from: reader.bytes16(), to: reader.bytes16() },
    changes: readChangesQuery(reader),
  };
}

export function readIndexChangesResult(reader: ByteReader): IndexChangesResult {
  return { page: reader.flag() ? readChangesResult(reader) : undefined };
}

export function writeIndexTermsQuery(writer: ByteWriter, query: IndexTermsQuery): void {
  writeBuild(writer, query.build);
  writeReadPoint(writer, query.at);
  writer.u16(query.versions.length);
  for (const { key, revision } of query.versions) writer.bytes16(key).u64(revision);
}

export function readIndexTermsQuery(reader: ByteReader): IndexTermsQuery {
  return {
    kind: 'index-terms',
    build: readBuild(reader),
    at: readReadPoint(reader),
    versions: reader.list(reader.u16(), () => ({
      key: reader.bytes16(),
      revision: reader.u64() as Revision,
    })),
  };
}

export function readIndexTermsResult(reader: ByteReader): IndexTermsResult {
  const readTerm = (): Uint8Array => reader.bytes16();
  const readTerms = (): Uint8Array[] => reader.list(reader.u16(), readTerm);
  return { terms: reader.flag() ? reader.list(reader.u32(), readTerms) : undefined };
}

function writeBuild(writer: ByteWriter, { namespace, name, body, readyAt }: IndexBuild): void {
  writer.bytes8(encodeUtf8(namespace)).bytes8(encodeUtf8(name)).bytes16(body).u64(readyAt);
}

function readBuild(reader: ByteReader): IndexBuild {
  return {
    namespace: decodeUtf8(reader.bytes8()),
    name: decodeUtf8(reader.bytes8()),
    body: reader.bytes16(),
    readyAt: reader.u64() as Revision,
  };
}
