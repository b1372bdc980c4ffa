/**
 * Discovers nodes from traffic on the bus.
 *
 * Before a node with an empty disk founds a cluster, it asks other nodes whether one exists. On
 * NATS it has no `peers` list, and cannot broadcast the question. So it collects node names from
 * the leader's announcements, the storages' beacons, and the votes and hello requests addressed to
 * it.
 */
import {
  type Bus,
  type BusSubscription,
  ConsensusOperation,
  ControlOperation,
  decodeAnnouncement,
  type FrameCodec,
  FrameKind,
  SenderRole,
  type Subjects,
} from '@kvstore/contract';
import { isNodeId, type NodeId } from '@kvstore/std';

export interface NodeDiscoveryOptions {
  readonly node: NodeId;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
}

/** The maximum number of nodes in an announcement. */
const NODES_MAX = 255;

export class NodeDiscovery {
  readonly #ownId: NodeId;
  readonly #nodes = new Set<NodeId>();
  readonly #subscriptions: readonly BusSubscription[];

  /** Listens until `stop`. */
  constructor({ node, bus, frames, subjects }: NodeDiscoveryOptions) {
    this.#ownId = node;
    const collectSenders = (subject: string, kind: FrameKind): BusSubscription =>
      bus.subscribe(subject, ({ payload }) => {
        const sender = frames.open(payload, kind)?.sender;
        const isNode = sender?.role === SenderRole.consensus || sender?.role === SenderRole.storage;
        if (isNode) this.#add(sender.name);
      });
    const hello = subjects.control(SenderRole.consensus, node, ControlOperation.hello);
    this.#subscriptions = [
      bus.subscribe(subjects.announcement, ({ payload }) => {
        const announcement = frames.receive(
          payload,
          FrameKind.announcement,
          decodeAnnouncement,
        )?.body;
        for (const member of announcement?.members ?? []) this.#add(member);
      }),
      collectSenders(subjects.beacon, FrameKind.beacon),
      collectSenders(subjects.consensus(node, ConsensusOperation.vote), FrameKind.raft),
      collectSenders(hello, FrameKind.controlRequest),
    ];
  }

  /** The discovered nodes, excluding this node. */
  get nodes(): readonly NodeId[] {
    return [...this.#nodes];
  }

  stop(): void {
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  #add(name: string): void {
    if (isNodeId(name) && name !== this.#ownId && this.#nodes.size < NODES_MAX)
      this.#nodes.add(name);
  }
}
