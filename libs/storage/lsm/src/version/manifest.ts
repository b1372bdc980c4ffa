/**
 * The port to the manifest: the durable list of live segments, and the log position up to which
 * they are complete.
 */
import type { LogPosition } from '@kvstore/std';
import type { SegmentMetadata } from '../segment/segment-metadata.ts';

/**
 * The manifest's format, numbered separately from that of segments. Manifest format 2 is from the
 * first release, and supports only level 0 and segment format 1. Manifest format 3 adds deeper
 * levels, segment format 2 and `historyFrom`.
 */
export type ManifestFormat = 2 | 3;

export interface ManifestState {
  /**
   * Sorted by level. Level 0 and value files are then sorted by id, newest last, and the other
   * levels by key.
   */
  readonly segments: readonly SegmentMetadata[];
  /** The last entry whose effects are all in live segments. */
  readonly position: LogPosition;
  readonly format: ManifestFormat;
  /**
   * Compactions may have dropped history below this revision. These segments must therefore not be
   * served with a state that claims older revisions are readable. 0 in format 2.
   */
  readonly historyFrom: number;
}

/** A change to the current state. Omitted fields stay unchanged. */
export interface ManifestEdit {
  /**
   * The ids of the segments to remove. They are removed before `added` is added, so a segment can
   * move to another level.
   */
  readonly removed: readonly number[];
  readonly added: readonly SegmentMetadata[];
  readonly position?: LogPosition;
  /** Raises the format. It never falls again, except by `replace`. */
  readonly format?: 3;
  /** Ignored if lower than the state's current `historyFrom`. */
  readonly historyFrom?: number;
}

export interface Manifest {
  /**
   * Applies the edit to the current state in one transaction. Durable when it resolves. Calls may
   * overlap: they are applied one after another.
   *
   * Rejects with `ManifestError` or `InvariantError` if the process must stop. After other errors
   * the state is the old one or the new one. The same edit must then be retried until it succeeds,
   * and takes effect only once.
   */
  commit(edit: ManifestEdit): Promise<void>;
  /**
   * Replaces the whole state. Durable when it resolves. Rejects like `commit`; after a retryable
   * error, the old state is still there.
   */
  replace(state: ManifestState): Promise<void>;
  /** Erases all traces of earlier states from the manifest's files. Rejects like `commit`. */
  vacuum(): Promise<void>;
  close(): Promise<void>;
}
