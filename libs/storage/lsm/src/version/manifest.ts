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
   * Sorted by level. Segments of level 0 are sorted by id, newest last, and so are value files
   * (segments that hold large values). Segments of deeper levels are sorted by key.
   */
  readonly segments: readonly SegmentMetadata[];
  /** The last entry whose effects are all in live segments. */
  readonly position: LogPosition;
  readonly format: ManifestFormat;
  /**
   * Compactions may have dropped history below this revision. So the state machine that reads these
   * segments must not treat older revisions as readable. Always 0 in manifest format 2.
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
  /** Raises the format. Only `Manifest.replace` can lower the format again. */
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
