/**
 * Lets equal queries load their windows one at a time, and share the result if they open at the same
 * revision. Side by side, each would hold a partial window of its own.
 */
import type { Revision } from '@kvstore/std';
import type { Window } from './window.ts';

export interface LoadTurn {
  /** The window of this revision, if an earlier turn has loaded it. */
  readonly loaded: Window | undefined;
  /** Lets the next load begin. Later calls have no effect. */
  end(loaded?: Window): void;
}

interface WaitingLoad {
  readonly revision: Revision;
  readonly begin: (turn: LoadTurn) => void;
}

export class WindowLoads {
  /** The loads that wait behind the current one of each query. */
  readonly #waiting = new Map<string, Set<WaitingLoad>>();

  turn(query: string, revision: Revision): Promise<LoadTurn> {
    const waiting = this.#waiting.get(query);
    if (waiting !== undefined) return new Promise((begin) => waiting.add({ revision, begin }));
    this.#waiting.set(query, new Set());
    return Promise.resolve(this.#begin(query, revision));
  }

  #begin(query: string, revision: Revision): LoadTurn {
    let hasEnded = false;
    const end = (loaded?: Window): void => {
      if (hasEnded) return;
      hasEnded = true;
      const waiting = this.#waiting.get(query) as Set<WaitingLoad>;
      for (const load of loaded === undefined ? [] : waiting) {
        if (load.revision !== revision) continue;
        waiting.delete(load);
        load.begin({ loaded, end: () => undefined });
      }
      const [next] = waiting;
      if (next === undefined) return void this.#waiting.delete(query);
      waiting.delete(next);
      next.begin(this.#begin(query, next.revision));
    };
    return { loaded: undefined, end };
  }
}
