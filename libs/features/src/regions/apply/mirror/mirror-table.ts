/**
 * The role of the store, and how far it has copied its source. A store without this record is a primary.
 * It also stages the items of a revision until its `commit` arrives.
 *
 * Invariants
 *   1. Unless there is a `copy`, the keys of a standby are those of its source at `cursor`, without keys
 *      of leases and expired ones.
 *   2. `turn` rises with every claim and every change of the role. Steps of an earlier turn are refused.
 */
import {
  MIRRORS_LEVEL,
  type MirrorState,
  type OrderedStore,
  readMirrorState,
  Space,
  System,
  type SystemState,
  writeMirrorState,
} from '@kvstore/state-machine';
import { ByteReader, ByteWriter, logTimeMs, revision } from '@kvstore/std';

const MIRROR_KEY: Uint8Array = Uint8Array.of(Space.system, System.mirror);
/** Another gateway takes over after this much log time without a step. */
export const MIRROR_CLAIM_MS = 5_000;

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

function mirrorPartKey(n: number): Uint8Array {
  return Uint8Array.of(Space.system, System.mirrorPart, n);
}
