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
  /** The memory of the storage's `ApplyProgress`. */
  readonly applyProgress: SharedArrayBuffer;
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
  readonly unreachable: readonly string[];
  /**
   * The names of other nodes that members expected to find at this node's address. For example, a
   * member dials a lost node, and reaches this node, which now has that address.
   */
  readonly namesDialedHere: readonly string[];
  /** The names of all current, former and prospective members. */
  readonly names: readonly string[];
}

export type ToConsensusThread =
  /** The answer to `ping`, with which the consensus thread checks that the main thread is not hanging. */
  | { readonly kind: 'pong' }
  /** Asks for the `KnownNodes`, which exist only in a cluster without nats-servers. */
  | { readonly kind: 'nodes'; readonly id: number }
  /** Asks whether the cluster has removed this member. */
  | { readonly kind: 'is-removed'; readonly id: number }
  /** Another node says that `node` is at `endpoint`. */
  | { readonly kind: 'moved'; readonly node: string; readonly endpoint: LinkEndpoint }
  /** A node of the `join` option serves another store. */
  | { readonly kind: 'other-store'; readonly detail: string }
  /** Asks for log entries from the archive in JetStream. */
  | { readonly kind: 'archive'; readonly id: number; readonly read: ArchiveRead };

export type FromConsensusThread =
  /**
   * `joined` is sent once the consensus thread can send messages on the cluster's bus. `nats` is
   * null without nats-servers.
   */
  { readonly kind: 'joined'; readonly nats: NatsState | null } | { readonly kind: 'ping' };
