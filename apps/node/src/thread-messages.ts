/** What the main thread and that of the consensus tell each other beside the bus. */
import type { LinkPlace, PortEnd } from '@kvstore/bus';
import type { Lanes } from '@kvstore/contract';
import type { ThreadData } from '@kvstore/process';
import type { LogIndex } from '@kvstore/std';

/** Given to the thread with its start. */
export interface ConsensusThreadData extends ThreadData {
  readonly ports: Readonly<Record<keyof Lanes, PortEnd>>;
  /** Of the `LeaseBoard`. */
  readonly leases: SharedArrayBuffer;
}

export interface NatsState {
  readonly version: string;
  readonly jetstream: boolean;
  readonly featuresOff: readonly string[];
}

export interface ArchiveRead {
  readonly epoch: number;
  readonly from: LogIndex;
  readonly maxBytes: number;
}

/** Of a cluster without nats-servers. */
export interface KnownNodes {
  /** Where each takes links, as `node-1=10.0.0.1:4300`. */
  readonly peers: readonly string[];
  /** The same for operators: this node has the host that the others use, if it listens on all of its addresses. */
  readonly addresses: ReadonlyMap<string, string>;
  /** Those without a link from this node now. */
  readonly unreached: readonly string[];
  /** All that are or were members, or may become some. */
  readonly names: readonly string[];
}

export type ToThread =
  /** The answer to `ping`. */
  | { readonly kind: 'pong' }
  /** Answered with `KnownNodes`, if it has any. */
  | { readonly kind: 'nodes'; readonly id: number }
  /** Another node says that `node` is at `place`. */
  | { readonly kind: 'moved'; readonly node: string; readonly place: LinkPlace }
  /** Answered with entries of the log. */
  | { readonly kind: 'archive'; readonly id: number; readonly read: ArchiveRead };

export type FromThread =
  /** The cluster's bus is there, and the lanes work. */
  { readonly kind: 'joined'; readonly nats: NatsState | null } | { readonly kind: 'ping' };
