/** What a watch asks of the store, and the callbacks that receive the answers. */
import type { JsonEvent } from './events.ts';

/** The interval at which the gateway sends progress messages, unless a request asks for a shorter one. */
export const PROGRESS_MS = 5_000;

/** The position of a page within a snapshot, which delivers the current keys as PUT events. */
export interface SnapshotPageFlags {
  readonly first?: boolean;
  readonly last?: boolean;
}

export interface Subscription {
  /** Returns the fields of the request. It is called for each attempt, which may resume elsewhere. */
  request(): object;
  /** The id of the store that has first accepted the subscription. */
  storeId: string | undefined;
  /** True once a gateway has accepted the watch. */
  hasBegun: boolean;
  /** Called when the watch has started or resumed. The changes after `revision` follow. */
  onSubscribed(revision: number): void;
  onChange(revision: number, events: readonly JsonEvent[], snapshot?: SnapshotPageFlags): void;
  /** Called when there are no further changes up to this revision. */
  onProgress(revision: number): void;
  /** Called when delivery stops until the next `onSubscribed`. May be called repeatedly. */
  onInterrupted?(): void;
  /** Called with a `KvError`, or with the error that the token function has thrown. */
  onFailure(error: unknown): void;
}
