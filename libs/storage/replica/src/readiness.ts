/** Decides what a replica may do with its data. Each degree of readiness implies the one before. */
import type { AppliedState } from './applied-state.ts';
import type { Fence } from './fence.ts';
import type { KnownCluster } from './known-cluster.ts';

export class Readiness {
  isStopped = false;
  readonly #cluster: KnownCluster;
  readonly #state: AppliedState;
  readonly #fence: Fence;

  constructor(cluster: KnownCluster, state: AppliedState, fence: Fence) {
    this.#cluster = cluster;
    this.#state = state;
    this.#fence = fence;
  }

  /** False after a stop, and while the store holds untrusted data or is being replaced. */
  get allowsAccess(): boolean {
    return !this.isStopped && this.#fence.allowsAccess;
  }

  /** Whether entries are applied, and the state machine may be read. */
  get acceptsEntries(): boolean {
    return this.#cluster.ownsData && !this.#state.isStale && this.allowsAccess;
  }

  /** Whether missing entries are pulled, as they are while a rebuilt store catches up. */
  get allowsPulling(): boolean {
    return this.acceptsEntries && this.#fence.allowsPulling;
  }

  /** Whether reads are answered. */
  get isServing(): boolean {
    return this.acceptsEntries && this.#fence.allowsServing;
  }
}
