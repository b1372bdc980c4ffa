/** The value of a key and its attributes. A put replaces all of them. */
import type { LogTimeMs } from '@kvstore/std';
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
  /** The key expires with this lease. Then it has no time to live. */
  readonly lease?: number | undefined;
  /** Set only by a restore, in place of a time to live and a lease. */
  readonly restored?: RestoredMetadata | undefined;
}

/** The version and the times that a key has in a backup. */
export interface RestoredMetadata {
  /** If the key already exists, it gets the higher of its current version and this one, plus one. */
  readonly version: number;
  readonly createdAt: LogTimeMs;
  readonly updatedAt: LogTimeMs;
  readonly expiresAt: LogTimeMs | undefined;
}
