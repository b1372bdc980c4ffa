/**
 * The two reads behind live queries, which are watches of an index (ADR 39). An index can be
 * deleted and built again under the same name. So each read says which build of the index it means,
 * and returns no data if that build is gone. A term is the encoded value of a key's indexed fields.
 */
import {
  type ByteReader,
  constant,
  Field,
  list,
  optional,
  struct,
  type ValueOf,
} from '@kvstore/std';
import { CHANGES_QUERY, type ChangesResult, readChangesResult } from '../queries/changes.ts';
import { READ_POINT } from '../queries/read-point.ts';

/**
 * Identifies one completed build of an index. `readyAt` is the revision at which the index became
 * ready. Builds that agree in all these fields have the same rows.
 */
export type IndexBuild = ValueOf<typeof INDEX_BUILD>;
const INDEX_BUILD = struct({
  namespace: Field.text8,
  name: Field.text8,
  /** The index's definition: an encoded `IndexSpec`. */
  body: Field.bytes16,
  readyAt: Field.revision,
});

/** `from` is included, `to` is not. */
export type TermRange = ValueOf<typeof TERM_RANGE>;
const TERM_RANGE = struct({
  from: Field.bytes16,
  to: Field.bytes16,
});

/** Selects the changes whose key has a term in the range, before the change or after it. */
export type IndexChangesQuery = ValueOf<typeof INDEX_CHANGES_QUERY>;
export const INDEX_CHANGES_QUERY = struct({
  kind: constant('index-changes'),
  build: INDEX_BUILD,
  terms: TERM_RANGE,
  /**
   * The underlying query, whose changes are filtered by `terms`. It must start after the revision
   * `build.readyAt`.
   */
  changes: CHANGES_QUERY,
});

export interface IndexChangesResult {
  /** Undefined if the build is gone. */
  readonly page: ChangesResult | undefined;
}

export type KeyVersion = ValueOf<typeof KEY_VERSION>;
const KEY_VERSION = struct({
  key: Field.bytes16,
  revision: Field.revision,
});

/** Reads the terms that keys had at past revisions. */
export type IndexTermsQuery = ValueOf<typeof INDEX_TERMS_QUERY>;
export const INDEX_TERMS_QUERY = struct({
  kind: constant('index-terms'),
  build: INDEX_BUILD,
  /** A read point at the oldest revision among `versions`. History must still include that revision. */
  at: READ_POINT,
  versions: list(Field.u16, KEY_VERSION),
});

/** `runIndexTerms` writes the lists one at a time, without this layout. */
export const INDEX_TERMS_RESULT = struct({
  /**
   * One list of terms for each of the query's `versions`, in order. If not all lists fit, only the
   * first ones are returned, but at least one. Undefined if the build is gone.
   */
  terms: optional(list(Field.u32, list(Field.u16, Field.bytes16))),
});

/** A u8 flag that says whether the build exists, and if so the result of `changes`. */
export function readIndexChangesResult(reader: ByteReader): IndexChangesResult {
  return { page: reader.flag() ? readChangesResult(reader) : undefined };
}
