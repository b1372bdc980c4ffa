/**
 * Builds a segment file in memory, and a value file if the segment has large values. Both use
 * version 2 of the file format (`segment-layout.ts`).
 */
import { createHash } from 'node:crypto';
import type { SegmentOptions, SegmentProperties, SegmentSinks } from '@kvstore/lsm';
import type { DutyCycle } from './duty-cycle.ts';
import { SegmentBlobWriter, type FilePiece } from './segment-blob-writer.ts';

export interface SegmentContent {
  /**
   * The file in pieces of 1 MiB, each in its own buffer, so that they can be transferred to another
   * thread.
   */
  readonly pieces: readonly FilePiece[];
  readonly sha256: string;
}

export interface BuiltSegment extends SegmentContent {
  readonly properties: SegmentProperties;
}

/** The bytes hashed per step, which takes a fraction of a millisecond. */
const HASH_STEP_BYTES = 256 * 1024;

export class SegmentFiles implements SegmentSinks {
  readonly segment: SegmentBlobWriter;
  readonly #options: SegmentOptions;
  readonly #duty: DutyCycle;
  readonly #secret: Uint8Array | undefined;
  #values: SegmentBlobWriter | undefined;

  /** `duty` throttles the work by pausing it at intervals. With `secret`, the files are encrypted. */
  constructor(options: SegmentOptions, duty: DutyCycle, secret: Uint8Array | undefined) {
    this.segment = new SegmentBlobWriter(options.compression, duty, secret);
    this.#secret = secret;
    this.#options = options;
    this.#duty = duty;
  }

  createValueWriter(): SegmentBlobWriter {
    const { compression } = this.#options.values ?? this.#options;
    return (this.#values = new SegmentBlobWriter(compression, this.#duty, this.#secret));
  }

  /**
   * Finishes the segment file, and its value file if there is one. `properties` describes them in
   * that order.
   */
  finish(properties: readonly SegmentProperties[]): readonly BuiltSegment[] {
    const writers = this.#values === undefined ? [this.segment] : [this.segment, this.#values];
    return properties.map((each, n) => ({
      properties: each,
      ...withSha256((writers[n] as SegmentBlobWriter).finish(), this.#duty),
    }));
  }
}

export function withSha256(pieces: readonly FilePiece[], duty: DutyCycle): SegmentContent {
  const hash = createHash('sha256');
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at += HASH_STEP_BYTES) {
      hash.update(piece.subarray(at, at + HASH_STEP_BYTES));
      duty.pauseIfDue();
    }
  }
  return { pieces, sha256: hash.digest('hex') };
}
