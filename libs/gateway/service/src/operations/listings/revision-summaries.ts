/** Groups changes by their revision, without their values, and within bounds for each revision. */
import type { KeyChange } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import {
  type Attribution,
  type Attributions,
  type Change,
  writtenAt,
} from '@kvstore/state-machine';
import { decodeKey } from '../entry.ts';

const KEY_BYTES_MAX = 256 * 1024;
/** What a revision or a change adds to an answer, besides the key. */
const ITEM_BYTES = 64;

export interface RevisionSummary {
  readonly message: Partial<Attribution> & {
    readonly revision: number;
    readonly time: number;
    readonly changes: KeyChange[];
    change_count: number;
  };
  /** The size of `message` in an answer. */
  bytes: number;
  /** The size of all changed keys, including those that `message` leaves out. */
  keyBytes: number;
}

export class RevisionSummaries {
  readonly all: RevisionSummary[] = [];
  bytes = 0;

  /** Changes must come in the order of their revisions. */
  add({ key, record }: Change, attributions: Attributions | undefined): void {
    const revision = record.modRevision;
    let summary = this.all.at(-1);
    if (summary?.message.revision !== revision) {
      const attribution = attributions?.of(record);
      const message = {
        revision,
        time: writtenAt(record),
        ...attribution,
        changes: [],
        change_count: 0,
      };
      summary = { message, bytes: 0, keyBytes: 0 };
      this.all.push(summary);
      this.#count(
        summary,
        ITEM_BYTES + Buffer.byteLength(`${message.author ?? ''}${message.message ?? ''}`),
      );
    }
    const { message } = summary;
    message.change_count += 1;
    summary.keyBytes += key.length;
    if (message.change_count > Limits.transactionOperationsMax || summary.keyBytes > KEY_BYTES_MAX)
      return;
    message.changes.push(
      record.kind === 'value'
        ? { type: 'put', key: decodeKey(key), version: record.version }
        : { type: record.cause, key: decodeKey(key), version: 0 },
    );
    this.#count(summary, ITEM_BYTES + key.length);
  }

  #count(summary: RevisionSummary, bytes: number): void {
    summary.bytes += bytes;
    this.bytes += bytes;
  }
}
