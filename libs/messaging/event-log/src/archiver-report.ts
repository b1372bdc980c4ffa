/**
 * The archiver's events and status, for log lines, metrics and health. The archiver writes the
 * committed log to JetStream, with one stream for each epoch.
 */
import type { LogIndex } from '@kvstore/std';
import type { Loss } from './inspection.ts';
import type { StreamErrorKind } from './stream-error.ts';

/** Reported once per cause, not per attempt. */
export type ArchiverEvent =
  | { readonly kind: 'stream-created'; readonly epoch: number; readonly stream: string }
  /** The stream of an earlier leader is continued. */
  | {
      readonly kind: 'stream-continued';
      readonly epoch: number;
      readonly stream: string;
      readonly next: LogIndex;
    }
  /** The epoch of this stream has ended. */
  | { readonly kind: 'stream-deleted'; readonly epoch: number; readonly stream: string }
  /**
   * Streams of former epochs cannot be deleted, so the archive grows. Reported again only after a
   * success.
   */
  | { readonly kind: 'streams-stay'; readonly error: StreamErrorKind; readonly detail: string }
  /** The stream was lost, so the log is archived again in the stream of the next epoch. */
  | { readonly kind: 'stream-lost'; readonly epoch: number; readonly loss: Loss }
  | { readonly kind: 'unavailable'; readonly error: StreamErrorKind; readonly detail: string }
  | { readonly kind: 'available' };

export const ArchiverPhase = {
  stopped: 'stopped',
  /** This node is not the leader. */
  idle: 'idle',
  /** Beginning an epoch, or inspecting the end of its stream. */
  opening: 'opening',
  archiving: 'archiving',
  /**
   * The stream is damaged. The next epoch begins when that is confirmed and the rate limit on new
   * epochs allows it.
   */
  lost: 'lost',
  unavailable: 'unavailable',
} as const;
export type ArchiverPhase = (typeof ArchiverPhase)[keyof typeof ArchiverPhase];

export interface ArchiverStatus {
  readonly phase: ArchiverPhase;
  /** The epoch in effect. 0 while this node does not lead, or before the first epoch. */
  readonly epoch: number;
  /** The last entry that the epoch's stream acknowledged. 0: none, or not known. */
  readonly archivedIndex: LogIndex;
  /** Entries that are committed and not archived. 0 while this node does not lead. */
  readonly lagEntries: number;
  /** Size of the stream to which this node appends. 0 while it does not lead. */
  readonly streamBytes: number;
}

export interface ArchiverCounters {
  messages: number;
  entries: number;
  /** The total size of the frames that were appended to the streams. */
  bytes: number;
  /** How often the archiver has checked whether a stream is intact, and where it ends. */
  inspections: number;
  /** Appends that did not land at the expected end of the stream. */
  misplaced: number;
  /** Streams that were given up as lost (the event `stream-lost`). */
  losses: number;
  epochsBegun: number;
  /** Deleted streams of former epochs. */
  deleted: number;
  readonly errors: Map<StreamErrorKind, number>;
}
