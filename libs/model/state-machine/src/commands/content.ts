/** The value of a key and its attributes. A put replaces all of them. */
import type { LogTimeMs, Revision } from '@kvstore/std';
import type { Tag } from './write.ts';

export interface Content {
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly tags: readonly Tag[];
  /**
   * In ms, 1..2^53-1: the key expires at log time + ttl. `keep`: the key keeps its current expiry
   * time or lease.
   */
  readonly ttlMs: number | 'keep' | undefined;
  /** Coding of the stored value, as in HTTP's Content-Encoding. */
  readonly contentEncoding?: string | undefined;
  /** The id of a lease with which the key expires. A key with a lease has no time to live of its own. */
  readonly lease?: number | undefined;
  /** Set only by a restore, in place of a time to live and a lease. */
  readonly restored?: RestoredMetadata | undefined;
  /**
   * Set only by a restore or a mirror's full copy: the key's create revision in the original store.
   * The key gets it even if it exists, so that the order of creation survives the copy.
   */
  readonly keptCreateRevision?: Revision | undefined;
}

/** The version and the times that a key has in a backup. */
export interface RestoredMetadata {
  /** A new key gets this version. A key that already exists gets `max(current version, this version) + 1`. */
  readonly version: number;
  readonly createdAt: LogTimeMs;
  readonly updatedAt: LogTimeMs;
  readonly expiresAt: LogTimeMs | undefined;
}

/**
 * The create revision of a key after `content` is written at `revision`. `current` is undefined for
 * a new key. The result is never above `revision`, so keys that are created later sort after it.
 */
export function createRevisionAfter(
  { keptCreateRevision: kept }: Pick<Content, 'keptCreateRevision'>,
  current: Revision | undefined,
  revision: Revision,
): Revision {
  if (kept === undefined) return current ?? revision;
  return kept < revision ? kept : revision;
}
