/**
 * Tracks the keys that a watch has delivered. A watch with the option `current` starts with a
 * snapshot of all its keys, and takes another one when it cannot resume. Comparing that snapshot
 * with the known keys gives events only for what has changed.
 *
 * A watch that resumes from a revision has a reader with keys of its own. It learns them from a
 * snapshot that it does not deliver, and that is newer than the reader's state. So the known keys
 * are the reader's only once the changes up to that snapshot have been delivered.
 */
import { Entry } from '../../model/entry.ts';
import { type JsonEvent, putEvent, type WatchEvent } from './events.ts';

type SnapshotEntry = Omit<JsonEvent, 'type'>;

export class KnownKeys {
  /** The last seen state of each key: its revision, plus its position in the index if an index is watched. */
  readonly #states = new Map<string, number | string>();
  /** The known keys that have not appeared in the current snapshot yet. Undefined between snapshots. */
  #unseen: Set<string> | undefined;
  #matchesReader = false;
  /** The revision of the snapshot that was not delivered. */
  #learnedAt = Infinity;

  /** False if the reader may have other keys, so that the differences would not be enough. */
  get matchesReader(): boolean {
    return this.#matchesReader;
  }

  recordChange(event: JsonEvent): void {
    if (event.type === 'put') this.#states.set(event.key, stateOf(event));
    else this.#states.delete(event.key);
  }

  /** Records keys that the reader is not told of. */
  learn(entries: readonly SnapshotEntry[], revision: number, isFirstPage: boolean): void {
    if (isFirstPage) this.#states.clear();
    for (const entry of entries) this.#states.set(entry.key, stateOf(entry));
    this.#learnedAt = revision;
  }

  /** Records that the store is sending changes, and has sent all up to `revision`. */
  advanceTo(revision: number): void {
    if (revision >= this.#learnedAt) this.#matchesReader = true;
  }

  /** Unless `matchesReader`, call `forgetRevisions` first. */
  beginSnapshot(): void {
    this.#matchesReader = true;
    this.#unseen = new Set(this.#states.keys());
  }

  /** Records one page of a snapshot. Returns a put event for each key that is new or has changed. */
  recordSnapshotPage(entries: readonly SnapshotEntry[]): WatchEvent[] {
    return entries.flatMap((json) => {
      const { key, mod_revision: changedAt = 0 } = json;
      const state = stateOf(json);
      // Any different state counts, not only a newer one, because a restore can take a key back to
      // an older value.
      const isNewOrChanged = state !== this.#states.get(key);
      this.#unseen?.delete(key);
      this.#states.set(key, state);
      return isNewOrChanged ? [putEvent(new Entry(json), changedAt, undefined, json.order)] : [];
    });
  }

  /** Returns a delete for each key that the snapshot lacks. */
  endSnapshot(revision: number): WatchEvent[] {
    const gone = [...(this.#unseen ?? [])];
    for (const key of gone) this.#states.delete(key);
    this.#unseen = undefined;
    return gone.map((key) => ({ type: 'delete', key, revision }));
  }

  /**
   * Forgets the revisions of the keys, which are meaningless once the watch reaches a different or
   * restored store. The state 0 matches no revision, so the next snapshot reports every key as
   * changed or deleted.
   */
  forgetRevisions(): void {
    for (const key of this.#states.keys()) this.#states.set(key, 0);
  }
}

/**
 * The state includes `order`, the key's position in the watched index, because rebuilding the index
 * can move an unchanged key.
 */
function stateOf({ order, mod_revision: revision = 0 }: SnapshotEntry): number | string {
  return order === undefined ? revision : `${revision} ${order}`;
}
