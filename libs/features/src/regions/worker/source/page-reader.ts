/**
 * Builds one page for a mirror: the keys of a full copy, or the changes after that copy. A page is
 * a list of items. Besides puts, deletions and chunks of large values, there are markers: 'copy'
 * begins a full copy, 'copied' reports its progress, and 'commit' says that all revisions up to a
 * given one are complete.
 *
 * A page may end within a revision or a large value, so a `Position` has four fields:
 *   revision  the last revision that was read completely, or the revision of the full copy
 *   taken     how many changes of the following revision were read
 *   chunk     the next chunk of a large value
 *   place     where a full copy continues: `COPY_END_PLACE` once all keys are read, and
 *             `NOT_COPYING` when reading changes
 *
 * For example, revision 7, taken 2 and chunk 5 continues with chunk 5 of the third change of
 * revision 8.
 *
 * Invariant: successive pages have every change of the range once, in order. If a change is missing
 * from history, the read fails with REVISION_COMPACTED. Keys attached to leases are not mirrored: a
 * full copy omits them, and a later write of one is sent as a deletion.
 */
import { failure, FailureException, Limits } from '@kvstore/contract';
import {
  type Attribution,
  type Change,
  type ChangesResult,
  type StoredRecord,
} from '@kvstore/state-machine';
import { encodeUtf8, type Revision, sharesPrefix } from '@kvstore/std';
import { Parts } from '../mirror/parts.ts';
import { COPY_END_PLACE, type Position } from '../mirror/position.ts';
import { ask, type MirrorClient, NOTHING } from '../mirror/store.ts';
import { inlineBytesOf, type PageReservation } from './page-room.ts';

export interface Range {
  /** Empty for all namespaces, in which case the prefix is empty too. */
  readonly namespace: string;
  readonly prefix: string;
}

/**
 * The page size limits. An edge (a mirror of one prefix) gets small pages because it has little
 * memory. A standby gets large ones, to keep up despite a long round trip.
 */
const PAGE_BYTES = { edge: 512 * 1024, standby: 4 * 1024 * 1024 } as const;
/** The most bytes that one storage read adds to a page. `read` makes several such reads. */
const READ_BYTES_MAX = Limits.entryBytesMax;
const PAGE_READ_MS_MAX = 1_000;
/**
 * How long a read waits for a change if there is none. An idle mirror learns that it is up to date
 * only this often.
 */
const WAIT_MS = 500;
const KEY_READ_LIMITS = { limit: 1_000, bytesMax: 192 * 1024 } as const;
/**
 * Sorts after every key, including keys written through the etcd API, which may contain any byte.
 * In a `place`, this key means that the namespace is finished.
 */
const AFTER_ALL_KEYS = new Uint8Array(Limits.keyBytesMax + 1).fill(0xff);

const NOT_COPYING = '';

export class PageReader {
  /** The encoded items of the page. */
  readonly parts = new Parts();
  readonly #client: MirrorClient;
  readonly #reservation: PageReservation;
  readonly #namespace: string;
  readonly #prefix: Uint8Array;
  readonly #endMs = performance.now() + PAGE_READ_MS_MAX;
  /** The last revision that a 'commit' item has reported to the mirror as complete. */
  #lastReportedRevision = 0;
  /**
   * Whether changes may have been sent since `#lastReportedRevision`. Starts as true, because the
   * previous page may have ended with such changes.
   */
  #needsCommitItem = true;
  readonly #sendsAuthors: boolean;
  /** That of the changes that the next 'commit' item completes. */
  #attribution: Attribution | undefined;

  constructor(
    client: MirrorClient,
    { namespace, prefix }: Range,
    room: PageReservation,
    { sendsAuthors = false } = {},
  ) {
    this.#sendsAuthors = sendsAuthors;
    this.#reservation = room;
    this.#client = client;
    this.#namespace = namespace;
    this.#prefix = encodeUtf8(prefix);
  }

  /** Begins a full copy of the keys as of `revision`. */
  beginCopy(revision: Revision): Position {
    this.parts.add({ kind: 'copy', revision });
    return { revision, taken: 0, chunk: 0, place: placeOf(this.#namespace, NOTHING) };
  }

  /**
   * Reads until the page is full, the copy ends, or the changes reach `currentRevision`, the
   * store's current revision. A mirror that is already there waits up to `WAIT_MS` for a change.
   * Returns where the next page begins.
   */
  async read(from: Position, currentRevision: Revision): Promise<Position> {
    let position = from;
    this.#lastReportedRevision = from.revision;
    const isCopy = from.place !== NOT_COPYING;
    const isDone = (): boolean =>
      isCopy ? position.place === COPY_END_PLACE : position.revision >= currentRevision;
    if (position.place === COPY_END_PLACE) return position;
    // Reserve memory for the page only if there is something to read. A mirror that has caught up
    // merely waits for a change, and should hold no memory meanwhile.
    if (!isDone()) await this.#reservation.reserve(2 * READ_BYTES_MAX);
    for (;;) {
      position = await (isCopy ? this.#readKeys(position) : this.#readChanges(position));
      if (isDone()) break;
      const hasRoom = this.#tryReserveNextRead();
      if (!hasRoom || performance.now() >= this.#endMs) break;
    }
    this.#reservation.finish(this.parts.bytes);
    return position;
  }

  /** True for a standby, and false for an edge. */
  get #coversAllNamespaces(): boolean {
    return this.#namespace === '';
  }

  /**
   * Reserves memory for another read. Returns false if the page has reached its size limit, or that
   * memory is not available.
   */
  #tryReserveNextRead(): boolean {
    const { bytes } = this.parts;
    const bytesMax = this.#coversAllNamespaces ? PAGE_BYTES.standby : PAGE_BYTES.edge;
    return bytes < bytesMax && this.#reservation.tryReserve(bytes + READ_BYTES_MAX);
  }

  /**
   * Adds the next batch of changes to the page, and returns the position reached. Returns `from` if
   * there are no changes, or no memory for them. Changes outside the range are not sent, but count
   * in `taken`.
   */
  async #readChanges(from: Position): Promise<Position> {
    const result = await this.#fetchChanges(from);
    if (result === undefined) return from;
    const attributions = this.#sendsAuthors ? result.attributions : undefined;
    const bytes = Math.min(
      READ_BYTES_MAX,
      inlineBytesOf(result.changes) + (attributions?.bytes ?? 0),
    );
    if (!this.#reservation.tryReserve(this.parts.bytes + bytes)) return from;
    // `revision` is the revision being read, whereas a `Position` names the complete one before it.
    // `chunk` can be above 0 only for the first change, if the previous page ended within its
    // value.
    let revision = from.revision + 1;
    let { taken, chunk } = from;
    for (const change of result.changes) {
      const { modRevision } = change.record;
      if (modRevision !== revision) {
        revision = modRevision;
        taken = 0;
      }
      const lastComplete = (revision - 1) as Revision;
      // The first change of a revision shows that all earlier revisions are complete.
      const beginsRevision = taken === 0;
      if (this.#isInRange(change)) {
        if (beginsRevision) this.#addCommitItem(lastComplete);
        this.#attribution = attributions?.storedWith(modRevision);
        const nextChunk = await this.#addChange(change, chunk);
        if (nextChunk !== undefined) {
          // The page has filled up within a large value.
          return { revision: lastComplete, taken, chunk: nextChunk, place: NOT_COPYING };
        }
      } else if (beginsRevision && this.#needsCommitItem) {
        // This change is skipped, but those sent earlier need their 'commit' item now. The page may
        // end in the middle of this revision, and then gets no final one.
        this.#addCommitItem(lastComplete);
      }
      taken += 1;
      chunk = 0;
    }
    // `result.next` names the next revision to read, whereas a `Position` names the complete one
    // before it.
    const { next } = result;
    const position = {
      revision: (next.revision - 1) as Revision,
      taken: next.taken,
      chunk,
      place: NOT_COPYING,
    };
    if (position.taken === 0) this.#addCommitItem(position.revision);
    return position;
  }

  #addCommitItem(revision: Revision): void {
    if (revision <= this.#lastReportedRevision) return;
    const attribution = this.#attribution;
    this.parts.add(
      attribution === undefined
        ? { kind: 'commit', revision }
        : { kind: 'attributed-commit', revision, attribution },
    );
    this.#attribution = undefined;
    this.#lastReportedRevision = revision;
    this.#needsCommitItem = false;
  }

  /** Returns undefined if there are no new changes yet. */
  async #fetchChanges({ revision, taken }: Position): Promise<ChangesResult | undefined> {
    const cursor = { revision: (revision + 1) as Revision, taken };
    const response = await this.#client.nextChanges(cursor, WAIT_MS);
    if (response.kind === 'changes') return response.result;
    if (response.kind === 'none') return undefined;
    // `nextChanges` has failed without giving a reason. Repeat the read as a query, whose reply
    // does give one.
    const allKeys = { namespace: '', from: NOTHING, to: undefined, bytesMax: 0 };
    return ask(this.#client, { kind: 'changes', ...allKeys, at: cursor });
  }

  #isInRange({ namespace, key }: Change): boolean {
    if (this.#coversAllNamespaces) return true;
    return namespace === this.#namespace && sharesPrefix(key, this.#prefix, this.#prefix.length);
  }

  /**
   * Adds the next batch of a full copy's keys, all from one namespace, and returns the position
   * reached. A 'copied' item tells the mirror how far the copy has come.
   */
  async #readKeys(from: Position): Promise<Position> {
    // Read without a log time, so that expired keys are copied too, along with their expiry.
    const readPoint = { revision: from.revision, logTime: undefined };
    const recordProgress = (place: string, chunk = 0): Position => {
      this.parts.add({ kind: 'copied', place });
      return { ...from, place, chunk };
    };
    let { namespace, key: startKey } = parsePlace(from.place);
    const isBeforeFirstNamespace = namespace === '';
    const isNamespaceFinished = startKey.length === AFTER_ALL_KEYS.length;
    if (!this.#coversAllNamespaces) namespace = this.#namespace;
    else if (isBeforeFirstNamespace || isNamespaceFinished) {
      const resumeAt = isBeforeFirstNamespace ? undefined : { namespace, key: startKey };
      const found = await ask(this.#client, { kind: 'namespaces', at: readPoint, resumeAt });
      // The query may stop before it has found a namespace with keys. Then continue where it
      // stopped.
      const nextNamespace = found.namespaces[0]?.name ?? found.resumeAt?.namespace;
      if (nextNamespace === undefined) return recordProgress(COPY_END_PLACE);
      namespace = nextNamespace;
      startKey = NOTHING;
    }
    const { entries, resumeAt } = await ask(this.#client, {
      kind: 'range',
      namespace,
      prefix: this.#prefix,
      from: startKey,
      to: undefined,
      at: readPoint,
      give: 'entries',
      reverse: false,
      delimiter: undefined,
      resumeAt: undefined,
      ...KEY_READ_LIMITS,
    });
    // Only the first value can resume at a later chunk. The following values begin at chunk 0.
    let { chunk } = from;
    for (const { key, record } of entries) {
      if (record === undefined || record.lease !== undefined) continue;
      // A full copy comes in the order of the keys, so it has to state the order of their creation.
      const copied = { ...record, keptCreateRevision: record.createRevision };
      const nextChunk = await this.#addChange({ namespace, key, record: copied }, chunk);
      if (nextChunk !== undefined) return recordProgress(placeOf(namespace, key), nextChunk);
      // A mirror buffers only one large value at a time. A 'copied' item makes the mirror write
      // this value before the next begins.
      if (record.chunks !== undefined) recordProgress(placeOf(namespace, key));
      chunk = 0;
    }
    // Without `resumeAt`, this namespace is finished. That ends the copy of a single namespace. A
    // copy of all namespaces looks for the next one in the next call.
    const isCopyComplete = resumeAt === undefined && !this.#coversAllNamespaces;
    return recordProgress(
      isCopyComplete ? COPY_END_PLACE : placeOf(namespace, resumeAt ?? AFTER_ALL_KEYS),
    );
  }

  /**
   * Adds a change to the page, and returns undefined if it was added completely. If the page fills
   * up within a large value, returns the index of the next chunk.
   */
  async #addChange(
    { namespace, key, record }: Change,
    firstChunk: number,
  ): Promise<number | undefined> {
    this.#needsCommitItem = true;
    if (record.kind === 'tombstone' || record.lease !== undefined) {
      this.parts.add({ kind: 'delete', namespace, key, hasExpired: isExpiry(record) });
      return undefined;
    }
    const { chunks, checksum = 0 } = record;
    if (chunks === undefined) {
      this.parts.add({ kind: 'put', namespace, key, content: record });
      return undefined;
    }
    for (let n = firstChunk; n < chunks.count; n++) {
      if (!this.#tryReserveNextRead()) return n;
      const { chunk: bytes } = await ask(this.#client, { kind: 'chunk', upload: chunks.upload, n });
      if (bytes === undefined) {
        throw new FailureException(
          failure('REVISION_COMPACTED', 'A large value has been compacted.'),
        );
      }
      this.parts.add({ kind: 'chunk', namespace, bytes });
    }
    const value = { content: record, bytes: chunks.bytes, checksum };
    this.parts.add({ kind: 'put-chunks', namespace, key, ...value });
    return undefined;
  }
}

function isExpiry(record: StoredRecord): boolean {
  return record.kind === 'tombstone' && record.cause === 'expire';
}

/** Encodes the namespace and key at which a full copy continues. */
function placeOf(namespace: string, key: Uint8Array): string {
  return `${namespace}/${Buffer.from(key).toString('base64url')}`;
}

function parsePlace(place: string): { readonly namespace: string; readonly key: Uint8Array } {
  const [namespace = '', key = ''] = place.split('/');
  return { namespace, key: Buffer.from(key, 'base64url') };
}
