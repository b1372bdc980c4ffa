/**
 * A compaction mark is the revision up to which an etcd client has compacted a namespace. Setting a
 * mark deletes no data, because all namespaces share one history, which only the store's retention
 * trims. The mark only makes etcd reads and watches below it fail, as they would in etcd.
 *
 *   stored as: namespace → u64 revision
 *
 * Invariant: a mark never decreases.
 */
import type { Revision } from '@kvstore/std';
import { isNamespace } from '../command-validity.ts';
import { readU64, u64Bytes } from '../records/fixed-fields.ts';
import { compactionMarkKey } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import { type Rejected, rejected, RejectCode } from '../outcomes/outcome.ts';
import type { SystemState } from '../system-state.ts';

export class CompactionMarks {
  readonly #store: OrderedStore;
  readonly #state: SystemState;

  constructor(store: OrderedStore, state: SystemState) {
    this.#store = store;
    this.#state = state;
  }

  /**
   * The first revision whose changes can be watched. Retention has dropped the changes up to and
   * including the revision `watermark`.
   */
  oldestWatchableRevision(namespace: string): Revision {
    return Math.max(this.#markOf(namespace) ?? 0, this.#state.watermark + 1) as Revision;
  }

  /** Why the namespace cannot be read at this revision. Undefined if it can. */
  refusalOfRead(namespace: string, requestedRevision: number): Rejected | undefined {
    if (requestedRevision > this.#state.revision)
      return this.#futureRevisionRejection(requestedRevision);
    // Reads have the same lower bound as watches, except that the current revision is always
    // readable.
    const oldestReadable = Math.min(this.#state.revision, this.oldestWatchableRevision(namespace));
    return requestedRevision < oldestReadable ? this.#compactedRejection(namespace) : undefined;
  }

  /** Moves the mark to `requestedRevision`, or returns the reason why it cannot move. */
  advanceMark(namespace: string, requestedRevision: Revision): Rejected | undefined {
    const { revision, watermark } = this.#state;
    if (requestedRevision > revision) return this.#futureRevisionRejection(requestedRevision);
    const mark = this.#markOf(namespace);
    const isAlreadyCompacted = mark !== undefined && requestedRevision <= mark;
    // A watermark of 0 means that retention has dropped nothing.
    const isDroppedByRetention = watermark > 0 && requestedRevision <= watermark;
    if (isAlreadyCompacted || isDroppedByRetention) return this.#compactedRejection(namespace);
    this.#store.put(compactionMarkKey(namespace), u64Bytes(requestedRevision));
    return undefined;
  }

  #markOf(namespace: string): number | undefined {
    const stored = isNamespace(namespace)
      ? this.#store.get(compactionMarkKey(namespace))
      : undefined;
    return stored && readU64(stored, 0);
  }

  #futureRevisionRejection(requestedRevision: number): Rejected {
    const { revision } = this.#state;
    const detail = `revision ${requestedRevision} is above the present one, ${revision}`;
    return rejected(RejectCode.futureRevision, revision, detail);
  }

  #compactedRejection(namespace: string): Rejected {
    const oldest = this.oldestWatchableRevision(namespace);
    const detail = `the namespace ${namespace} is compacted up to revision ${oldest}`;
    // The rejection carries the oldest revision in its `modRevision` field. `version` is only a
    // placeholder.
    const actual = { modRevision: oldest, version: 0 };
    return rejected(RejectCode.revisionCompacted, this.#state.revision, detail, actual);
  }
}
