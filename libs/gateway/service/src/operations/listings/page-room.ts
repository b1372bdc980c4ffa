/** Tracks how many more entries and bytes fit in a page that is assembled from several storage responses. */
import type { KvEntry } from '@kvstore/cluster-client';
import { refuseField } from '../fields.ts';

const LIMIT_MAX = 1_000;
const LIMIT_DEFAULT = 100;
/** Less than the default limit of a gRPC client, 4 MiB. The last entry may exceed it. */
const BYTES_MAX = 3.5 * 1024 * 1024;
/** The bytes that an entry adds to an answer besides its stored fields. */
const ENTRY_BYTES = 192;

export class PageRoom {
  /** The number of entries that still fit. */
  limit: number;
  /** The number of bytes that still fit. */
  bytesMax = BYTES_MAX;

  /** A `limit` of 0 means the default. Throws `FailureException`. */
  constructor(limit: number) {
    if (limit > LIMIT_MAX) refuseField('limit', `is above ${LIMIT_MAX}`);
    this.limit = limit || LIMIT_DEFAULT;
  }

  get isFull(): boolean {
    return this.limit <= 0 || this.bytesMax <= 0;
  }

  /** `entry` is undefined if only the key is returned. */
  countEntry(key: Uint8Array, entry?: Pick<KvEntry, 'value' | 'contentType' | 'tags'>): void {
    this.limit -= 1;
    this.bytesMax -= ENTRY_BYTES + key.length;
    if (entry === undefined) return;
    this.bytesMax -= entry.value.length + entry.contentType.length;
    // A tag's name is ASCII. In its value, each UTF-16 code unit takes at most three bytes in
    // UTF-8.
    for (const { name, value } of entry.tags) this.bytesMax -= name.length + 3 * value.length;
  }
}
