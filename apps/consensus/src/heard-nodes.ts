/**
 * The nodes that are heard on the bus. With nats-servers an empty founder has no `peers`, and a
 * request cannot go to all processes, so it learns whom to ask from what they send: marks, beacons,
 * and the votes and hellos that are addressed to its name.
 */
import {
  type Bus,
  type BusSubscription,
  ConsensusOperation,
  ControlOperation,
  decodeMark,
  type FrameCodec,
  FrameKind,
  SenderRole,
  type Subjects,
} from '@kvstore/contract';
import { isNodeId, type NodeId } from '@kvstore/std';

export interface HeardNodesOptions {
  readonly node: NodeId;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
}

/** As many as a mark can name. */
const NODES_MAX = 255;

export class HeardNodes {
  readonly #own: NodeId;
  readonly #nodes = new Set<NodeId>();
  readonly #subscriptions: readonly BusSubscription[];

  /** Listens until `stop`. */
  constructor({ node, bus, frames, subjects }: HeardNodesOptions) {
    this.#own = node;
    const senders = (subject: string, kind: FrameKind): BusSubscription =>
      bus.subscribe(subject, ({ payload }) => {
        const sender = frames.open(payload, kind)?.sender;
        const isNode = sender?.role === SenderRole.consensus || sender?.role === SenderRole.storage;
        if (isNode) this.#add(sender.name);
      });
    const hello = subjects.control(SenderRole.consensus, node, ControlOperation.hello);
    this.#subscriptions = [
      bus.subscribe(subjects.mark, ({ payload }) => {
        const mark = frames.receive(payload, FrameKind.mark, decodeMark)?.body;
        for (const member of mark?.members ?? []) this.#add(member);
      }),
      senders(subjects.beacon, FrameKind.beacon),
      senders(subjects.consensus(node, ConsensusOperation.vote), FrameKind.raft),
      senders(hello, FrameKind.controlRequest),
    ];
  }

  /** Without the own node. */
  get nodes(): readonly NodeId[] {
    return [...this.#nodes];
  }

  stop(): void {
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  #add(name: string): void {
    if (isNodeId(name) && name !== this.#own && this.#nodes.size < NODES_MAX) this.#nodes.add(name);
  }
}
