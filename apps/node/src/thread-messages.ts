/** Messages between the main thread and the consensus thread, outside the bus. */
import type { LinkEndpoint, PortEnd } from '@kvstore/bus';
import type { Lanes } from '@kvstore/contract';
import type { ThreadData } from '@kvstore/process';
import type { LogIndex } from '@kvstore/std';

/** Passed to the consensus thread when it starts. */
export interface ConsensusThreadData extends ThreadData {
  readonly ports: Readonly<Record<keyof Lanes, PortEnd>>;
  /** The memory of the `LeaseBoard`. */
  readonly leases: SharedArrayBuffer;
  /** Marks frames as created in this process, in place of a signature. */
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

/** The known nodes of a cluster without nats-servers. */
export interface KnownNodes {
  /** Each node's link address, as `node-1=10.0.0.1:4300`. */
  readonly peers: readonly string[];
  /**
   * The addresses as shown to operators: a wildcard host of this node is replaced by the host that
   * the others use.
   */
  readonly addresses: ReadonlyMap<string, string>;
  /** The nodes to which this node currently has no link. */
  readonly unreached: readonly string[];
  /** The other node names that members have tried to reach at this node's address. */
  readonly calledHere: readonly string[];
  /** The names of all current, former and prospective members. */
  readonly names: readonly string[];
}

export type ToThread =
  /** The answer to `ping`. */
  | { readonly kind: 'pong' }
  /** Answered with `KnownNodes`, if the thread has any. */
  | { readonly kind: 'nodes'; readonly id: number }
  /** Another node says that `node` is at `endpoint`. */
  | { readonly kind: 'moved'; readonly node: string; readonly endpoint: LinkEndpoint }
  /** Answered with entries of the log. */
  | { readonly kind: 'archive'; readonly id: number; readonly read: ArchiveRead };

export type FromThread =
  /** Sent once the thread has joined the cluster's bus, and messages can be sent on it. */
  { readonly kind: 'joined'; readonly nats: NatsState | null } | { readonly kind: 'ping' };
