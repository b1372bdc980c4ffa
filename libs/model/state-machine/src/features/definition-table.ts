/**
 * Stored definitions: small named records that configure a feature, such as a quota. Only the
 * feature understands the body. They are not keys: they take no revision, and no list or watch sees
 * them. A claim is a time-limited lock on a definition.
 *
 * In the formats below, `·` means "followed by", and `u8+x` is a u8 length followed by the bytes of
 * x. The claim's expiry is present only if its holder is not empty.
 *
 *   definition  id · u64 version · u64 changed at · u8+claim holder · [u64 claim expiry] · u32+body
 *   id          u8+kind · u8+namespace · u8+name
 *   totals      u64 last version · u8 kinds × (u8+kind · u32 definitions)
 *
 * `totals` is one record for the whole table: the version counter, and the count of each kind.
 *
 * Invariants
 *   1. Each change takes the next version of one counter. No version is reused, even after a
 *      delete, so a compare-and-set fails after any other change, including a claim.
 *   2. The number of definitions is limited for each kind, so that no feature can use up the
 *      capacity of another.
 */
import {
  ByteReader,
  ByteWriter,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  type LogTimeMs,
} from '@kvstore/std';
import { after } from '../expiry/log-time.ts';
import { DEFINITION_TOTALS_KEY, definitionBounds, definitionKey } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import type { SystemState } from '../system-state.ts';

export const DEFINITIONS_LEVEL = 9;
export const DEFINITION_BYTES_MAX = 64 * 1024;
export const DEFINITIONS_PER_KIND_MAX = 10_000;
const KINDS_MAX = 32;

export interface DefinitionId {
  /** The feature that owns the definition. A kind has the same syntax as a namespace. */
  readonly kind: string;
  /** Empty if the definition applies to the whole store. */
  readonly namespace: string;
  /** At most 255 bytes. May be empty. */
  readonly name: string;
}

export interface Definition {
  readonly id: DefinitionId;
  readonly version: number;
  readonly changedAt: LogTimeMs;
  /** The last claim, which may have expired. */
  readonly claim: { readonly holder: string; readonly expiresAt: LogTimeMs } | undefined;
  readonly body: Uint8Array;
}

/** A definition as a read returns it. `state` is not part of the stored record. */
export interface FoundDefinition extends Definition {
  /**
   * The state that the feature maintains for this definition, as encoded by
   * `DefinitionKind.encodeStatus`. Empty for most kinds.
   */
  readonly state: Uint8Array;
}

export class DefinitionTable {
  readonly #store: OrderedStore;
  readonly #systemState: SystemState;
  readonly #countsByKind = new Map<string, number>();
  #lastVersion = 0;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, state: SystemState) {
    this.#store = store;
    this.#systemState = state;
    const totals = store.get(DEFINITION_TOTALS_KEY);
    if (totals === undefined) return;
    const reader = new ByteReader(totals);
    this.#lastVersion = reader.u64();
    for (let left = reader.u8(); left > 0; left--) {
      this.#countsByKind.set(decodeUtf8(reader.bytes8()), reader.u32());
    }
    reader.end();
  }

  /** The body is a view, valid until the next write. */
  find(id: DefinitionId): Definition | undefined {
    const stored = this.#store.get(keyOf(id));
    return stored && decodeDefinition(stored);
  }

  /** Yields the definitions in id order. The store must not be written during the iteration. */
  *ofKind(kind: string): Iterable<Definition> {
    if (!this.#countsByKind.has(kind)) return;
    for (const { value } of this.#store.scan(definitionBounds([kind]))) {
      yield decodeDefinition(value);
    }
  }

  /** Whether another definition of this kind may be created. */
  hasRoom(kind: string): boolean {
    const count = this.#countsByKind.get(kind);
    return count === undefined
      ? this.#countsByKind.size < KINDS_MAX
      : count < DEFINITIONS_PER_KIND_MAX;
  }

  /** Creates the definition, or replaces `existing` and keeps its claim. Returns the new version. */
  set(id: DefinitionId, body: Uint8Array, existing: Definition | undefined): number {
    const definition = { id, body, changedAt: this.#systemState.logTime, claim: existing?.claim };
    return this.#write(definition, existing === undefined ? 1 : 0);
  }

  /** Whether another holder has an unexpired claim. */
  isHeldByOther({ claim }: Definition, holder: string): boolean {
    return (
      claim !== undefined && claim.holder !== holder && claim.expiresAt > this.#systemState.logTime
    );
  }

  /** Returns the new version. */
  claim(existing: Definition, holder: string, ttlMs: number): number {
    const claim = { holder, expiresAt: after(this.#systemState.logTime, ttlMs) };
    return this.#write({ ...existing, claim }, 0);
  }

  release(existing: Definition): void {
    this.#write({ ...existing, claim: undefined }, 0);
  }

  delete({ id }: Definition): void {
    this.#store.delete(keyOf(id));
    this.#saveTotals(id.kind, -1);
  }

  /**
   * Stores the definition under the next version, and returns that version. `countChange` is 1 for
   * a new definition, and 0 for an existing one.
   */
  #write(definition: Omit<Definition, 'version'>, countChange: number): number {
    // A restore raises `idBase`, so that versions from before the restore are not reused.
    const version = Math.max(this.#lastVersion, this.#systemState.idBase) + 1;
    this.#lastVersion = version;
    const writer = new ByteWriter(definition.body.length + 128);
    writeDefinition(writer, { ...definition, version });
    this.#store.put(keyOf(definition.id), writer.finish());
    this.#saveTotals(definition.id.kind, countChange);
    return version;
  }

  #saveTotals(kind: string, countChange: number): void {
    const count = (this.#countsByKind.get(kind) ?? 0) + countChange;
    if (count === 0) this.#countsByKind.delete(kind);
    else this.#countsByKind.set(kind, count);
    const writer = new ByteWriter().u64(this.#lastVersion).u8(this.#countsByKind.size);
    for (const [name, each] of this.#countsByKind) writer.bytes8(encodeUtf8(name)).u32(each);
    this.#store.put(DEFINITION_TOTALS_KEY, writer.finish());
  }
}

function keyOf({ kind, namespace, name }: DefinitionId): Uint8Array {
  return definitionKey([kind, namespace, name]);
}

export function writeDefinitionId(writer: ByteWriter, id: DefinitionId): void {
  writer.bytes8(encodeUtf8(id.kind)).bytes8(encodeUtf8(id.namespace)).bytes8(encodeUtf8(id.name));
}

export function readDefinitionId(reader: ByteReader): DefinitionId {
  const text = (): string => decodeUtf8(reader.bytes8());
  return { kind: text(), namespace: text(), name: text() };
}

export function writeDefinition(writer: ByteWriter, definition: Definition): void {
  const { id, version, changedAt, claim, body } = definition;
  writeDefinitionId(writer, id);
  writer.u64(version).u64(changedAt);
  writer.bytes8(encodeUtf8(claim?.holder ?? ''));
  if (claim !== undefined) writer.u64(claim.expiresAt);
  writer.bytes32(body);
}

export function readDefinition(reader: ByteReader): Definition {
  const id = readDefinitionId(reader);
  const [version, changedAt] = [reader.u64(), logTimeMs(reader.u64())];
  const holder = decodeUtf8(reader.bytes8());
  const claim = holder === '' ? undefined : { holder, expiresAt: logTimeMs(reader.u64()) };
  return { id, version, changedAt, claim, body: reader.bytes32() };
}

/** Throws `DecodeError`. */
export function decodeDefinition(bytes: Uint8Array): Definition {
  const reader = new ByteReader(bytes);
  const definition = readDefinition(reader);
  reader.end();
  return definition;
}
