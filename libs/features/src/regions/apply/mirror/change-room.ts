/**
 * Decides how many changes from another store are written in one revision. The work limit bounds
 * what applying one command may take, in bytes. A client's write above that limit is refused. These
 * changes cannot be refused, because the other store has already committed them. So those that do
 * not fit are left for a later revision.
 */
import {
  changeWork,
  isNamespace,
  type Keyspace,
  type MirroredChange,
} from '@kvstore/state-machine';
import { toNewValue } from './apply-changes.ts';

export class ChangeBatch {
  /** The changes that fit, in order. The first one always does. */
  readonly changes: MirroredChange[] = [];
  readonly #keyspace: Keyspace;
  #workLeft: number;

  constructor(keyspace: Keyspace, workMax: number) {
    this.#keyspace = keyspace;
    this.#workLeft = workMax;
  }

  /** Accepts the leading changes that fit, and returns the rest. */
  acceptWhileFitting(offered: readonly MirroredChange[]): readonly MirroredChange[] {
    for (const [index, change] of offered.entries()) {
      const fits = this.#chargeAndCheckFit(change);
      if (!fits) return offered.slice(index);
      this.changes.push(change);
    }
    return [];
  }

  #chargeAndCheckFit(change: MirroredChange): boolean {
    const [first] = this.changes;
    if (first === undefined || !this.#keyspace.work.isEnforced) return true;
    // The first change's work is computed only now, because most revisions have a single change and
    // never need it.
    if (this.changes.length === 1) this.#workLeft -= this.#workOf(first);
    this.#workLeft -= this.#workOf(change);
    return this.#workLeft >= 0;
  }

  #workOf(change: MirroredChange): number {
    const keyspace = this.#keyspace;
    const { namespace, key } = change;
    // A change with an invalid namespace fails validation and is never written, so it takes no
    // work.
    if (!isNamespace(namespace)) return 0;
    const loadedKey = keyspace.peek(namespace, key);
    if (change.kind === 'delete') return changeWork(keyspace, loadedKey, undefined);
    const content = toNewValue(change.content, change.content.expiresAt);
    const earliestExpiry = Math.min(
      loadedKey.live?.expiresAt ?? Infinity,
      change.content.expiresAt ?? Infinity,
    );
    if (earliestExpiry > keyspace.logTime) return changeWork(keyspace, loadedKey, content);
    // The old or the new value has expired. Count a removal plus a fresh write, because an expired
    // key loses all its index rows, even those that the new value adds back.
    const absentKey = keyspace.loadFromRecord(namespace, key, undefined);
    const removalWork = changeWork(keyspace, loadedKey, undefined);
    const freshWriteWork = changeWork(keyspace, absentKey, content);
    return removalWork + freshWriteWork;
  }
}
