/**
 * A snapshot of this storage that another storage reads: the manifest and the segments at one
 * moment. They never change.
 */
import { assert, type LogPosition } from '@kvstore/std';
import type { SegmentStore } from '../segment/segment-store.ts';
import type { ManifestState } from '../version/manifest.ts';
import { encodeSnapshotManifest } from './snapshot-manifest.ts';

export class HeldSnapshot {
  readonly manifest: Uint8Array;
  readonly #state: ManifestState;
  readonly #segments: SegmentStore;
  readonly #onReleased: () => void;
  #isReleased = false;

  constructor(state: ManifestState, segments: SegmentStore, onReleased: () => void) {
    this.#state = state;
    this.#segments = segments;
    this.#onReleased = onReleased;
    this.manifest = encodeSnapshotManifest(state);
  }

  get position(): LogPosition {
    return this.#state.position;
  }

  /** Sizes of the files, in the order of the manifest. */
  get files(): readonly number[] {
    return this.#state.segments.map(({ bytes }) => bytes);
  }

  /** True after `release`, or after the store was replaced. A released snapshot cannot be read. */
  get isReleased(): boolean {
    return this.#isReleased;
  }

  /**
   * The result is shorter than `length` only at the end of the file. The caller owns it. Rejects
   * with `SegmentError`.
   */
  async read(fileIndex: number, offset: number, length: number): Promise<Uint8Array> {
    const segment = this.#state.segments[fileIndex];
    assert(
      segment !== undefined && !this.#isReleased,
      'the snapshot must still be held, and must have the requested file',
    );
    return this.#segments.read(segment, offset, length);
  }

  /** Calling it again has no effect. */
  release(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#onReleased();
  }
}
