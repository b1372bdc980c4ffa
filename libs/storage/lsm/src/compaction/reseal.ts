/**
 * A segment file is encrypted with a data key. The manifest stores that key, wrapped (encrypted)
 * with a master key. A reseal brings all files under the current master key, and these are the
 * compactor's helpers for it.
 *
 * Unencrypted files are rewritten. For encrypted files, only the wrapped data key in the manifest
 * is replaced. Both steps use ordinary manifest commits, so a crash loses nothing.
 */
import type { SegmentMetadata } from '../segment/segment-metadata.ts';

/**
 * Wraps a data key with the current master key. Resolves to undefined if it already uses that
 * master key.
 */
export type Rewrap = (dataKey: Uint8Array) => Promise<Uint8Array | undefined>;

export function isPlain({ dataKey }: SegmentMetadata): boolean {
  return dataKey === undefined;
}

/** Replacements for data keys. Rewrapping may be slow, so it is done outside of compactions. */
export class RewrappedKeys {
  /**
   * Maps each old wrapped key, as comma-separated bytes, to its replacement. The value is undefined
   * if the key already uses the current master key.
   */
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

  /** Returns the segments whose key is replaced, each with its new key. */
  applyTo(segments: readonly SegmentMetadata[]): readonly SegmentMetadata[] {
    return segments.flatMap((segment) => {
      const dataKey = segment.dataKey && this.#keys.get(segment.dataKey.join());
      return dataKey === undefined ? [] : [{ ...segment, dataKey }];
    });
  }
}
