/** What a client and the server say on one of etcd's watch streams, without an encoding. */
import type { KvEntry } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { WatchConnection } from '@kvstore/service';
import type { StoredRecord } from '@kvstore/state-machine';

/** The id of a response that is about no watch: a refusal, or the progress of the whole stream. */
export const NO_WATCH = -1n;

export interface CreateRequest {
  readonly kind: 'create';
  /** 0: the server assigns one. */
  readonly id: bigint;
  readonly key: Uint8Array;
  /** Empty: only `key`. One zero byte: all keys from `key` on. */
  readonly rangeEnd: Uint8Array;
  /** The revision of the first event, or 0 for the next revision. */
  readonly startRevision: number;
  readonly withPuts: boolean;
  readonly withDeletes: boolean;
  readonly withPrevious: boolean;
  /** An idle watch gets periodic progress notifications. */
  readonly withProgress: boolean;
  /** The events of a large revision may come in several responses. */
  readonly allowsFragments: boolean;
}

export type StreamRequest =
  CreateRequest | { readonly kind: 'cancel'; readonly id: bigint } | { readonly kind: 'progress' };

/** Its values are whole, also those that are stored in chunks. */
export interface WatchEvent {
  readonly key: Uint8Array;
  readonly record: StoredRecord;
  readonly previous: KvEntry | undefined;
}

/** With nothing but `id` and `revision`, it promises that all events up to that revision were sent. */
export interface StreamResponse {
  readonly id: bigint;
  readonly revision: number;
  readonly events?: readonly WatchEvent[];
  /** More events of this revision follow. */
  readonly isFragment?: true;
  readonly isCreated?: true;
  readonly isCanceled?: true;
  /** A text of etcd, or a failure that the edge words as etcd does. */
  readonly cancelReason?: string | Failure;
  /** The oldest revision from which a watch can start. */
  readonly compactRevision?: number;
}

export interface StreamOutput {
  readonly connection: WatchConnection;
  /** If this returns false, nothing more is sent until the stream's `resume` is called. */
  send(response: StreamResponse): boolean;
  /** Ends the stream. The client continues on a new stream, from the last revision that it got. */
  end(why: Failure): void;
}
