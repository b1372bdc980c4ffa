/** A watch as its caller sees it. */
import type { Failure } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import type { WatchRange } from './watch-range.ts';
import type { WatchedRevision } from './watched-revision.ts';

/**
 * True: the sink wants more. Otherwise it gets nothing until `resume` is called. After false the revision counts as
 * delivered, and after 'declined' it comes again.
 */
export type Delivered = boolean | 'declined';

export interface WatchSink {
  /** The first call: changes above `revision` follow. */
  open(revision: Revision): void;
  deliver(revision: WatchedRevision): Delivered;
  /** The last call. Everything up to `delivered` was sent, so that another watch can continue there; undefined: it never opened. */
  end(why: Failure, delivered: Revision | undefined): void;
}

export interface WatchRequest {
  readonly range: WatchRange;
  /** Changes above it; undefined: above the present one. */
  readonly after: Revision | undefined;
  /** Until it is open. */
  readonly timeoutMs: number;
  /** During an outage it keeps trying to open, and `timeoutMs` limits each attempt. */
  readonly waitsForStore?: boolean;
}

/** What the caller holds. */
export interface Watch {
  /** Everything up to it was delivered; undefined before it opened. It never goes back. */
  readonly delivered: Revision | undefined;
  /** After `deliver` did not return true. */
  resume(): void;
  /** The sink is not called any more. */
  close(): void;
}
