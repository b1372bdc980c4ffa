/**
 * A watch as its caller sees it. In this file, a sink is the caller's `WatchSink`, which receives
 * the changes. It is unrelated to the sinks of the change feed.
 */
import type { Failure } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import type { Consistency } from '../consistency.ts';
import type { WatchRange } from './watch-range.ts';
import type { WatchedRevision } from './watched-revision.ts';

/**
 * The result of `WatchSink.deliver`, which is given the changes of one revision. `true`: accepted,
 * and the sink wants more. `false`: accepted, but the sink is now full. 'declined': not accepted,
 * so the revision will be delivered again. After `false` or 'declined', delivery pauses until
 * `resume` is called.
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
  /** With `eventual`, a region that is not the primary serves the watch too. */
  readonly consistency?: Consistency | undefined;
  /** True if this watch replaces one of the same request, which has reached `after`. */
  readonly isWithinWatch?: boolean;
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
