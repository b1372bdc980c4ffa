/**
 * Shares the main thread's lanes (its `data` and `control` bus connections) with the gateway
 * threads. The cluster sees the threads as one gateway with several sessions, so all write outcomes
 * arrive on one subject, and are routed to the threads by session.
 *
 * The threads' ReadIndex requests are merged here. Each control message also refreshes what the
 * threads know of the main thread's state.
 */
import { openPort, type PortEnd, PortServer } from '@kvstore/bus';
import type { ClusterClientOptions } from '@kvstore/cluster-client';
import {
  type Bus,
  FrameCodec,
  type Lanes,
  OUTCOMES,
  SenderRole,
  Subjects,
} from '@kvstore/contract';
import type { ClusterBoard } from './cluster-board.ts';
import { ReadIndexMerger } from './shared-rounds.ts';
import { type Recipients, ThreadLane } from './thread-lane.ts';

const EVERY_THREAD = (): boolean => true;

export class ServedLanes {
  readonly #data: ThreadLane;
  readonly #control: ThreadLane;
  /**
   * Merges the threads' ReadIndex requests. Undefined in a standalone node, where they need no
   * network round trip.
   */
  readonly #readIndexMerger: ReadIndexMerger | undefined;
  readonly #servers: PortServer[] = [];

  /**
   * `board` is memory that all threads share, with facts such as each thread's session.
   *
   * `onControlMessage` is called before each announcement or beacon is forwarded. The caller can
   * use it as a periodic tick, because the node's own storage always sends beacons.
   */
  constructor(options: ClusterClientOptions, board: ClusterBoard, onControlMessage: () => void) {
    const { lanes, diskTag } = options;
    board.diskTag = diskTag?.();
    const frames = gatewayFrames(options);
    this.#readIndexMerger = options.isAlone
      ? undefined
      : new ReadIndexMerger(lanes.data, frames, options);
    this.#data = new ThreadLane(lanes.data, recipientsBySession(options, frames, board));
    // The threads cannot read the bus status, or the cluster to which this node's disk belongs
    // (`diskTag`). So the main thread publishes both again before it forwards a control message.
    const refreshSharedState = (): void => {
      board.diskTag = diskTag?.();
      for (const server of this.#servers) server.publishStatus();
    };
    // The callback runs for each control message, and returns its recipients.
    this.#control = new ThreadLane(lanes.control, () => {
      refreshSharedState();
      onControlMessage();
      return EVERY_THREAD;
    });
  }

  /** Returns the port ends for the thread with this index. */
  openPortsForThread(index: number): Readonly<Record<keyof Lanes, PortEnd>> {
    const servePort = (bus: Bus): PortEnd => {
      const [localEnd, threadEnd] = openPort();
      this.#servers.push(new PortServer(localEnd, bus));
      return threadEnd;
    };
    return {
      data: servePort(this.#data.busOf(index, this.#readIndexMerger?.requesterFor(index))),
      control: servePort(this.#control.busOf(index)),
    };
  }
}

function gatewayFrames(options: ClusterClientOptions): FrameCodec {
  const { cluster, group, secret, localTag, gateway, incarnation } = options;
  const sender = { role: SenderRole.gateway, name: gateway, incarnation };
  return new FrameCodec({ cluster, group, secret, localTag, sender });
}

function recipientsBySession(
  { cluster, group, gateway }: ClusterClientOptions,
  frames: FrameCodec,
  board: ClusterBoard,
): Recipients {
  const outcomes = new Subjects(cluster, group).gatewayOutcomes(gateway);
  return ({ subject, payload }) => {
    if (subject !== outcomes) return EVERY_THREAD;
    const session = frames.unwrap(payload, OUTCOMES)?.body.session;
    // Session 0 marks the outcome of registering a new session. All threads get that outcome, and
    // the registering thread recognizes it by its random batch number.
    return session === 0 ? EVERY_THREAD : (index) => board.sessionOf(index) === session;
  };
}
