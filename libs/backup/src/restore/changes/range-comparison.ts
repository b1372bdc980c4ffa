/**
 * Compares the keys of a backup with those of a cluster, and decides for each what a restore does.
 * Both sides are read in key order, a page at a time.
 *
 * A key is written if its value, an attribute, its expiry or its create revision differs. Versions
 * and times alone are no difference. A key that has expired counts as absent from the backup, and a
 * key of a live lease is never touched.
 */
import { equalBytes, type Revision } from '@kvstore/std';
import { areEqualValues } from '../../scratch/compare.ts';
import { type KeySelection, type LiveKey, LiveKeys } from '../../scratch/live-keys.ts';
import type { ScratchStore } from '../../scratch/scratch-store.ts';
import { storedNamespaces } from '../../scratch/stored-namespaces.ts';
import type { KeyAction, PresentRecord, RestoreTarget } from '../restore-target.ts';

export interface ComparedKey {
  readonly key: Uint8Array;
  readonly restored: LiveKey | undefined;
  readonly present: PresentRecord | undefined;
  readonly action: KeyAction;
}

export interface RangeComparisonOptions {
  readonly cluster: Pick<RestoreTarget, 'namespaces' | 'entries' | 'read' | 'chunksOf'>;
  /** The temporary store that holds the backup. Its keys are read at `revision`. */
  readonly scratch: ScratchStore;
  readonly revision: Revision;
  readonly range: KeySelection;
  /** The cluster's revision when the restore began. */
  readonly startRevision: number;
  /** Whether the cluster can give a key the create revision that it has in the backup. */
  readonly keepsCreation: boolean;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

export interface ScanOptions {
  /** Reads the cluster at one revision. Otherwise each page is read as it is then. */
  readonly isSnapshot?: boolean;
  /** Counts the keys of the backup that are not restored. */
  readonly leftOut?: { expiredKeys: number; leasedKeys: number };
}

export class RangeComparison {
  readonly prefix: Uint8Array;
  readonly #options: RangeComparisonOptions;

  constructor(options: RangeComparisonOptions) {
    this.#options = options;
    this.prefix = options.range.prefix ?? new Uint8Array(0);
  }

  /** The namespaces of the range that the backup or the cluster has. */
  async namespaces(): Promise<readonly string[]> {
    const { cluster, scratch, revision, range } = this.#options;
    if (range.namespace !== undefined) return [range.namespace];
    return [...new Set([...storedNamespaces(scratch, revision), ...(await cluster.namespaces())])];
  }

  /** Yields each key that either side has, in order. */
  async *scan(
    namespace: string,
    prefix: Uint8Array,
    { isSnapshot = false, leftOut = { expiredKeys: 0, leasedKeys: 0 } }: ScanOptions = {},
  ): AsyncGenerator<ComparedKey, void> {
    const { cluster, scratch, revision, nowMs, signal } = this.#options;
    const backup = new LiveKeys(scratch, revision, { namespace, prefix });
    const existing = cluster.entries(namespace, prefix, isSnapshot);
    let next = (await existing.next()).value;
    for await (const restored of backup) {
      signal.throwIfAborted();
      if (hasExpired(restored, nowMs())) {
        leftOut.expiredKeys += 1;
        continue;
      }
      const { key } = restored;
      for (; next && Buffer.compare(next.key, key) < 0; next = (await existing.next()).value)
        yield onlyInCluster(next.key, next.record);
      if (next === undefined || !equalBytes(next.key, key)) {
        yield { key, restored, present: undefined, action: 'put' };
        continue;
      }
      yield this.#inBoth(restored, next.record);
      next = (await existing.next()).value;
    }
    for (; next; next = (await existing.next()).value) yield onlyInCluster(next.key, next.record);
    leftOut.leasedKeys += backup.leftOut.leasedKeys;
  }

  /** Compares one key as it is now. */
  async ofKey(namespace: string, key: Uint8Array): Promise<ComparedKey> {
    const present = await this.#options.cluster.read(namespace, key);
    const restored = this.restoredKey(namespace, key);
    if (restored === undefined || hasExpired(restored, this.#options.nowMs()))
      return onlyInCluster(key, present);
    return present ? this.#inBoth(restored, present) : { key, restored, present, action: 'put' };
  }

  restoredKey(namespace: string, key: Uint8Array): LiveKey | undefined {
    const { scratch, revision } = this.#options;
    return LiveKeys.find(scratch, revision, namespace, key);
  }

  /** Whether a client has created the key since the restore began. The backup may have it too. */
  isNew({ present }: ComparedKey): boolean {
    return present !== undefined && present.createRevision > this.#options.startRevision;
  }

  #inBoth(restored: LiveKey, present: PresentRecord): ComparedKey | Promise<ComparedKey> {
    const { key, value } = restored;
    const result = (isKept: boolean): ComparedKey => {
      return { key, restored, present, action: isKept ? 'keep' : 'put' };
    };
    if (present.lease !== undefined) return result(true);
    const isRecreated =
      this.#options.keepsCreation && restored.createRevision !== present.createRevision;
    if (isRecreated || !haveSameAttributes(restored, present)) return result(false);
    if (value instanceof Uint8Array && present.chunks === undefined)
      return result(equalBytes(value, present.value));
    const stored = present.chunks ? this.#options.cluster.chunksOf(present.chunks) : present.value;
    return areEqualValues(value, stored).then(result);
  }
}

export function hasExpired({ expiresAt }: Pick<LiveKey, 'expiresAt'>, nowMs: number): boolean {
  return expiresAt !== undefined && expiresAt <= nowMs;
}

/** A key as a string with one character for each byte, for maps and patterns. */
export function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

export function keyOf(name: string): Uint8Array {
  return Buffer.from(name, 'latin1');
}

function onlyInCluster(key: Uint8Array, present: PresentRecord | undefined): ComparedKey {
  const isKept = present === undefined || present.lease !== undefined;
  return { key, restored: undefined, present, action: isKept ? 'keep' : 'delete' };
}

function haveSameAttributes(restored: LiveKey, present: PresentRecord): boolean {
  const { tags } = present;
  return (
    restored.bytes === (present.chunks?.bytes ?? present.value.length) &&
    restored.contentType === present.contentType &&
    restored.contentEncoding === present.contentEncoding &&
    restored.expiresAt === present.expiresAt &&
    restored.tags.length === tags.length &&
    restored.tags.every(({ name, value }, i) => name === tags[i]?.name && value === tags[i].value)
  );
}
