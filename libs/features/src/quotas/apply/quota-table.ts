/**
 * The quotas of namespaces, with their usage. The limits are the body of a stored definition. The usage
 * is a record of its own, which exists only while the namespace has a quota.
 *
 *   limits  for keys, then for bytes: u8 is limited · [u64 limit]
 *   usage   u64 keys · u64 bytes · u64 bytes of uploads · u8 is counting · [u16+cursor]
 *
 * The keys that a namespace has when it gets a quota are counted in steps (`quotas.ts`).
 *
 * Invariants
 *   1. `keys` and `bytes` count exactly the keys below the cursor whose newest version is a value, also
 *      expired ones that are not removed yet. Without a cursor that is all of them.
 *   2. `uploadBytes` is the sum of `chargeOf` over the staged uploads of the namespace.
 *   3. Between two entries, the store has what memory has.
 */
import { assert, ByteReader, ByteWriter, compareBytes, DecodeError } from '@kvstore/std';
import type { DefinitionId, DefinitionTable } from '../../../../state-machine/src/definition-table.ts';
import { newestVersionKey, quotaUsageKey } from '../../../../state-machine/src/ordered-keys.ts';
import type { OrderedStore } from '../../../../state-machine/src/ordered-store.ts';

/** The kind of their definitions. */
export const QUOTA_KIND = 'quota';

/** Undefined: no limit. */
export interface QuotaLimits {
  readonly keys: number | undefined;
  /** Of keys and values. */
  readonly bytes: number | undefined;
}

export interface Quota {
  readonly namespace: string;
  readonly limits: QuotaLimits;
  readonly keys: number;
  readonly bytes: number;
  /** What large values that are still arriving will add. */
  readonly uploadBytes: number;
  /** The usage is not complete yet, and nothing is refused. */
  readonly isCounting: boolean;
}

interface Usage {
  keys: number;
  bytes: number;
  uploadBytes: number;
  /** The first key that is not counted yet. Undefined: all are. */
  cursor: Uint8Array | undefined;
}

interface Entry extends Usage {
  limits: QuotaLimits;
}

const NOTHING = new Uint8Array(0);

export class QuotaTable {
  readonly #store: OrderedStore;
  readonly #entries = new Map<string, Entry>();
  readonly #counting = new Set<string>();
  /** Namespaces whose usage has changed in this entry. */
  readonly #dirty = new Set<string>();

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, definitions: DefinitionTable) {
    this.#store = store;
    for (const { id, body } of definitions.ofKind(QUOTA_KIND)) {
      const usage = decodeUsage(this.storedUsage(id));
      this.#entries.set(id.namespace, { ...usage, limits: decodeQuotaLimits(body) });
      if (usage.cursor !== undefined) this.#counting.add(id.namespace);
    }
  }

  has(namespace: string): boolean {
    return this.#entries.has(namespace);
  }

  find(namespace: string): Quota | undefined {
    const entry = this.#entries.get(namespace);
    return entry && quotaOf(namespace, entry.limits, entry);
  }

  /** In no order. */
  get all(): readonly Quota[] {
    return Array.from(this.#entries, ([namespace, each]) => quotaOf(namespace, each.limits, each));
  }

  /** The namespace to count next: the first by name, which is the same on every replica. */
  get nextToCount(): string | undefined {
    if (this.#counting.size === 0) return undefined;
    return [...this.#counting].reduce((first, each) => (each < first ? each : first));
  }

  /** As `decodeQuota` reads it. Empty for the definitions of other kinds. */
  storedUsage({ kind, namespace }: DefinitionId): Uint8Array {
    return (kind === QUOTA_KIND ? this.#store.get(quotaUsageKey(namespace)) : undefined) ?? NOTHING;
  }

  /** A new quota begins with nothing counted. Another one keeps its usage. */
  set(namespace: string, limits: QuotaLimits): void {
    const present = this.#entries.get(namespace);
    if (present !== undefined) {
      present.limits = limits;
      return;
    }
    this.#entries.set(namespace, { limits, keys: 0, bytes: 0, uploadBytes: 0, cursor: NOTHING });
    this.#counting.add(namespace);
    this.#dirty.add(namespace);
  }

  delete(namespace: string): void {
    this.#entries.delete(namespace);
    this.#counting.delete(namespace);
    this.#dirty.delete(namespace);
    this.#store.delete(quotaUsageKey(namespace));
  }

  /** Undefined: the namespace is not being counted. */
  cursorOf(namespace: string): Uint8Array | undefined {
    return this.#entries.get(namespace)?.cursor;
  }

  /** A step has counted the keys from the cursor to `next`. Undefined: to the end. */
  counted(namespace: string, keys: number, bytes: number, next: Uint8Array | undefined): void {
    const entry = this.#entries.get(namespace);
    assert(entry !== undefined, 'a count without a quota');
    this.#add(namespace, entry, keys, bytes);
    entry.cursor = next;
    if (next === undefined) this.#counting.delete(namespace);
  }

  /** A write has changed the key of `versionKey` by so much. */
  changed(namespace: string, versionKey: Uint8Array, keys: number, bytes: number): void {
    const entry = this.#entries.get(namespace);
    if (entry === undefined) return;
    const { cursor } = entry;
    // A later step counts the key as it is then.
    if (cursor && compareBytes(versionKey, newestVersionKey(namespace, cursor)) >= 0) return;
    this.#add(namespace, entry, keys, bytes);
  }

  uploaded(namespace: string, bytes: number): void {
    const entry = this.#entries.get(namespace);
    if (entry === undefined) return;
    entry.uploadBytes += bytes;
    this.#add(namespace, entry, 0, 0);
  }

  /** Writes each changed usage once, at the end of an entry. */
  flush(): void {
    if (this.#dirty.size === 0) return;
    for (const namespace of this.#dirty) {
      const { keys, bytes, uploadBytes, cursor } = this.#entries.get(namespace) as Entry;
      const writer = new ByteWriter(32).u64(keys).u64(bytes).u64(uploadBytes);
      if (cursor === undefined) writer.u8(0);
      else writer.u8(1).bytes16(cursor);
      this.#store.put(quotaUsageKey(namespace), writer.finish());
    }
    this.#dirty.clear();
  }

  #add(namespace: string, entry: Entry, keys: number, bytes: number): void {
    entry.keys += keys;
    entry.bytes += bytes;
    assert(Math.min(entry.keys, entry.bytes, entry.uploadBytes) >= 0, 'usage below zero');
    this.#dirty.add(namespace);
  }
}

export function quotaId(namespace: string): DefinitionId {
  return { kind: QUOTA_KIND, namespace, name: '' };
}

export function encodeQuotaLimits({ keys, bytes }: QuotaLimits): Uint8Array {
  const writer = new ByteWriter(18);
  for (const limit of [keys, bytes]) {
    if (limit === undefined) writer.u8(0);
    else writer.u8(1).u64(limit);
  }
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeQuotaLimits(body: Uint8Array): QuotaLimits {
  const reader = new ByteReader(body);
  const limit = (): number | undefined => (reader.flag() ? reader.u64() : undefined);
  const limits = { keys: limit(), bytes: limit() };
  reader.end();
  return limits;
}

/** Why this is not the definition of a quota. Undefined if it is one. */
export function invalidQuota(id: DefinitionId, body: Uint8Array): string | undefined {
  if (id.namespace === '' || id.name !== '') return 'a quota has a namespace and no name';
  try {
    decodeQuotaLimits(body);
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return `the limits of a quota: ${error.message}`;
    throw error;
  }
}

/** From a definition as its query returns it. Throws `DecodeError`. */
export function decodeQuota(found: {
  readonly id: DefinitionId;
  readonly body: Uint8Array;
  readonly state: Uint8Array;
}): Quota {
  return quotaOf(found.id.namespace, decodeQuotaLimits(found.body), decodeUsage(found.state));
}

/** How much of the tighter limit is used, rounded down. Above 100 if the quota is below the usage. */
export function usedPercent({ limits, keys, bytes, uploadBytes }: Quota): number {
  const percent = (used: number, limit = Infinity): number =>
    limit === 0 ? 100 : Math.floor((100 * used) / limit);
  return Math.max(percent(keys, limits.keys), percent(bytes + uploadBytes, limits.bytes));
}

function decodeUsage(stored: Uint8Array): Usage {
  const reader = new ByteReader(stored);
  const counts = { keys: reader.u64(), bytes: reader.u64(), uploadBytes: reader.u64() };
  // Why a copy: the stored bytes are a view.
  const cursor = reader.flag() ? new Uint8Array(reader.bytes16()) : undefined;
  reader.end();
  return { ...counts, cursor };
}

function quotaOf(namespace: string, limits: QuotaLimits, usage: Usage): Quota {
  const { keys, bytes, uploadBytes, cursor } = usage;
  return { namespace, limits, keys, bytes, uploadBytes, isCounting: cursor !== undefined };
}
