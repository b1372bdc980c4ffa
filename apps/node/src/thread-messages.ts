/** Messages between the main thread and the consensus thread, outside the bus. */
import type { LinkEndpoint, PortEnd } from '@kvstore/bus';
import type { Lanes } from '@kvstore/contract';
import type { ThreadData } from '@kvstore/process';
import type { LogIndex } from '@kvstore/std';

/** Given to the thread with its start. */
export interface ConsensusThreadData extends ThreadData {
  readonly ports: Readonly<Record<keyof Lanes, PortEnd>>;
  /** The memory of the `LeaseBoard`. */
  readonly leases: SharedArrayBuffer;
  readonly localTag: Uint8Array;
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
  /** Each node's link address, as `node-1=10.0.0.1:4300`. */
  readonly peers: readonly string[];
  /**
   * The same for operators: a wildcard host of this node is replaced by the host that the others
   * use.
   */
  readonly addresses: ReadonlyMap<string, string>;
  /** Those without a link from this node now. */
  readonly unreached: readonly string[];
  /** Other nodes that members have called at the address of this one. */
  readonly calledHere: readonly string[];
  /** All that are or were members, or may become some. */
  readonly names: readonly string[];
}

export type ToThread =
  /** The answer to `ping`. */
  | { readonly kind: 'pong' }
  /** Answered with `KnownNodes`, if it has any. */
  | { readonly kind: 'nodes'; readonly id: number }
  /** Another node says that `node` is at `endpoint`. */
  | { readonly kind: 'moved'; readonly node: string; readonly endpoint: LinkEndpoint }
  /** Answered with entries of the log. */
  | { readonly kind: 'archive'; readonly id: number; readonly read: ArchiveRead };

export type FromThread =
  /** The cluster's bus is there, and the lanes work. */
  { readonly kind: 'joined'; readonly nats: NatsState | null } | { readonly kind: 'ping' };
