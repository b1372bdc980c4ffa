/**
 * Merges the ReadIndex requests of busy gateway threads into one request to the leader. A thread is
 * busy if it serves many concurrent reads. The leader merges the requests of gateways in the same
 * way (ADR 33). Requests of other threads are merged with them, but only busy threads are waited
 * for.
 *
 * Invariant: a thread never joins a request that is already in flight, because the reply could be
 * stale.
 */
import type { ClusterClientOptions } from '@kvstore/cluster-client';
import {
  type BarrierRequest,
  type Bus,
  claimedKind,
  decodeReadIndexRequest,
  type FrameCodec,
  FrameKind,
  type Payload,
  ReadBarrier,
} from '@kvstore/contract';

interface HeldRequest extends BarrierRequest {
  readonly subject: string;
  readonly payload: Payload;
  readonly timeoutMs: number;
  readonly resolve: (reply: Promise<Payload>) => void;
}

export class ReadIndexMerger {
  readonly #bus: Pick<Bus, 'request'>;
  readonly #frames: FrameCodec;
  readonly #barrier: ReadBarrier<HeldRequest>;

  constructor(
    bus: Pick<Bus, 'request'>,
    frames: FrameCodec,
    { clock, timers }: Pick<ClusterClientOptions, 'clock' | 'timers'>,
  ) {
    this.#bus = bus;
    this.#frames = frames;
    this.#barrier = new ReadBarrier(clock, timers, (group) => this.#send(group));
  }

  /**
   * Returns `Bus.request` for the thread with this index. Requests other than ReadIndex are
   * forwarded immediately.
   */
  requesterFor(index: number): Bus['request'] {
    // `ReadBarrier` is the class with which the leader groups the requests of different gateways.
    // To reuse it here, each thread poses as a separate gateway.
    const gateway = String(index);
    return (subject, payload, timeoutMs) => {
      const request =
        claimedKind(payload) === FrameKind.readIndex
          ? this.#frames.receive(payload, FrameKind.readIndex, decodeReadIndexRequest)
          : undefined;
      if (request === undefined) return this.#bus.request(subject, payload, timeoutMs);
      const { isBusy } = request.body;
      return new Promise((resolve) => {
        this.#barrier.add({ gateway, isBusy, subject, payload, timeoutMs, resolve });
      });
    };
  }

  #send(group: readonly HeldRequest[]): void {
    // After an election, threads may ask different leaders.
    for (const subject of new Set(group.map((request) => request.subject))) {
      const requestsToLeader = group.filter((request) => request.subject === subject);
      // Forward one request for the group. Prefer a busy one, so that the leader sees this gateway
      // as busy.
      const representative = requestsToLeader.reduce((chosen, request) =>
        request.isBusy ? request : chosen,
      );
      const reply = this.#bus.request(subject, representative.payload, representative.timeoutMs);
      for (const { resolve } of requestsToLeader) resolve(reply);
    }
  }
}
