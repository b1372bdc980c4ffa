/** A watch as its caller sees it. */
import type { Failure } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import type { WatchRange } from './watch-range.ts';
import type { WatchedRevision } from './watched-revision.ts';

/**
 * True if the sink wants more. False means that it accepted this revision but is now full.
 * 'declined' means that it did not accept the revision, which will be delivered again. In both of
 * these cases delivery pauses until `resume` is called.
 */
export type Delivered = boolean | 'declined';

export interface WatchSink {
  /** The first call: changes above `revision` follow. */
  open(revision: Revision): void;
  deliver(revision: WatchedRevision): Delivered;
  /**
   * The last call. Everything up to `delivered` was sent, so that another watch can continue there.
   * `delivered` is undefined if the watch never opened.
   */
  end(why: Failure, delivered: Revision | undefined): void;
}

export interface WatchRequest {
  readonly range: WatchRange;
  /** Deliver changes after this revision. Defaults to the current revision. */
  readonly after: Revision | undefined;
  /** Timeout for opening the watch. */
  readonly timeoutMs: number;
  /** If true, the watch keeps trying to open during an outage, and `timeoutMs` limits each attempt. */
  readonly waitsForStore?: boolean;
}

/** The caller's handle to a watch. */
export interface Watch {
  /** All changes up to this revision were delivered. Undefined until the watch opens. Never decreases. */
  readonly delivered: Revision | undefined;
  /** Resumes delivery after `deliver` returned false or 'declined'. */
  resume(): void;
  /** Closes the watch. The sink gets no further calls. */
  close(): void;
}
