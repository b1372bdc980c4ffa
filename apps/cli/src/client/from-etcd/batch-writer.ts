/**
 * Writes changes to the store in order, in transactions that fit the store's limits.
 *
 * A batch keeps only the last change of each key, and all its changes share one revision. That does
 * not suit a "contender", a key that queues for an etcd lock or election, because its create
 * revision is its place in the queue. So a contender ends its batch.
 */
import { RequestTooLargeError } from './connection.ts';
import { type Change, isContender, keyBytes } from './keys.ts';
import type { LeaseCopies } from './leases.ts';
import { limitExceededError, limitProblem } from './limits.ts';
import type { ImportMarker } from './marker.ts';

const BATCH = { keys: 500, bytes: 256 * 1024 } as const;

export class BatchWriter {
  /**
   * The key that marks an import as unfinished. Every transaction checks and rewrites this key, so
   * that a retried or delayed transaction is applied at most once.
   */
  readonly #marker: ImportMarker;
  readonly #leases: LeaseCopies;
  readonly #batch = new Map<string, Change>();
  #bytes = 0;

  constructor(marker: ImportMarker, leases: LeaseCopies) {
    this.#marker = marker;
    this.#leases = leases;
  }

  async add({ key, entry }: Change): Promise<void> {
    const problem = entry && limitProblem(entry);
    if (problem !== undefined) throw limitExceededError(problem);
    const bytes = key.length + (entry?.value.length ?? 0);
    const isFull = this.#batch.size === BATCH.keys || this.#bytes + bytes > BATCH.bytes;
    // If a contender is deleted and then put again, the delete must be flushed first, because the
    // batch keeps only the last change of each key. Without the delete, the key would keep its old
    // create revision, and so its old place.
    const isLockContender = entry !== undefined && isContender(entry);
    if (isFull || (isLockContender && this.#batch.has(key))) await this.flush();
    // Copy the value, because it is a view that would keep a whole response in memory.
    this.#batch.set(key, { key, entry: entry && { ...entry, value: Buffer.from(entry.value) } });
    this.#bytes += bytes;
    // Commit now: two contenders in one transaction would share a create revision, and both would
    // win the lock.
    if (isLockContender) await this.flush();
  }

  async flush(): Promise<void> {
    const changes = [...this.#batch.values()];
    if (changes.length === 0) return;
    this.#batch.clear();
    this.#bytes = 0;
    // Create the leases that the keys refer to. The id 0 means no lease.
    await this.#leases.createMissing(changes.map(({ entry }) => entry?.lease ?? 0n));
    await this.#commit(changes);
  }

  /**
   * Updating indexes counts toward the store's work limit, so even a small batch may be refused as
   * too large. Such a batch is split in half and retried.
   */
  async #commit(changes: readonly Change[]): Promise<void> {
    try {
      await this.#marker.commit(changes.map(operationOf));
    } catch (error) {
      if (changes.length === 1 || !(error instanceof RequestTooLargeError)) throw error;
      const half = changes.length >> 1;
      await this.#commit(changes.slice(0, half));
      await this.#commit(changes.slice(half));
    }
  }
}

function operationOf({ key, entry }: Change) {
  if (entry === undefined) return { request_delete_range: { key: keyBytes(key) } };
  return { request_put: { key: keyBytes(key), value: entry.value, lease: entry.lease } };
}
