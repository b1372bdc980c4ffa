/**
 * What a restore is going to do to one namespace. Each `DefinitionKind` can check this preview
 * before anything is changed.
 */
import type { NewValue } from '../keys/key-change.ts';

export interface RestorePreview {
  /** The restore replaces the keys with this prefix. */
  readonly prefix: Uint8Array;
  /** Yields the keys under `prefix` that the restore will write. */
  writtenKeys(prefix: Uint8Array): AsyncIterable<PreviewedKey>;
  /** An upper bound on the number of keys that `writtenKeys` yields. */
  writtenKeysMax(prefix: Uint8Array): number;
  /**
   * Yields the keys under `prefix` that the cluster has now. `stays` is true if the restore leaves
   * the key in place, because it has a lease or is outside the restored range.
   */
  presentKeys(prefix: Uint8Array): AsyncIterable<PreviewedKey & { readonly stays: boolean }>;
}

export interface PreviewedKey {
  readonly key: Uint8Array;
  readonly record: Pick<NewValue, 'value' | 'tags' | 'contentEncoding' | 'chunks'>;
}

/**
 * A reason why a restore would fail. It names no key, because the user who runs the restore may not
 * have read permission.
 */
export interface RestoreObstacle {
  readonly cause: string;
  readonly remedy: string;
}
