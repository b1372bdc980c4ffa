/**
 * Tracks the keys that a watch has delivered. A watch with the option `current` starts with a
 * snapshot of all its keys, and takes another one when it cannot resume. Comparing that snapshot
 * with the known keys gives events only for what has changed.
 */
import { Entry } from '../entry.ts';
import { type JsonEvent, putEvent, type WatchEvent } from './events.ts';

type SnapshotEntry = Omit<JsonEvent, 'type'>;

export class KnownKeys {
  /** The last seen state of each key: its revision, plus its position in the index if an index is watched. */
  readonly #states = new Map<string, number | string>();
  /** The known keys that have not appeared in the current snapshot yet. Undefined between snapshots. */
  #unseen: Set<string> | undefined = new Set();
  #since: number;

  /** The first snapshot delivers only the keys that have changed after the revision `since`. */
  constructor(since: number) {
    this.#since = since;
  }

  /** True before the end of the first snapshot, and during later ones. */
  get isSnapshotPending(): boolean {
    return this.#unseen !== undefined;
  }

  recordChange(event: JsonEvent): void {
    if (event.type === 'put') this.#states.set(event.key, stateOf(event));
    else this.#states.delete(event.key);
  }

  beginSnapshot(): void {
    this.#unseen = new Set(this.#states.keys());
  }

  /** Records one page of a snapshot. Returns a put event for each key that is new or has changed. */
  recordSnapshotPage(entries: readonly SnapshotEntry[]): WatchEvent[] {
    return entries.flatMap((json) => {
      const { key, mod_revision: changedAt = 0 } = json;
      const state = stateOf(json);
      // Any different state counts, not only a newer one, because a restore can take a key back to
      // an older value.
      const isNewOrChanged = changedAt > this.#since && state !== this.#states.get(key);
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
    // `since` applies only to the first snapshot.
    this.#since = 0;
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
