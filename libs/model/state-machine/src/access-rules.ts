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
 *
 * The stored form is, in order: u64 revision, u64 log time, the principal (after its u8 length),
 * and the document (after its u32 length).
 */
import {
  ByteReader,
  ByteWriter,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  type LogTimeMs,
} from '@kvstore/std';
import { ACCESS_RULES_KEY } from './keys/ordered-keys.ts';
import type { OrderedStore } from './keys/ordered-store.ts';
import type { SystemState } from './system-state.ts';

/** The limit ensures that a command or an answer with the document fits in one frame. */
export const ACCESS_DOCUMENT_BYTES_MAX = 256 * 1024;

export interface StoredRules {
  /** 0 if there are no rules. The document is then empty. */
  readonly revision: number;
  readonly changedAt: LogTimeMs;
  readonly changedBy: string;
  readonly document: Uint8Array;
}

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
    return bytes === undefined ? NONE : decodeStoredRules(bytes);
  }

  /** Returns the new revision. */
  replace(document: Uint8Array, principal: string): number {
    this.#revision = Math.max(this.#revision, this.#state.idBase) + 1;
    const { logTime: changedAt } = this.#state;
    // 300 bytes cover the fixed fields and a principal of up to 255 bytes.
    const writer = new ByteWriter(document.length + 300);
    writeStoredRules(writer, {
      revision: this.#revision,
      changedAt,
      changedBy: principal,
      document,
    });
    this.#store.put(ACCESS_RULES_KEY, writer.finish());
    return this.#revision;
  }
}

function decodeStoredRules(bytes: Uint8Array): StoredRules {
  const reader = new ByteReader(bytes);
  const rules = readStoredRules(reader);
  reader.end();
  return rules;
}

export function writeStoredRules(writer: ByteWriter, rules: StoredRules): void {
  writer.u64(rules.revision).u64(rules.changedAt).bytes8(encodeUtf8(rules.changedBy));
  writer.bytes32(rules.document);
}

export function readStoredRules(reader: ByteReader): StoredRules {
  return {
    revision: reader.u64(),
    changedAt: logTimeMs(reader.u64()),
    changedBy: decodeUtf8(reader.bytes8()),
    document: reader.bytes32(),
  };
}
