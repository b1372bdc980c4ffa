/**
 * The quotas of namespaces, with their usage. When a namespace gets a quota, its existing keys are
 * counted in steps (`counting.ts`). The counting cursor is the key at which the next step begins:
 * empty at first, and undefined once counting has finished.
 *
 * Invariants
 *   1. `keys` and `bytes` cover exactly the keys below the counting cursor, or all keys if there is
 *      no cursor. A key counts if its newest version is a value, so an expired key counts until it
 *      is removed.
 *   2. `uploadBytes` covers the unfinished uploads of the namespace. Each counts with its size
 *      minus the size of the value that it replaces (`quotaChargeOf`).
 *   3. Between log entries, the stored state equals the state in memory.
 */
import {
  type DefinitionTable,
  namespaceKey,
  newestVersionKey,
  type OrderedStore,
  System,
} from '@kvstore/state-machine';
import { assert, compareBytes } from '@kvstore/std';
import {
  decodeQuotaLimits,
  decodeUsage,
  encodeUsage,
  type Quota,
  QUOTA_KIND,
  type QuotaLimits,
  quotaOf,
  type QuotaUsage,
} from './quota.ts';

interface Entry extends QuotaUsage {
  limits: QuotaLimits;
}

const NOTHING = new Uint8Array(0);

export class QuotaTable {
  readonly #store: OrderedStore;
  readonly #quotas = new Map<string, Entry>();
  /** The namespaces whose existing keys are still being counted. */
  readonly #counting = new Set<string>();
  /** Namespaces whose usage has changed in this log entry. */
  readonly #dirty = new Set<string>();

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, definitions: DefinitionTable) {
    this.#store = store;
    for (const { id, body } of definitions.ofKind(QUOTA_KIND)) {
      const usage = decodeUsage(this.storedUsage(id.namespace));
      this.#quotas.set(id.namespace, { ...usage, limits: decodeQuotaLimits(body) });
      if (usage.cursor !== undefined) this.#counting.add(id.namespace);
    }
  }

  has(namespace: string): boolean {
    return this.#quotas.has(namespace);
  }

  find(namespace: string): Quota | undefined {
    const entry = this.#quotas.get(namespace);
    return entry && quotaOf(namespace, entry.limits, entry);
  }

  /** All quotas, in no particular order. */
  get all(): readonly Quota[] {
    return Array.from(this.#quotas, ([namespace, each]) => quotaOf(namespace, each.limits, each));
  }

  /** The namespace to count next: the first by name, which is the same on every replica. */
  get nextToCount(): string | undefined {
    if (this.#counting.size === 0) return undefined;
    return [...this.#counting].reduce((first, each) => (each < first ? each : first));
  }

  /** The encoded usage, as `decodeQuota` reads it. */
  storedUsage(namespace: string): Uint8Array {
    return this.#store.get(usageKey(namespace)) ?? NOTHING;
  }

  /** A new quota begins with nothing counted. An existing one keeps its usage. */
  set(namespace: string, limits: QuotaLimits): void {
    const present = this.#quotas.get(namespace);
    if (present !== undefined) {
      present.limits = limits;
      return;
    }
    this.#quotas.set(namespace, { limits, keys: 0, bytes: 0, uploadBytes: 0, cursor: NOTHING });
    this.#counting.add(namespace);
    this.#dirty.add(namespace);
  }

  delete(namespace: string): void {
    this.#quotas.delete(namespace);
    this.#counting.delete(namespace);
    this.#dirty.delete(namespace);
    this.#store.delete(usageKey(namespace));
  }

  /** Returns undefined if the namespace is not being counted. */
  cursorOf(namespace: string): Uint8Array | undefined {
    return this.#quotas.get(namespace)?.cursor;
  }

  /**
   * Records that a step has counted the keys from the cursor to `next`, or to the end if `next` is
   * undefined.
   */
  recordCountingStep(
    namespace: string,
    keys: number,
    bytes: number,
    next: Uint8Array | undefined,
  ): void {
    const entry = this.#quotas.get(namespace);
    assert(entry !== undefined, 'a namespace that is being counted must have a quota');
    this.#add(namespace, entry, keys, bytes);
    entry.cursor = next;
    if (next === undefined) this.#counting.delete(namespace);
  }

  /**
   * Adds the change of one key to the usage, unless counting has yet to reach that key.
   * `versionKey` is the key as the store encodes it, with its namespace and a revision. `keys` and
   * `bytes` are differences, and may be negative.
   */
  recordKeyChange(namespace: string, versionKey: Uint8Array, keys: number, bytes: number): void {
    const entry = this.#quotas.get(namespace);
    if (entry === undefined) return;
    const { cursor } = entry;
    // Skip a key at or after the cursor, because a later counting step will pick it up.
    // `newestVersionKey` encodes the cursor so that it sorts before all versions of the cursor's
    // key.
    if (cursor && compareBytes(versionKey, newestVersionKey(namespace, cursor)) >= 0) return;
    this.#add(namespace, entry, keys, bytes);
  }

  /**
   * Adds `bytes`, which may be negative, to the usage of unfinished uploads.
   */
  addUploadBytes(namespace: string, bytes: number): void {
    const entry = this.#quotas.get(namespace);
    if (entry === undefined) return;
    entry.uploadBytes += bytes;
    this.#markChanged(namespace, entry);
  }

  /** Writes each changed usage once, at the end of a log entry. */
  flush(): void {
    if (this.#dirty.size === 0) return;
    for (const namespace of this.#dirty) {
      this.#store.put(usageKey(namespace), encodeUsage(this.#quotas.get(namespace) as Entry));
    }
    this.#dirty.clear();
  }

  #add(namespace: string, entry: Entry, keys: number, bytes: number): void {
    entry.keys += keys;
    entry.bytes += bytes;
    this.#markChanged(namespace, entry);
  }

  #markChanged(namespace: string, entry: Entry): void {
    assert(
      Math.min(entry.keys, entry.bytes, entry.uploadBytes) >= 0,
      'the usage of a quota must not be negative',
    );
    this.#dirty.add(namespace);
  }
}

function usageKey(namespace: string): Uint8Array {
  return namespaceKey(System.quotaUsage, namespace);
}
