/**
 * Serves the lanes of the main thread to the gateway threads. To the cluster they are one gateway
 * with several sessions, so the outcomes of all arrive on one subject, and are passed on by session.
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
import { SharedRounds } from './shared-rounds.ts';
import { type Recipients, ThreadLane } from './thread-lane.ts';

const EVERY_THREAD = (): boolean => true;

export class ServedLanes {
  readonly #data: ThreadLane;
  readonly #control: ThreadLane;
  /** Undefined in a single node, whose read index needs no network round trip. */
  readonly #rounds: SharedRounds | undefined;
  readonly #servers: PortServer[] = [];

  /** `onPulse` is called before a mark or a beacon is passed on. The node's own storage never stops sending beacons. */
  constructor(options: ClusterClientOptions, board: ClusterBoard, onPulse: () => void) {
    const { lanes, diskTag } = options;
    board.diskTag = diskTag?.();
    const frames = gatewayFrames(options);
    this.#rounds = options.isAlone ? undefined : new SharedRounds(lanes.data, frames, options);
    this.#data = new ThreadLane(lanes.data, bySession(options, frames, board));
    this.#control = new ThreadLane(lanes.control, () => {
      board.diskTag = diskTag?.();
      for (const server of this.#servers) server.publishStatus();
      onPulse();
      return EVERY_THREAD;
    });
  }

  /** Returns the port ends for the thread with this index. */
  serve(index: number): Readonly<Record<keyof Lanes, PortEnd>> {
    const served = (bus: Bus): PortEnd => {
      const [here, there] = openPort();
      this.#servers.push(new PortServer(here, bus));
      return there;
    };
    return {
      data: served(this.#data.busOf(index, this.#rounds?.requestOf(index))),
      control: served(this.#control.busOf(index)),
    };
  }
}

function gatewayFrames(options: ClusterClientOptions): FrameCodec {
  const { cluster, group, secret, localTag, gateway, incarnation } = options;
  const sender = { role: SenderRole.gateway, name: gateway, incarnation };
  return new FrameCodec({ cluster, group, secret, localTag, sender });
}

function bySession(
  { cluster, group, gateway }: ClusterClientOptions,
  frames: FrameCodec,
  board: ClusterBoard,
): Recipients {
  const outcomes = new Subjects(cluster, group).gatewayOutcomes(gateway);
  return ({ subject, payload }) => {
    if (subject !== outcomes) return EVERY_THREAD;
    const session = frames.unwrap(payload, OUTCOMES)?.body.session;
    // A registration has no session yet. Its thread recognizes the outcome by a random batch
    // number.
    return session === 0 ? EVERY_THREAD : (index) => board.sessionOf(index) === session;
  };
}
