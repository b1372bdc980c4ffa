/**
 * Stores a mirror's progress in the replicated state, so that any gateway can continue the copying.
 *
 * One gateway (the `holder`) claims the job of copying, which begins a new `turn`. That gateway
 * writes what it reads from the source as numbered commands, called steps. A step is a list of
 * items, such as the change of a key, or the `commit` that ends a revision of the source.
 *
 * The table has three kinds of record:
 *   - The `MirrorState` has the role of this store. Its `cursor` is the last copied revision of the
 *     source, and its `copy` is set during a full copy. A store without the record is a primary. A
 *     primary can have the record too, because the store's own lineage is kept there.
 *   - Staged parts hold changes that take effect only when their revision's `commit` arrives.
 *   - The backlog holds the rest of a step that was too much work for one log entry.
 *
 * Invariants
 *   1. Unless there is a `copy` or a backlog, the keys of a standby are those of its source at
 *      `cursor`, except for leased and expired keys.
 *   2. `turn` increases with every claim by a gateway and every change of the role. Steps of an
 *      earlier turn are refused.
 */
import {
  decodeMirrorItems,
  MIRROR_ITEMS,
  type MirroredChange,
  type MirrorItem,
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
const BACKLOG_KEY: Uint8Array = Uint8Array.of(Space.system, System.mirrorBacklog);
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

/**
 * The unprocessed rest of a step that exceeded its log entry's work limit. A change is a kind of
 * item, so both lists are stored in the same encoding.
 */
export interface Backlog {
  /**
   * Changes that were read from the step, but are not staged yet. They come after the staged
   * changes, and before the unprocessed `items`.
   */
  readonly pending: readonly MirroredChange[];
  readonly items: readonly MirrorItem[];
}

export class MirrorTable {
  readonly #store: OrderedStore;
  readonly #system: SystemState;
  #state: MirrorState;
  #hasBacklog: boolean;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, system: SystemState) {
    this.#store = store;
    this.#system = system;
    const stored = store.get(MIRROR_KEY);
    this.#state =
      stored === undefined ? NO_MIRROR : readMirrorState(new ByteReader(stored.slice()));
    this.#hasBacklog = store.get(BACKLOG_KEY) !== undefined;
  }

  get state(): MirrorState {
    return this.#state;
  }

  update(changes: Partial<MirrorState>): void {
    this.#state = { ...this.#state, ...changes };
    this.#store.put(MIRROR_KEY, writeMirrorState(new ByteWriter(), this.#state).finish());
  }

  /**
   * Starts a new lineage, which tells mirrors that this store's history no longer continues from
   * their copy.
   */
  startNewLineage(): void {
    if (this.#system.featureLevel < MIRRORS_LEVEL) return;
    this.update({ lineage: this.#state.lineage + 1 });
  }

  stage(changes: readonly MirroredChange[]): void {
    const { stagedParts } = this.#state;
    this.replaceStaged(stagedParts, changes);
    this.update({ stagedParts: stagedParts + 1 });
  }

  /** Returns a copy of one staged part. Each call of `stage` adds a part, numbered from 0. */
  stagedPart(part: number): readonly MirroredChange[] {
    const stored = this.#store.get(mirrorPartKey(part)) as Uint8Array;
    return decodeMirrorItems(new Uint8Array(stored)) as readonly MirroredChange[];
  }

  replaceStaged(part: number, changes: readonly MirroredChange[]): void {
    this.#store.put(mirrorPartKey(part), MIRROR_ITEMS.encode(changes));
  }

  clearStaged(): void {
    const { stagedParts } = this.#state;
    for (let part = 0; part < stagedParts; part++) this.#store.delete(mirrorPartKey(part));
    if (stagedParts > 0) this.update({ stagedParts: 0 });
  }

  get hasBacklog(): boolean {
    return this.#hasBacklog;
  }

  setBacklog({ pending, items }: Backlog): void {
    const writer = new ByteWriter()
      .bytes32(MIRROR_ITEMS.encode(pending))
      .bytes32(MIRROR_ITEMS.encode(items));
    this.#store.put(BACKLOG_KEY, writer.finish());
    this.#hasBacklog = true;
  }

  /** Removes the backlog, and returns a copy. */
  takeBacklog(): Backlog | undefined {
    if (!this.#hasBacklog) return undefined;
    const reader = new ByteReader(new Uint8Array(this.#store.get(BACKLOG_KEY) as Uint8Array));
    this.#store.delete(BACKLOG_KEY);
    this.#hasBacklog = false;
    const pending = decodeMirrorItems(reader.bytes32()) as readonly MirroredChange[];
    return { pending, items: decodeMirrorItems(reader.bytes32()) };
  }
}

/** The part number fits in one byte, because at most 255 parts are staged (`StagedPartsMax`). */
function mirrorPartKey(n: number): Uint8Array {
  return Uint8Array.of(Space.system, System.mirrorPart, n);
}
