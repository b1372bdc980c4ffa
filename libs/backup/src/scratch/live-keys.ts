/**
 * The keys of a scratch store (a backup restored to a temporary folder) that were live at a
 * revision, with all the attributes that a restore preserves. They are read page by page, and large
 * values chunk by chunk, so memory is bounded.
 *
 * As in every read at a given revision, expiry times are not checked. So a key that had expired but
 * was not removed yet is included.
 */
import { setImmediate } from 'node:timers/promises';
import type {
  PreviewedKey,
  RangeQuery,
  RangeResult,
  Tag,
  ValueRecord,
} from '@kvstore/state-machine';
import { assert, type LogTimeMs, type Revision } from '@kvstore/std';
import type { ScratchStore } from './scratch-store.ts';
import { storedNamespaces } from './stored-namespaces.ts';

/**
 * A value, with the attributes that a restore keeps. `cluster-reader.ts` also builds these, from a
 * running cluster.
 */
export interface RestorableValue {
  /**
   * Large values come in chunks of at most 256 KiB. They can be read until the store is closed.
   * Chunks from a scratch store can be read repeatedly.
   */
  readonly value: Uint8Array | AsyncIterable<Uint8Array>;
  /** Size of the whole value. */
  readonly bytes: number;
  readonly contentType: string;
  readonly contentEncoding: string | undefined;
  readonly tags: readonly Tag[];
  readonly expiresAt: LogTimeMs | undefined;
  /** CRC-32C of the whole value, if it is known. */
  readonly checksum: number | undefined;
}

export interface LiveKey
  extends RestorableValue, Pick<ValueRecord, 'version' | 'createdAt' | 'updatedAt'> {
  readonly namespace: string;
  readonly key: Uint8Array;
  readonly createRevision?: Revision | undefined;
  readonly lease?: number | undefined;
}

/** Which keys are wanted. Default: all. */
export interface KeySelection {
  readonly namespace?: string;
  /** Requires `namespace`. */
  readonly prefix?: Uint8Array;
}

/** State that belongs to clients of the old cluster, and is not restored. */
export interface LeftOut {
  /** Number of selected keys that are attached to a lease. Final only once iteration has finished. */
  leasedKeys: number;
  /** Numbers of leases and sessions as of the last applied entry. */
  readonly leases: number;
  readonly sessions: number;
}

const EMPTY = new Uint8Array(0);
const ZERO = new Uint8Array(1);
const PAGE_KEYS = 1_000;
/**
 * Deliberately above the built-in size limit of range queries, so that every page is as large as a
 * range query allows.
 */
const PAGE_BYTES = 1024 * 1024;

/**
 * The live keys in order of namespace and key. Iteration skips the keys that are attached to a lease,
 * because leases are not restored, and counts them in `leftOut`. Can be read once.
 */
export class LiveKeys implements AsyncIterable<LiveKey> {
  readonly leftOut: LeftOut;
  readonly #scratch: ScratchStore;
  readonly #revision: Revision;
  readonly #selection: KeySelection;

  constructor(scratch: ScratchStore, revision: Revision, selection: KeySelection = {}) {
    const isValid = selection.prefix === undefined || selection.namespace !== undefined;
    assert(isValid, 'a selection with a prefix must have a namespace');
    this.#scratch = scratch;
    this.#revision = revision;
    this.#selection = selection;
    const { machine } = scratch;
    const sessions = machine.liveSessionIds(Infinity).length;
    this.leftOut = { leasedKeys: 0, leases: machine.leaseCount, sessions };
  }

  /** Returns one key, unless it was absent at the revision. It may have a lease. */
  static find(
    scratch: ScratchStore,
    revision: Revision,
    namespace: string,
    key: Uint8Array,
  ): LiveKey | undefined {
    const query = { ...pageQuery(namespace, key, revision), to: Buffer.concat([key, ZERO]) };
    let page: Partial<RangeResult> = {};
    do {
      page = scratch.query({ ...query, resumeAt: page.resumeAt });
      const record = page.entries?.[0]?.record;
      if (record) return liveKeyOf(scratch, namespace, key, record);
    } while (page.resumeAt !== undefined);
    return undefined;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<LiveKey, void> {
    const { namespace } = this.#selection;
    const namespaces =
      namespace === undefined ? storedNamespaces(this.#scratch, this.#revision) : [namespace];
    for (const each of namespaces) {
      for await (const key of this.withLeased(each)) {
        if (key.lease === undefined) yield key;
        else this.leftOut.leasedKeys += 1;
      }
    }
  }

  /** The selected keys of one namespace, including those with a lease. */
  async *withLeased(namespace: string): AsyncGenerator<LiveKey, void> {
    const query = pageQuery(namespace, this.#selection.prefix ?? EMPTY, this.#revision);
    let resumeAt: Uint8Array | undefined;
    do {
      const page = this.#scratch.query({ ...query, resumeAt });
      for (const { key, record } of page.entries) {
        assert(record !== undefined, 'a listed key must have its record');
        yield liveKeyOf(this.#scratch, namespace, key, record);
      }
      ({ resumeAt } = page);
      // Yields to the event loop.
      await setImmediate();
    } while (resumeAt !== undefined);
  }
}

function pageQuery(namespace: string, prefix: Uint8Array, revision: Revision): RangeQuery {
  return {
    kind: 'range',
    namespace,
    prefix,
    from: EMPTY,
    to: undefined,
    reverse: false,
    give: 'entries',
    delimiter: undefined,
    limit: PAGE_KEYS,
    bytesMax: PAGE_BYTES,
    at: { revision, logTime: undefined },
    resumeAt: undefined,
  };
}

function liveKeyOf(
  scratch: ScratchStore,
  namespace: string,
  key: Uint8Array,
  record: ValueRecord,
): LiveKey {
  const { version, createRevision, createdAt, updatedAt, lease } = record;
  const kept = restorableValueOf(record, (chunks) => ({
    [Symbol.asyncIterator]: () => chunksOf(scratch, chunks),
  }));
  return { namespace, key, version, createRevision, createdAt, updatedAt, lease, ...kept };
}

/**
 * Returns the record that the key would have. For a chunked value only the size is real: the rest
 * are placeholders.
 */
export function asStored({ value, bytes, tags, contentEncoding }: LiveKey): PreviewedKey['record'] {
  if (value instanceof Uint8Array) return { value, tags, contentEncoding };
  return { value: EMPTY, tags, contentEncoding, chunks: { upload: 0, count: 0, bytes } };
}

/** `read` provides the content of a chunked value. */
export function restorableValueOf(
  record: Pick<ValueRecord, 'chunks' | Exclude<keyof RestorableValue, 'bytes'>>,
  read: (chunks: NonNullable<ValueRecord['chunks']>) => AsyncIterable<Uint8Array>,
): RestorableValue {
  const { chunks, contentType, contentEncoding, tags, expiresAt, checksum } = record;
  const value = chunks === undefined ? record.value : read(chunks);
  const bytes = chunks?.bytes ?? record.value.length;
  return { value, bytes, contentType, contentEncoding, tags, expiresAt, checksum };
}

async function* chunksOf(
  scratch: ScratchStore,
  { upload, count }: NonNullable<ValueRecord['chunks']>,
): AsyncGenerator<Uint8Array, void> {
  for (let n = 0; n < count; n++) {
    const { chunk } = scratch.query({ kind: 'chunk', upload, n });
    assert(chunk !== undefined, 'a chunk of a value is missing');
    yield chunk;
    await setImmediate();
  }
}
