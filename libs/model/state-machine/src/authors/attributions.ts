/**
 * The attributions of the revisions in a query's result. If there are any, the highest bit of the
 * result's count is set, and they follow its other fields:
 *
 *   u32+(repeated: u64 revision · attribution)
 *
 * Below `AUTHORS_LEVEL` there are none.
 */
import { ByteReader, ByteWriter, type Revision } from '@kvstore/std';
import type { StoredRecord } from '../records/stored-record.ts';
import { type Attribution, ownAttribution, readAttribution } from './attribution.ts';

const EXPIRY = ownAttribution('expiry');
const REVISION_BYTES = 8;
const COUNT_FLAG = 2 ** 31;
const NO_BYTES = new Uint8Array(0);

/** The number of items, from the count field of a result. */
export function itemCountOf(countField: number): number {
  return countField % COUNT_FLAG;
}

export class Attributions {
  readonly #byRevision = new Map<number, Attribution>();
  readonly #bytes: number;

  /** Throws `DecodeError`. */
  constructor(result: ByteReader, countField: number) {
    const reader = new ByteReader(countField < COUNT_FLAG ? NO_BYTES : result.bytes32());
    this.#bytes = reader.remaining;
    while (reader.remaining > 0) this.#byRevision.set(reader.u64(), readAttribution(reader));
  }

  /** The encoded size. */
  get bytes(): number {
    return this.#bytes;
  }

  /** What is stored with the revision. An expiry stores nothing, because its tombstone says so. */
  storedWith(revision: Revision): Attribution | undefined {
    return this.#byRevision.get(revision);
  }

  /** The attribution of the revision that wrote a record. */
  of(record: StoredRecord): Attribution | undefined {
    const isExpiry = record.kind === 'tombstone' && record.cause === 'expire';
    return this.storedWith(record.modRevision) ?? (isExpiry ? EXPIRY : undefined);
  }
}

/** Collects encoded attributions while a query runs. */
export class AttributionsWriter {
  #writer: ByteWriter | undefined;

  /** The bytes that `add` would append. */
  static bytesOf(attribution: Uint8Array | undefined): number {
    return attribution === undefined ? 0 : REVISION_BYTES + attribution.length;
  }

  add(revision: Revision, attribution: Uint8Array | undefined): void {
    if (attribution === undefined) return;
    this.#writer ??= new ByteWriter();
    this.#writer.u64(revision).raw(attribution);
  }

  /** Ends a result, and fills in its count field. */
  finish(result: ByteWriter, countOffset: number, count: number): void {
    result.patchU32(countOffset, this.#writer === undefined ? count : count + COUNT_FLAG);
    if (this.#writer !== undefined) result.bytes32(this.#writer.view());
  }
}
