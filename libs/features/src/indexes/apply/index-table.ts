/**
 * Holds the indexes of all namespaces and maintains their rows. `Keyspace` calls this table for
 * every key that it writes or removes, so no writer can miss an index. The table rejects nothing,
 * because `index-refusals.ts` has checked the write.
 *
 * A term is the encoded value of an index's fields. A row is a stored pair of a term and a key that
 * has this term. An index "covers" the keys with its prefix, unless its build has failed. The index
 * "maintains" a covered key if each write of the key updates its rows.
 *
 * The table also records the progress of two jobs that run in steps (`index-steps.ts`): building a
 * new index, and removing the rows of a dropped or failed one.
 *
 * Fields of an `Index`:
 *   - `state.rows` counts the keys that have rows, and `state.leftOut` the keys that have none.
 *   - `state.key` is the cursor of a build, which indexes the existing keys in order.
 *
 * Invariants
 *   1. A ready index maintains all keys with its prefix. A building index maintains only those
 *      below its cursor, and a failed index none. A maintained key has exactly one row for each
 *      term of its newest version.
 *   2. Rows are written at the revision of their key's change, or of a build step.
 *   3. An index id is never used again. So the rows of a dropped index can be removed while a new
 *      index of the same name is built.
 *   4. Between log entries, the stored state equals the state in memory.
 */
import {
  decodeIndexSpec,
  type DefinitionId,
  type DefinitionTable,
  INDEX_OPTIONS_LEVEL,
  Pause,
  readU64,
  type LoadedKey,
  type TrackedStore,
  type WorkMeter,
} from '@kvstore/state-machine';
import { assert, compareBytes, equalBytes, type Revision, sharesPrefix } from '@kvstore/std';
import { DropHistory } from './drop-history.ts';
import { INDEX_KIND, INDEXES_PER_NAMESPACE_MAX } from './index-definition.ts';
import { IndexRows, needsReverseRow, type KeyRows, rowsNamespace } from './index-rows.ts';
import { decodeIndexState, encodeIndexState, type Index, type IndexState } from './index-state.ts';
import { IndexedKey, type LookedUpKey } from './indexed-key.ts';
import { DROPPED_ROWS, droppedRowsKey, indexStateKey } from './system-keys.ts';
import { type Indexable, TermReader } from './terms.ts';

export interface IndexSummary extends Readonly<Pick<IndexState, 'phase' | 'rows'>> {
  readonly namespace: string;
  readonly name: string;
}

const NOTHING = new Uint8Array(0);
/** The drop cursor while no row has been removed yet. */
const FIRST_ROW = NOTHING;
const NO_INDEXES: readonly Index[] = [];

export class IndexTable {
  /** Reads and writes the stored rows of all indexes. */
  readonly rows: IndexRows;
  readonly dropHistory = new DropHistory();
  readonly #store: TrackedStore;
  readonly #workMeter: WorkMeter;
  /** Each list is sorted by name. */
  readonly #byNamespace = new Map<string, readonly Index[]>();
  readonly #building = new Set<Index>();
  /** Maps the id of each dropped index to its next row to remove. */
  readonly #dropCursors = new Map<number, Uint8Array>();
  /** The indexes whose state has changed in this entry. */
  readonly #dirty = new Set<Index>();

  /** Throws `DecodeError`. */
  constructor(store: TrackedStore, definitions: DefinitionTable, work: WorkMeter) {
    this.#workMeter = work;
    this.#store = store;
    this.rows = new IndexRows(store, work);
    for (const { id, body } of definitions.ofKind(INDEX_KIND)) {
      this.#insert(id, body, decodeIndexState(new Uint8Array(this.storedState(id))));
    }
    for (const { key, value } of store.scan(DROPPED_ROWS)) {
      // In the store key, the dropped index's id follows a prefix of two bytes.
      this.#dropCursors.set(readU64(key, 2), new Uint8Array(value));
    }
  }

  find(namespace: string, name: string): Index | undefined {
    return this.#indexesIn(namespace).find((index) => index.name === name);
  }

  /** The first unique index of the namespace, in the order of names. */
  firstUnique(namespace: string): Index | undefined {
    return this.#indexesIn(namespace).find(({ spec }) => spec.isUnique);
  }

  /** All indexes, in no particular order. */
  get all(): readonly Index[] {
    return [...this.#byNamespace.values()].flat();
  }

  get summaries(): readonly IndexSummary[] {
    return this.all.map(({ namespace, name, state }) => {
      return { namespace, name, phase: state.phase, rows: state.rows };
    });
  }

  /** Whether another index may be added to the namespace. */
  hasRoom(namespace: string): boolean {
    return this.#indexesIn(namespace).length < INDEXES_PER_NAMESPACE_MAX;
  }

  /** Whether an index is being built, or rows are being removed, and `pause` allows that. */
  hasWork(pause: Pause): boolean {
    if (pause < Pause.growing && this.#building.size > 0) return true;
    return pause < Pause.deleting && this.#dropCursors.size > 0;
  }

  /**
   * The unfinished build with the lowest id, which is the oldest. Choosing by id makes every
   * replica pick the same build.
   */
  get nextToBuild(): Index | undefined {
    return [...this.#building].toSorted((a, b) => a.state.id - b.state.id)[0];
  }

  get nextToDrop(): readonly [id: number, from: Uint8Array] | undefined {
    return [...this.#dropCursors].toSorted(([a], [b]) => a - b)[0];
  }

  /** Returns a view of the encoded state, for `decodeIndexState`. */
  storedState({ namespace, name }: DefinitionId): Uint8Array {
    return this.#store.get(indexStateKey(namespace, name)) ?? NOTHING;
  }

  /**
   * Begins a build, and returns its index. `id` names the definition. Its `version` becomes the
   * numeric id of the index (`state.id`). Returns undefined, and changes nothing, if the same index
   * exists and has not failed.
   */
  set(
    id: DefinitionId,
    body: Uint8Array,
    version: number,
    featureLevel: number,
  ): Index | undefined {
    const existing = this.find(id.namespace, id.name);
    if (existing && existing.state.phase !== 'failed' && equalBytes(existing.body, body)) {
      return undefined;
    }
    this.delete(id);
    const index = this.#insert(id, body, {
      id: version,
      phase: 'building',
      rows: 0,
      // An index that is created below this feature level does not count the keys that it leaves
      // out.
      leftOut: featureLevel >= INDEX_OPTIONS_LEVEL ? 0 : undefined,
      readyAt: 0 as Revision,
      // The build's cursor starts at the index's key prefix.
      key: new Uint8Array(decodeIndexSpec(body).prefix),
      // `otherKey` and `problem` describe the cause if the build fails.
      otherKey: NOTHING,
      problem: '',
    });
    this.#dirty.add(index);
    return index;
  }

  delete({ namespace, name }: DefinitionId): void {
    const index = this.find(namespace, name);
    if (index === undefined) return;
    const others = this.#indexesIn(namespace).filter((each) => each !== index);
    if (others.length === 0) this.#byNamespace.delete(namespace);
    else this.#byNamespace.set(namespace, others);
    this.#building.delete(index);
    this.#dirty.delete(index);
    this.#store.delete(indexStateKey(namespace, name));
    if (index.state.rows > 0) this.#beginDroppingRows(index);
  }

  /**
   * Called when a standby is promoted. Marks the unfinished builds as inherited, meaning that these
   * indexes were already ready in the former primary.
   */
  inheritBuilds(): void {
    for (const index of this.#building) this.update(index, { isInherited: true });
  }

  /** Records the progress of a build. The rows of a failed build are dropped. */
  update(index: Index, changes: Partial<IndexState>): void {
    const { state } = index;
    Object.assign(state, changes);
    this.#dirty.add(index);
    if (state.phase !== 'building') this.#building.delete(index);
    if (state.phase === 'failed' && state.rows > 0) {
      state.rows = 0;
      this.#beginDroppingRows(index);
    }
  }

  /** Only schedules the removal. The rows are removed later, in steps. */
  #beginDroppingRows({ state }: Index): void {
    this.recordDropProgress(state.id, FIRST_ROW);
  }

  /**
   * Records the progress of removing a dropped index's rows: the rows before `cursor` are gone.
   * `cursor` is undefined once the removal is complete.
   */
  recordDropProgress(id: number, cursor: Uint8Array | undefined): void {
    if (cursor === undefined) {
      this.#dropCursors.delete(id);
      this.#store.delete(droppedRowsKey(id));
    } else {
      this.#dropCursors.set(id, cursor);
      this.#store.put(droppedRowsKey(id), cursor);
    }
  }

  /**
   * Returns the key's state in each index that covers it, or undefined if none does. `currentRecord` is
   * encoded, and is undefined if the key does not exist.
   */
  lookUp(
    namespace: string,
    key: Uint8Array,
    live: LoadedKey['live'],
    readRecord: () => Uint8Array,
  ): readonly IndexedKey[] | undefined {
    const indexes = this.#byNamespace.get(namespace);
    if (indexes === undefined) return undefined;
    // Shared by all indexes that cover the key, so that the record is copied at most once.
    let sharedLookup: LookedUpKey | undefined;
    let indexedKeys: IndexedKey[] | undefined;
    for (const index of indexes) {
      const { spec, state } = index;
      if (state.phase === 'failed' || !sharesPrefix(key, spec.prefix, spec.prefix.length)) continue;
      const { key: buildCursor } = state;
      const isMaintained = state.phase === 'ready' || compareBytes(key, buildCursor) < 0;
      sharedLookup ??= {
        rows: this.rows,
        work: this.#workMeter,
        key,
        createRevision: live?.createRevision,
        record: live && copyIfSmall(live.valueLength, readRecord),
      };
      indexedKeys ??= [];
      indexedKeys.push(new IndexedKey(index, isMaintained, sharedLookup));
    }
    return indexedKeys;
  }

  /**
   * Updates a key's rows after a write. `indexed` is the result of `lookUp` from before the write,
   * so its elements describe the old value. `newValue` is undefined if the key was removed.
   */
  updateRows(
    indexed: readonly IndexedKey[],
    key: Uint8Array,
    revision: Revision,
    newValue?: Indexable,
  ): void {
    for (const each of indexed) {
      if (!each.isMaintained) continue;
      const newRows = each.rowsToStore(newValue, revision);
      this.replaceRows(each.index, key, revision, each.currentRows, newRows);
      const isLeftOut = newValue !== undefined && newRows === undefined;
      if (isLeftOut !== each.isLeftOut) this.countLeftOut(each.index, isLeftOut ? 1 : -1);
    }
  }

  /**
   * Replaces a key's rows in one index, and updates the count of keys that have rows. `before` or
   * `after` is undefined if the key has no rows at that point.
   */
  replaceRows(
    index: Index,
    key: Uint8Array,
    revision: Revision,
    before?: KeyRows,
    after?: KeyRows,
  ): void {
    this.rows.replace(index.rowNamespace, key, revision, before, after);
    const hadRows = before !== undefined;
    const hasRows = after !== undefined;
    if (hadRows === hasRows) return;
    index.state.rows += hasRows ? 1 : -1;
    assert(index.state.rows >= 0, 'the row count of an index must not be negative');
    this.#dirty.add(index);
  }

  countLeftOut(index: Index, change: number): void {
    if (index.state.leftOut === undefined) return;
    index.state.leftOut += change;
    assert(index.state.leftOut >= 0, 'the count of keys left out of an index must not be negative');
    this.#dirty.add(index);
  }

  /** Writes each changed state once, at the end of an entry. */
  flush(): void {
    if (this.#dirty.size === 0) return;
    for (const { namespace, name, state } of this.#dirty) {
      this.#store.put(indexStateKey(namespace, name), encodeIndexState(state));
    }
    this.#dirty.clear();
  }

  #indexesIn(namespace: string): readonly Index[] {
    return this.#byNamespace.get(namespace) ?? NO_INDEXES;
  }

  #insert({ namespace, name }: DefinitionId, view: Uint8Array, state: IndexState): Index {
    const body = new Uint8Array(view);
    const spec = decodeIndexSpec(body);
    const namespaceOfRows = rowsNamespace(state.id);
    const terms = new TermReader(spec.fields);
    const index: Index = {
      namespace,
      name,
      body,
      spec,
      state,
      rowNamespace: namespaceOfRows,
      termReader: terms,
    };
    const all = [...this.#indexesIn(namespace), index].toSorted((a, b) =>
      a.name < b.name ? -1 : 1,
    );
    this.#byNamespace.set(namespace, all);
    if (state.phase === 'building') this.#building.add(index);
    return index;
  }
}

/**
 * Copies a small record, so that its terms can be computed later. For a large value
 * (`needsReverseRow`), returns only 'large': its terms are stored separately, and can be looked up by
 * key.
 */
function copyIfSmall(valueLength: number, readRecord: () => Uint8Array): LookedUpKey['record'] {
  return needsReverseRow(valueLength) ? 'large' : new Uint8Array(readRecord());
}
