/** What a watch asks of the store, and the callbacks that receive the answers. */
import type { JsonEvent } from './events.ts';

/** The position of a page within a snapshot, which delivers the current keys as PUT events. */
export interface SnapshotPageFlags {
  readonly first?: boolean;
  readonly last?: boolean;
}

export interface Subscription {
  /** The fields of the request that say what is watched. */
  readonly selector: object;
  readonly namespace: string;
  /** Whether events include the key's previous entry. */
  readonly includesPrevious: boolean;
  /** Changes after this revision are delivered. If undefined, the watch starts from now. */
  fromRevision: number | undefined;
  /** If true, `fromRevision` is not sent, so the store begins each attempt with a snapshot. */
  skipsHistory?: boolean;
  /** The id of the store that `fromRevision` belongs to. Older gateways do not report one. */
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
