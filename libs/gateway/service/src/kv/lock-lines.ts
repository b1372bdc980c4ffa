/**
 * Lets the requests that wait for one lock take turns. Only the first of a line tries to take a lock
 * that was released. Otherwise each release would make all of them write to the log.
 *
 * Turns only save work: the store decides who holds a lock.
 */
import { mapKeyOf } from '@kvstore/cluster-client';
import type { Lock } from './lock-steps.ts';

export interface PlaceInLine {
  /** Resolves when this request becomes the first. Undefined while it is the first. */
  turn(): Promise<void> | undefined;
  leave(): void;
}

export class LockLines {
  /** The turns of each lock, in the order of arrival. */
  readonly #lines = new Map<string, Set<PromiseWithResolvers<void>>>();

  join({ namespace, key }: Lock): PlaceInLine {
    const name = `${namespace} ${mapKeyOf(key)}`;
    const line = this.#lines.get(name) ?? new Set();
    const own = Promise.withResolvers<void>();
    this.#lines.set(name, line.add(own));
    const first = () => line.values().next().value;
    return {
      turn: () => (first() === own ? undefined : own.promise),
      leave: () => {
        line.delete(own);
        if (line.size === 0) this.#lines.delete(name);
        else first()?.resolve();
      },
    };
  }
}
