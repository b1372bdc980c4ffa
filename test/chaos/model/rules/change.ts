/** A change of one key, as the store reports it. */
import type { Entry } from '@kvstore/testing';

export interface StoredEntry extends Entry {
  readonly key: string;
  readonly lease: number | undefined;
  /** The log time at which it was written. */
  readonly writtenAtMs: number;
  /** Undefined without a time to live, and with a lease. */
  readonly expiresAtMs: number | undefined;
}

export interface Change {
  readonly revision: number;
  readonly type: 'put' | 'delete' | 'expire';
  readonly key: string;
  readonly entry: StoredEntry | undefined;
  readonly author?: string | undefined;
  readonly message?: string | undefined;
}
