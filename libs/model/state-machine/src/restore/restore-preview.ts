/**
 * What a restore is going to do to one namespace. Each `DefinitionKind` can check this preview
 * before anything is changed.
 */
import type { NewValue } from '../keys/key-change.ts';

export interface RestorePreview {
  /** The restore replaces the keys with this prefix. */
  readonly prefix: Uint8Array;
  /** Yields what the restore changes. The early steps run first, and the others in any order. */
  steps(): AsyncIterable<PreviewedStep>;
  /** About the most steps that there are. */
  readonly stepsMax: number;
  /** Yields the keys under `prefix` that will have the backup's content, whether or not they change. */
  writtenKeys(prefix: Uint8Array): AsyncIterable<PreviewedKey>;
  /** An upper bound on the number of keys that `writtenKeys` yields. */
  writtenKeysMax(prefix: Uint8Array): number;
  /**
   * Yields the keys under `prefix` that the cluster has now. `stays` is true if the restore leaves
   * the key in place, because it has a lease or is outside the restored range.
   */
  presentKeys(prefix: Uint8Array): AsyncIterable<PreviewedKey & { readonly stays: boolean }>;
}

/** Keys that change at once. */
export interface PreviewedStep {
  /** An early step makes no key larger, and adds none. */
  readonly isEarly: boolean;
  readonly changes: readonly PreviewedChange[];
}

/** A size is undefined if the key is absent. */
export interface PreviewedChange {
  readonly key: Uint8Array;
  readonly before: ContentSize | undefined;
  readonly after: ContentSize | undefined;
}

interface ContentSize {
  readonly valueBytes: number;
  readonly tagBytes: number;
}

/** Returns the values of a key that no other key may have at the same time. */
export type UniqueValues = (key: PreviewedKey) => readonly string[];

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
