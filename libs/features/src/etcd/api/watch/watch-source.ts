/** The interface through which a watch stream reads the store. */
import type { GetResult, KvEntry, Watch, WatchRange } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { WatchMemory, WatchOutput } from '@kvstore/service';
import type { Change } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';

export interface History {
  readonly kind: 'history';
  /** For a watch, this comes from a linearizable read. */
  readonly currentRevision: Revision;
  /** The oldest revision from which a watch can start. */
  readonly oldest: Revision;
}

export interface WatchSource {
  readonly namespace: string;
  readonly memory: WatchMemory;
  history(): Promise<History | Failure>;
  /**
   * Opens a watch on the changes after revision `after`. `output` is not called before this method
   * returns.
   */
  watch(range: WatchRange, after: Revision, output: WatchOutput): Watch | Failure;
  /** The key as it was before a change. */
  readPrevious(change: Change): Promise<GetResult>;
  /** Reads the value of an entry that is stored in chunks. */
  value(entry: KvEntry): Promise<Uint8Array | Failure>;
}
