/** Receives the changes of a watch. Each protocol has an implementation. */
import type { WatchedRevision } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import type { Before } from './shown-revision.ts';

export interface WatchOutput {
  /** The first call. Changes after `revision` follow. All revisions are of the store with this id. */
  open(revision: Revision, store?: string): void;
  /** Takes the changes of a revision. False: no further ones until `resume` is called. */
  changes(revision: WatchedRevision, before?: Before): boolean;
  /** All changes up to `revision` were passed on. */
  progress(revision: Revision): void;
  /**
   * The last call. `delivered` is the last revision up to which everything was passed on. Undefined: the
   * watch never opened.
   */
  end(why: Failure, delivered: Revision | undefined): void;
}
