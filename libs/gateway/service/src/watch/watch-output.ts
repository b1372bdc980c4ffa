/** Receives the changes of a watch. Each protocol has an implementation. */
import type { WatchedRevision } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import type { MessageFormat } from './memory/event-sizes.ts';

/** The socket or stream that carries one or more watches. */
export interface WatchConnection {
  /** Bytes that wait for the client. 0 once the connection is gone. */
  readonly unsentBytes: number;
  /** True if the connection copies each message on write, as a TLS socket does to encrypt it. */
  readonly copiesMessages?: boolean;
  /** Closes the connection and drops what is unsent. Clients reconnect, and resume their watches. */
  disconnect(): void;
}

export interface WatchOutput {
  readonly connection: WatchConnection;
  /**
   * How the protocol encodes events as messages, which determines the memory to reserve for them.
   * Undefined if the output queues revisions and reserves that memory itself.
   */
  readonly format: MessageFormat | undefined;
  /**
   * The first call. Changes after `revision` follow. All revisions belong to the store whose id is
   * `store`.
   */
  open(revision: Revision, store?: string): void;
  /**
   * Receives the changes of a revision. Returns false to pause delivery until the protocol calls
   * `Watch.resume`.
   */
  changes(revision: WatchedRevision): boolean;
  /** All changes up to `revision` were passed on. */
  progress(revision: Revision): void;
  /**
   * The last call. `delivered` is the last revision up to which everything was passed on. It is
   * undefined if the watch never opened.
   */
  end(why: Failure, delivered: Revision | undefined): void;
}
