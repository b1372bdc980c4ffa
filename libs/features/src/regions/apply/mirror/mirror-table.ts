/**
 * The role of the store, and how far it has copied its source. A store without this record is a primary.
 *
 *   state   u8 role · u64 lineage · u64 changed at · u64 revision then · u64 turn · u64 step · u8+holder
 *           · u64 claim expiry · u8+source · u64 its lineage · u8+namespace · u16+prefix · u64 cursor
 *           · u64 revision of the source · u64 synced at · u64 drained · u8 forced · u16+problem
 *           · u8 has a copy · [u64 not after · u16+place] · u8 staged parts · u8+upload namespace · u64 upload
 *   staged  items of a revision whose end has not come yet
 *
 * Invariants
 *   1. Unless there is a `copy`, the keys of a standby are those of its source at `cursor`, without keys
 *      of leases and expired ones.
 *   2. `turn` rises with every claim and every change of the role. Steps of an earlier turn are refused.
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  type LogTimeMs,
  revision,
  type Revision,
} from '@kvstore/std';
import { MIRROR_KEY, mirrorPartKey } from '../../../../../state-machine/src/ordered-keys.ts';
import type { OrderedStore } from '../../../../../state-machine/src/ordered-store.ts';
import type { SystemState } from '../../../../../state-machine/src/system-state.ts';

export const MIRRORS_LEVEL = 13;
/** Of log time. Another gateway takes over after this time without a step. */
export const MIRROR_CLAIM_MS = 5_000;
export const MIRROR_ROLES = ['primary', 'demoted', 'standby', 'edge'] as const;
export type MirrorRole = (typeof MIRROR_ROLES)[number];

export interface MirrorState {
  readonly role: MirrorRole;
  /** Rises whenever the store starts over: a restore, a recovery with lost writes, a new source. */
  readonly lineage: number;
  /** When the role was taken, and the store's own revision then. */
  readonly changedAt: LogTimeMs;
  readonly changedRevision: Revision;
  readonly turn: number;
  /** Commands that were applied in this turn. */
  readonly step: number;
  /** The gateway that copies. Empty: none. */
  readonly holder: string;
  readonly claimExpiresAt: LogTimeMs;
  /** The cluster that it follows, or followed until its promotion. Empty: none, or not reached yet. */
  readonly source: string;
  readonly sourceLineage: number;
  /** The range of an edge. */
  readonly namespace: string;
  readonly prefix: Uint8Array;
  /** Every revision of the source up to this one is copied. Demoted: of its own, by its successor. */
  readonly cursor: Revision;
  /** The newest revision of the source that was heard of. */
  readonly sourceRevision: Revision;
  /** Unix time in ms, by the holder's clock, at which the source had nothing newer. 0: never. */
  readonly syncedAt: number;
  /** The turn of the source's demotion, once all before it is copied. Otherwise 0. */
  readonly drained: number;
  /** It was promoted without that. */
  readonly isForced: boolean;
  /** Why it does not copy. Empty: no reason is known. */
  readonly problem: string;
  /** A full copy of the keys as of `cursor` is under way. */
  readonly copy: Copy | undefined;
  readonly stagedParts: number;
  /** Takes the chunks of the next large value. */
  readonly upload: { readonly namespace: string; readonly id: number } | undefined;
}

interface Copy {
  /** Keys that were not written after this own revision are gone at the source. */
  readonly notAfter: Revision;
  /** Where the copy continues. Only the source reads it. */
  readonly place: string;
}

export const NO_MIRROR: MirrorState = {
  role: 'primary',
  lineage: 0,
  changedAt: logTimeMs(0),
  changedRevision: revision(0),
  turn: 0,
  step: 0,
  holder: '',
  claimExpiresAt: logTimeMs(0),
  source: '',
  sourceLineage: 0,
  namespace: '',
  prefix: new Uint8Array(0),
  cursor: revision(0),
  sourceRevision: revision(0),
  syncedAt: 0,
  drained: 0,
  isForced: false,
  problem: '',
  copy: undefined,
  stagedParts: 0,
  upload: undefined,
};

export class MirrorTable {
  readonly #store: OrderedStore;
  readonly #system: SystemState;
  #state: MirrorState;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, system: SystemState) {
    this.#store = store;
    this.#system = system;
    const stored = store.get(MIRROR_KEY);
    this.#state =
      stored === undefined ? NO_MIRROR : readMirrorState(new ByteReader(stored.slice()));
  }

  get state(): MirrorState {
    return this.#state;
  }

  update(changes: Partial<MirrorState>): void {
    this.#state = { ...this.#state, ...changes };
    const writer = new ByteWriter(256);
    writeMirrorState(writer, this.#state);
    this.#store.put(MIRROR_KEY, writer.finish());
  }

  /** From now on the store's changes do not continue those that its mirrors have. */
  startsOver(): void {
    if (this.#system.featureLevel < MIRRORS_LEVEL) return;
    this.update({ lineage: this.#state.lineage + 1 });
  }

  stage(part: Uint8Array): void {
    const { stagedParts } = this.#state;
    this.#store.put(mirrorPartKey(stagedParts), part);
    this.update({ stagedParts: stagedParts + 1 });
  }

  /** Removes the staged parts, and returns them in order. */
  takeStaged(): readonly Uint8Array[] {
    const parts = Array.from({ length: this.#state.stagedParts }, (_, n) => {
      const part = (this.#store.get(mirrorPartKey(n)) as Uint8Array).slice();
      this.#store.delete(mirrorPartKey(n));
      return part;
    });
    if (parts.length > 0) this.update({ stagedParts: 0 });
    return parts;
  }
}

export function writeMirrorState(writer: ByteWriter, state: MirrorState): void {
  const { copy, upload } = state;
  writer.u8(MIRROR_ROLES.indexOf(state.role)).u64(state.lineage);
  writer.u64(state.changedAt).u64(state.changedRevision).u64(state.turn).u64(state.step);
  writer.bytes8(encodeUtf8(state.holder)).u64(state.claimExpiresAt);
  writer.bytes8(encodeUtf8(state.source)).u64(state.sourceLineage);
  writer.bytes8(encodeUtf8(state.namespace)).bytes16(state.prefix);
  writer.u64(state.cursor).u64(state.sourceRevision).u64(state.syncedAt).u64(state.drained);
  writer.u8(Number(state.isForced)).bytes16(encodeUtf8(state.problem));
  if (copy === undefined) writer.u8(0);
  else writer.u8(1).u64(copy.notAfter).bytes16(encodeUtf8(copy.place));
  writer.u8(state.stagedParts).bytes8(encodeUtf8(upload?.namespace ?? ''));
  if (upload !== undefined) writer.u64(upload.id);
}

/** Throws `DecodeError`. */
export function readMirrorState(reader: ByteReader): MirrorState {
  const role = MIRROR_ROLES[reader.u8()];
  if (role === undefined) throw new DecodeError('unknown role of a store');
  const uploadIn = (namespace: string) => (namespace ? { namespace, id: reader.u64() } : undefined);
  return {
    role,
    lineage: reader.u64(),
    changedAt: logTimeMs(reader.u64()),
    changedRevision: revision(reader.u64()),
    turn: reader.u64(),
    step: reader.u64(),
    holder: decodeUtf8(reader.bytes8()),
    claimExpiresAt: logTimeMs(reader.u64()),
    source: decodeUtf8(reader.bytes8()),
    sourceLineage: reader.u64(),
    namespace: decodeUtf8(reader.bytes8()),
    prefix: reader.bytes16(),
    cursor: revision(reader.u64()),
    sourceRevision: revision(reader.u64()),
    syncedAt: reader.u64(),
    drained: reader.u64(),
    isForced: reader.flag(),
    problem: decodeUtf8(reader.bytes16()),
    copy: reader.flag()
      ? { notAfter: revision(reader.u64()), place: decodeUtf8(reader.bytes16()) }
      : undefined,
    stagedParts: reader.u8(),
    upload: uploadIn(decodeUtf8(reader.bytes8())),
  };
}
