/** The requests and responses of an etcd watch stream, independent of their encoding. */
import type { KvEntry } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { WatchConnection } from '@kvstore/service';
import type { StoredRecord } from '@kvstore/state-machine';

/** The id of a response that belongs to no single watch: a refusal, or the progress of the whole stream. */
export const NO_WATCH = -1n;

export interface CreateRequest {
  readonly kind: 'create';
  /** The watch id, or 0 to let the server assign one. */
  readonly id: bigint;
  readonly key: Uint8Array;
  /**
   * The exclusive end of the watched range. If empty, only `key` is watched. A single zero byte
   * means all keys from `key` on.
   */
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

/** An event with complete values, including those stored in chunks. */
export interface WatchEvent {
  readonly key: Uint8Array;
  readonly record: StoredRecord;
  readonly previous: KvEntry | undefined;
}

/**
 * A response with only `id` and `revision` is a progress notification: it guarantees that all
 * events up to that revision were sent.
 */
export interface StreamResponse {
  readonly id: bigint;
  readonly revision: number;
  readonly events?: readonly WatchEvent[];
  /** More events of this revision follow. */
  readonly isFragment?: true;
  readonly isCreated?: true;
  readonly isCanceled?: true;
  /** One of etcd's error texts, or a failure that `watch-service.ts` translates into one. */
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
