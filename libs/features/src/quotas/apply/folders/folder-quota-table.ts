/**
 * The quotas for folders of all namespaces. Keeps the counter of each folder up to date.
 *
 * Invariants
 *   1. A counter's `keys` and `bytes` cover exactly the folder's keys below the quota's counting
 *      cursor, or all of them if there is no cursor. An expired key counts until it is removed.
 *   2. Its `uploadBytes` covers the unfinished uploads whose `key` is in the folder.
 *   3. The stored state equals the state in memory.
 */
import {
  type DefinitionId,
  type FolderUsage,
  type KeyGrowth,
  type Keyspace,
  namespaceKey,
  type OrderedStore,
  System,
  type Upload,
} from '@kvstore/state-machine';
import { compareBytes, encodeUtf8 } from '@kvstore/std';
import type { QuotaLimits } from '../quota.ts';
import { FolderCounters, NO_USAGE } from './folder-counters.ts';
import {
  decodeFolderQuota,
  encodeFolderQuotaState,
  FOLDER_QUOTA_KIND,
  type FolderQuota,
  folderOf,
  isBelowPrefix,
} from './folder-quota.ts';

const NOTHING = new Uint8Array(0);
const NO_QUOTAS: readonly FolderQuota[] = [];

export class FolderQuotaTable {
  readonly counters: FolderCounters;
  readonly #store: OrderedStore;
  /** Each list is sorted by id, so that every replica finds the same refusal first. */
  readonly #byNamespace = new Map<string, readonly FolderQuota[]>();
  readonly #counting = new Set<FolderQuota>();

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, { definitions, work }: Keyspace) {
    this.#store = store;
    this.counters = new FolderCounters(store, work);
    for (const { id, body } of definitions.ofKind(FOLDER_QUOTA_KIND)) {
      this.#insert(decodeFolderQuota({ id, body, state: this.storedState(id) }));
    }
  }

  inNamespace(namespace: string): readonly FolderQuota[] {
    return this.#byNamespace.get(namespace) ?? NO_QUOTAS;
  }

  find(namespace: string, prefix: string): FolderQuota | undefined {
    return this.inNamespace(namespace).find((quota) => quota.prefix === prefix);
  }

  /** The number of quotas that hold for the key, or undefined if none does. */
  countersOfKey(namespace: string, key: Uint8Array): number | undefined {
    if (this.#byNamespace.size === 0) return undefined;
    let count = 0;
    for (const quota of this.inNamespace(namespace)) count += Number(isBelowPrefix(quota, key));
    return count === 0 ? undefined : count;
  }

  usageOf(namespace: string, prefix: string, folder: Uint8Array): FolderUsage {
    const quota = this.find(namespace, prefix);
    return quota && isBelowPrefix(quota, folder) ? this.counters.usageOf(quota, folder) : NO_USAGE;
  }

  /** The oldest quota whose existing keys are still being counted. */
  get nextToCount(): FolderQuota | undefined {
    if (this.#counting.size === 0) return undefined;
    return [...this.#counting].reduce((oldest, each) => (each.id < oldest.id ? each : oldest));
  }

  /** The encoded state, as `decodeFolderQuota` reads it. */
  storedState({ namespace, name }: DefinitionId): Uint8Array {
    return this.#store.get(stateKey(namespace, name)) ?? NOTHING;
  }

  /** Adds a quota with nothing counted. `version` is that of its new definition. */
  add(
    { namespace, name: prefix }: DefinitionId,
    limits: QuotaLimits,
    version: number,
  ): FolderQuota {
    const prefixBytes = encodeUtf8(prefix);
    const quota = { namespace, prefix, prefixBytes, id: version, limits, cursor: prefixBytes };
    this.#insert(quota);
    this.moveCursor(quota, quota.cursor);
    return quota;
  }

  delete({ namespace, name: prefix }: DefinitionId): void {
    const quota = this.find(namespace, prefix);
    if (quota === undefined) return;
    const others = this.inNamespace(namespace).filter((each) => each !== quota);
    if (others.length === 0) this.#byNamespace.delete(namespace);
    else this.#byNamespace.set(namespace, others);
    this.#counting.delete(quota);
    this.#store.delete(stateKey(namespace, prefix));
    this.counters.drop(quota);
  }

  /** Records that the keys below `cursor` are counted, or all keys if it is undefined. */
  moveCursor(quota: FolderQuota, cursor: Uint8Array | undefined): void {
    quota.cursor = cursor;
    if (cursor === undefined) this.#counting.delete(quota);
    this.#store.put(stateKey(quota.namespace, quota.prefix), encodeFolderQuotaState(quota));
  }

  /** Adds the change of a key to its folders, except where counting has yet to reach the key. */
  recordKeyChange(namespace: string, { key, keys, bytes }: KeyGrowth): void {
    for (const quota of this.inNamespace(namespace)) {
      const isCounted = quota.cursor === undefined || compareBytes(key, quota.cursor) < 0;
      if (isCounted && isBelowPrefix(quota, key))
        this.counters.add(quota, folderOf(quota, key), { keys, bytes });
    }
  }

  /** Adds `uploadBytes`, which may be negative, to the upload's folder under each of `quotas`. */
  chargeUpload(
    { namespace, key }: Upload,
    uploadBytes: number,
    quotas = this.inNamespace(namespace),
  ): void {
    if (key === undefined) return;
    for (const quota of quotas) {
      if (isBelowPrefix(quota, key))
        this.counters.add(quota, folderOf(quota, key), { uploadBytes });
    }
  }

  #insert(quota: FolderQuota): void {
    const all = [...this.inNamespace(quota.namespace), quota].toSorted((a, b) => a.id - b.id);
    this.#byNamespace.set(quota.namespace, all);
    if (quota.cursor !== undefined) this.#counting.add(quota);
  }
}

function stateKey(namespace: string, prefix: string): Uint8Array {
  return Uint8Array.of(...namespaceKey(System.folderQuota, namespace), ...encodeUtf8(prefix));
}
