/**
 * Reads revisions that do not fit in one response, for watchers that are catching up. Revisions are
 * assembled one at a time. Watchers waiting for the same revision and range share the result.
 */
import { type Failure, isFailure } from '@kvstore/contract';
import type { Change, ChangePosition, ChangesQuery } from '@kvstore/state-machine';
import { type Revision, Semaphore } from '@kvstore/std';
import type { QueryAnswer } from '../kv-cluster.ts';
import { changesQuery, rangeName, type WatcherQuery, type WatchRange } from './watch-range.ts';
import { WatchedRevision } from './watched-revision.ts';

type Read = (query: WatcherQuery) => Promise<QueryAnswer<ChangesQuery>>;

interface Pending {
  /** One callback per watcher, which returns whether it is still waiting. */
  readonly waiters: (() => boolean)[];
  readonly result: Promise<WatchedRevision | Failure | undefined>;
}

export class LargeRevisions {
  readonly #read: Read;
  readonly #mutex = new Semaphore(1);
  readonly #pending = new Map<string, Pending>();

  constructor(read: Read) {
    this.#read = read;
  }

  /**
   * Reads all changes of `revision` in `range`. `isStillWaiting` tells whether the calling watcher still
   * needs the result. Resolves to undefined if the read was abandoned, because no watcher needed it
   * any more.
   */
  read(range: WatchRange, revision: Revision, isStillWaiting: () => boolean): Pending['result'] {
    const key = `${revision} ${rangeName(range)}`;
    const pending = this.#pending.get(key);
    if (pending !== undefined) {
      pending.waiters.push(isStillWaiting);
      return pending.result;
    }
    const waiters = [isStillWaiting];
    const result = this.#mutex
      .run(() => this.#assemble(range, revision, waiters))
      .finally(() => this.#pending.delete(key));
    this.#pending.set(key, { waiters, result });
    return result;
  }

  async #assemble(
    range: WatchRange,
    revision: Revision,
    waiters: Pending['waiters'],
  ): Promise<WatchedRevision | Failure | undefined> {
    const changes: Change[] = [];
    // `taken` is the number of the revision's changes that have been passed already.
    let position: ChangePosition = { revision, taken: 0 };
    while (position.revision === revision) {
      if (!waiters.some((isStillWaiting) => isStillWaiting())) return undefined;
      const answer = await this.#read(changesQuery(range, position));
      if (isFailure(answer)) return answer;
      // The last response may also contain changes of later revisions.
      for (const change of answer.result.changes) {
        if (change.record.modRevision === revision) changes.push(change);
      }
      position = answer.result.next;
    }
    return new WatchedRevision(revision, changes);
  }
}
