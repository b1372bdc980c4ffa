/**
 * Stored definitions: small named records that configure a feature, such as a quota. Only the
 * feature understands the body. They are not keys: they take no revision, and no list or watch sees
 * them. A claim is a time-limited lock on a definition.
 *
 * Invariants
 *   1. Each change takes the next version of one counter. No version is reused, even after a
 *      delete, so a compare-and-set fails after any other change, including a claim.
 *   2. The number of definitions is limited for each kind, so that no feature can use up the
 *      capacity of another.
 */
import { Field, list, struct, unnamedAsNone, type ValueOf } from '@kvstore/std';
import { after } from '../expiry/log-time.ts';
import { DEFINITION_TOTALS_KEY, definitionBounds, definitionKey } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import type { SystemState } from '../system-state.ts';

export const DEFINITIONS_LEVEL = 9;
export const DEFINITION_BYTES_MAX = 64 * 1024;
export const DEFINITIONS_PER_KIND_MAX = 10_000;
const KINDS_MAX = 32;

export type DefinitionId = ValueOf<typeof DEFINITION_ID>;
export const DEFINITION_ID = struct({
  /** The feature that owns the definition. A kind has the same syntax as a namespace. */
  kind: Field.text8,
  /** Empty if the definition applies to the whole store. */
  namespace: Field.text8,
  /** At most 255 bytes. May be empty. */
  name: Field.text8,
});

export type Definition = ValueOf<typeof DEFINITION>;
const DEFINITION = struct({
  id: DEFINITION_ID,
  version: Field.u64,
  changedAt: Field.logTime,
  /** The last claim, which may have expired. */
  claim: unnamedAsNone(struct({ holder: Field.text8, expiresAt: Field.logTime })),
  body: Field.bytes32,
});

/** A definition as a read returns it. `state` is not part of the stored record. */
export type FoundDefinition = ValueOf<typeof FOUND_DEFINITION>;
export const FOUND_DEFINITION = struct({
  ...DEFINITION.fields,
  /**
   * The state that the feature maintains for this definition, as encoded by
   * `DefinitionKind.encodeStatus`. Empty for most kinds.
   */
  state: Field.bytes16,
});

/** One record for the whole table: the version counter, and the count of each kind. */
const TOTALS = struct({
  lastVersion: Field.u64,
  counts: list(Field.u8, struct({ kind: Field.text8, count: Field.u32 })),
});

export const decodeDefinition = DEFINITION.decode;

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
    const { lastVersion, counts } = TOTALS.decode(totals);
    this.#lastVersion = lastVersion;
    for (const { kind, count } of counts) this.#countsByKind.set(kind, count);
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
    this.#store.put(keyOf(definition.id), DEFINITION.encode({ ...definition, version }));
    this.#saveTotals(definition.id.kind, countChange);
    return version;
  }

  #saveTotals(kind: string, countChange: number): void {
    const count = (this.#countsByKind.get(kind) ?? 0) + countChange;
    if (count === 0) this.#countsByKind.delete(kind);
    else this.#countsByKind.set(kind, count);
    const counts = Array.from(this.#countsByKind, ([name, each]) => ({ kind: name, count: each }));
    const totals = TOTALS.encode({ lastVersion: this.#lastVersion, counts });
    this.#store.put(DEFINITION_TOTALS_KEY, totals);
  }
}

function keyOf({ kind, namespace, name }: DefinitionId): Uint8Array {
  return definitionKey([kind, namespace, name]);
}
