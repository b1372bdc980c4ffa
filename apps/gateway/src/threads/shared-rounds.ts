/**
 * Busy gateway threads share one ReadIndex request, as busy gateways share one ReadIndex round at
 * the leader (ADR 33).
 *
 * Invariant: a thread gets the reply to a request that was sent after the thread's own request had
 * arrived here.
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

export class SharedRounds {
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
  requestOf(index: number): Bus['request'] {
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
      const same = group.filter((request) => request.subject === subject);
      const sent = same.reduce((chosen, request) => (request.isBusy ? request : chosen));
      const reply = this.#bus.request(subject, sent.payload, sent.timeoutMs);
      for (const { resolve } of same) resolve(reply);
    }
  }
}
