/**
 * Builds the message for one revision, shared by all watches with the same range and format.
 * Watches may ask for each key's previous entry, as it was before the change. These entries are
 * read once for all watches, a few at a time. A previous value that does not fit into the message
 * is left out, and its entry reports only its size. Values above 320 KiB are stored in chunks,
 * which are not read here, so they are always left out.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  withinWatchOptions,
  type KvCluster,
  type KvEntry,
  type WatchedChange,
  WatchedRevision,
} from '@kvstore/cluster-client';
import { errorRow, FailureException } from '@kvstore/contract';
import type { Change } from '@kvstore/state-machine';
import { crc32c, type Revision } from '@kvstore/std';
import { EventSizes, type MessageFormat, sizesOf } from './memory/event-sizes.ts';

export interface MessageOptions {
  readonly format: MessageFormat;
  readonly withPrevious: boolean;
  readonly bytesMax: number;
  /** The maximum number of previous entries that are read concurrently. */
  readonly readsMax: number;
}

/**
 * A watch that waits for the message. Each such watch has permission to read the whole range, so
 * the `client` of any one watch can fetch the previous entries for all of them.
 */
interface WaitingWatch {
  readonly client: KvCluster;
  readonly isClosed: boolean;
}

const TIMEOUT_MS = 5_000;
const RETRY_MS = 200;
/**
 * The share of a message's free room that previous values may take. The rest is for tags, whose
 * size is not known in advance.
 */
const VALUES_SHARE = 0.75;
const NO_VALUE = new Uint8Array(0);

export class SharedMessage {
  /** The sizes of the previous entries that have been read. */
  readonly previousSizes = new EventSizes();
  readonly #watched: WatchedRevision;
  readonly #options: MessageOptions;
  readonly #waitingWatches: WaitingWatch[] = [];
  #result: Promise<WatchedRevision | undefined> | undefined;

  constructor(watched: WatchedRevision, options: MessageOptions) {
    this.#watched = watched;
    this.#options = options;
  }

  /**
   * Returns undefined if the message is too large even without previous values. Throws
   * `FailureException`.
   */
  getOrBuild(watch: WaitingWatch): Promise<WatchedRevision | undefined> {
    this.#waitingWatches.push(watch);
    this.#result ??= this.#build();
    return this.#result;
  }

  /**
   * Always creates a new `WatchedRevision`, even if nothing is added. A `WatchedRevision` caches
   * its encodings, and those of the new object are freed with this message.
   */
  async #build(): Promise<WatchedRevision | undefined> {
    const { revision, changes, snapshot } = this.#watched;
    if (!this.#options.withPrevious || snapshot !== undefined)
      return new WatchedRevision(revision, changes, snapshot);
    const previous = await this.#readAllPrevious();
    return previous && new WatchedRevision(revision, changes, undefined, previous);
  }

  /**
   * Returns the previous entry, if any, of each change. Returns undefined if the message is too
   * large even without previous values.
   */
  async #readAllPrevious(): Promise<(KvEntry | undefined)[] | undefined> {
    const { format, bytesMax, readsMax } = this.#options;
    const { changes } = this.#watched;
    const changesBytes = format.bytesOf(this.#watched.renderCached(sizesOf));
    const roomForPrevious = bytesMax - changesBytes;
    // Each previous entry takes some room even if its value is left out.
    const bareEntriesBytes = format.bytesOf(bareSizesOf(changes));
    let roomForValues = (roomForPrevious - bareEntriesBytes) * VALUES_SHARE;
    if (roomForValues < 0) return undefined;
    const previous: (KvEntry | undefined)[] = [];
    for (let from = 0; from < changes.length; from += readsMax) {
      const batch = changes.slice(from, from + readsMax);
      const entries = await Promise.all(batch.map((change) => this.#readPrevious(change)));
      for (const [index, change] of batch.entries()) {
        const entry = entries[index];
        if (entry === undefined) {
          previous.push(undefined);
          continue;
        }
        const contentBytes = contentBytesOf(change, entry, format);
        const fits = contentBytes <= roomForValues;
        if (fits) roomForValues -= contentBytes;
        const kept = fits ? withCopiedValue(entry) : withoutValue(entry);
        this.previousSizes.add(change, kept);
        previous.push(kept);
      }
      // Entries keep their tags even without their values, so the message can still overflow.
      if (format.bytesOf(this.previousSizes) > roomForPrevious) return undefined;
    }
    return previous;
  }

  /**
   * Undefined if the key did not exist before, if that revision has been compacted, or if all
   * waiting watches are closed.
   */
  async #readPrevious(change: Change): Promise<KvEntry | undefined> {
    if (!hasPrevious(change)) return undefined;
    const { namespace, key, record } = change;
    const atRevision = (record.modRevision - 1) as Revision;
    const request = { namespace, key, atRevision, ...withinWatchOptions(record.modRevision) };
    for (;;) {
      const watch = this.#waitingWatches.find(({ isClosed }) => !isClosed);
      if (watch === undefined) return undefined;
      const found = await watch.client.get(request, TIMEOUT_MS);
      if (found.kind === 'found') return found.entry;
      if (found.kind === 'not-found' || found.code === 'REVISION_COMPACTED') return undefined;
      // A watch that has lost its permission is closed, and the next one takes over.
      if (!errorRow(found.code).retryable && !watch.isClosed) throw new FailureException(found);
      await sleep(RETRY_MS);
    }
  }
}

/** How many previous entries there are to read. The keys of a snapshot are not changes, and have none. */
export function previousCountOf({ changes, snapshot }: WatchedRevision): number {
  return snapshot === undefined ? changes.filter(hasPrevious).length : 0;
}

/** Whether the key existed before the change: it was deleted or overwritten, not created. */
function hasPrevious({ record, isUnchanged }: WatchedChange): boolean {
  return (
    isUnchanged === undefined &&
    record.modRevision > 1 &&
    (record.kind === 'tombstone' || record.createRevision < record.modRevision)
  );
}

/** The sizes of these changes' previous entries, excluding values and attributes. */
function bareSizesOf(changes: readonly Change[]): EventSizes {
  const sizes = new EventSizes();
  for (const change of changes) if (hasPrevious(change)) sizes.add(change, undefined);
  // `add` was given no entries, and so has counted none. Count them here, so that the fixed
  // overhead of each entry is included.
  sizes.entries = sizes.events;
  return sizes;
}

/** How much the value and the attributes of a previous entry add to the message. */
function contentBytesOf(change: Change, previous: KvEntry, format: MessageFormat): number {
  const fullBytes = format.bytesOf(new EventSizes().add(change, previous));
  return fullBytes - format.bytesOf(bareSizesOf([change]));
}

/** A value is a view into a reply buffer, and would keep the other reads' values in it alive. */
function withCopiedValue(entry: KvEntry): KvEntry {
  return { ...entry, value: new Uint8Array(entry.value) };
}

/**
 * Drops the value, and makes the entry look like one stored in chunks, so that encoders report only
 * its size and checksum.
 */
function withoutValue(entry: KvEntry): KvEntry {
  const { value } = entry;
  if (value.length === 0) return { ...entry, value: NO_VALUE };
  const chunks = { upload: 0, count: 0, bytes: value.length };
  return { ...entry, value: NO_VALUE, chunks, checksum: crc32c(value) };
}
