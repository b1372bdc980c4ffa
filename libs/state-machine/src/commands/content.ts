/** The value of a key and its attributes. A put replaces all of them. */
import type { Tag } from './write.ts';

export interface Content {
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly tags: readonly Tag[];
  /**
   * In ms, 1..2^53-1: the key expires at log time + ttl. `keep`: the present expiry of the key stays,
   * whether a time or a lease.
   */
  readonly ttlMs: number | 'keep' | undefined;
  /** Coding of the stored value, as in HTTP's Content-Encoding. */
  readonly contentEncoding?: string | undefined;
  /** The key expires with this lease. Then it has no time to live. */
  readonly lease?: number | undefined;
}
