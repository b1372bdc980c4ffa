/**
 * What a reseal asks of compactions: to rewrite files in plain text, and to list encrypted ones with
 * their rewrapped keys. Both only change the manifest by ordinary commits, so a crash loses nothing.
 */
import type { SegmentMetadata } from '../segment/segment-metadata.ts';

/** The same data key under the current master key. Undefined: it is under that one already. */
export type Rewrap = (dataKey: Uint8Array) => Promise<Uint8Array | undefined>;

export function isPlain({ dataKey }: SegmentMetadata): boolean {
  return dataKey === undefined;
}

/** Replacements for data keys. Asking for them may take long, so compactions do not wait for it. */
export class RewrappedKeys {
  /** By the bytes of the old key. */
  readonly #keys = new Map<string, Uint8Array | undefined>();

  /** Calls `rewrap` once for each key of the segments. */
  static async of(segments: readonly SegmentMetadata[], rewrap: Rewrap): Promise<RewrappedKeys> {
    const rewrapped = new RewrappedKeys();
    for (const { dataKey } of segments) {
      if (dataKey === undefined || rewrapped.#keys.has(dataKey.join())) continue;
      rewrapped.#keys.set(dataKey.join(), await rewrap(dataKey));
    }
    return rewrapped;
  }

  /** Those of the segments whose key is replaced, with the new key. */
  applyTo(segments: readonly SegmentMetadata[]): readonly SegmentMetadata[] {
    return segments.flatMap((segment) => {
      const dataKey = segment.dataKey && this.#keys.get(segment.dataKey.join());
      return dataKey === undefined ? [] : [{ ...segment, dataKey }];
    });
  }
}
