/**
 * The access rules: one document, which only gateways understand. A gateway checks each command
 * against the rules, and puts their revision into the command. The state machine refuses a command
 * that names an older revision, so new rules are in effect as soon as they are applied.
 *
 * The revision of the rules is a counter of its own, not the store's revision: changing the rules
 * changes no key, and no watch sees it. The counter is 0 until the first document is set, and grows
 * by one with each document. A restore returns to an older state, so the counter could repeat
 * numbers that were used since the backup. To prevent that, each new revision is above `idBase`, a
 * lower bound that a restore moves far ahead (`ids.ts`).
 */
import { Field, logTimeMs, struct, type ValueOf } from '@kvstore/std';
import { ACCESS_RULES_KEY } from './keys/ordered-keys.ts';
import type { OrderedStore } from './keys/ordered-store.ts';
import type { SystemState } from './system-state.ts';

/** The limit ensures that a command or an answer with the document fits in one frame. */
export const ACCESS_DOCUMENT_BYTES_MAX = 256 * 1024;

export type StoredRules = ValueOf<typeof STORED_RULES>;
export const STORED_RULES = struct({
  /** 0 if there are no rules. The document is then empty. */
  revision: Field.u64,
  changedAt: Field.logTime,
  changedBy: Field.text8,
  document: Field.bytes32,
});

const NONE: StoredRules = {
  revision: 0,
  changedAt: logTimeMs(0),
  changedBy: '',
  document: new Uint8Array(0),
};

export class AccessRules {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  #revision: number;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, state: SystemState) {
    this.#store = store;
    this.#state = state;
    this.#revision = this.stored.revision;
  }

  get revision(): number {
    return this.#revision;
  }

  get stored(): StoredRules {
    const bytes = this.#store.get(ACCESS_RULES_KEY);
    return bytes === undefined ? NONE : STORED_RULES.decode(bytes);
  }

  /** Returns the new revision. */
  replace(document: Uint8Array, principal: string): number {
    this.#revision = Math.max(this.#revision, this.#state.idBase) + 1;
    const { logTime: changedAt } = this.#state;
    const rules = { revision: this.#revision, changedAt, changedBy: principal, document };
    this.#store.put(ACCESS_RULES_KEY, STORED_RULES.encode(rules));
    return this.#revision;
  }
}
