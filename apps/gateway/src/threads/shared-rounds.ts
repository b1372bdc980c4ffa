/**
 * Merges the ReadIndex requests of busy gateway threads into one request to the leader. A thread is
 * busy if it serves many concurrent reads. Requests of other threads are merged with them, but only
 * busy threads are waited for (ADR 41). Term queries to other voters are not merged.
 *
 * Invariant: a thread never joins a request that is already in flight, because the reply could be
 * stale.
 */
import type { ClusterClientOptions } from '@kvstore/cluster-client';
import {
  type Bus,
  claimedKind,
  decodeReadIndexRequest,
  type FrameCodec,
  FrameKind,
  type Payload,
  type ReadIndexRequest,
  TERM_QUERY,
} from '@kvstore/contract';
import { type BarrierRequest, ReadBarrier } from './read-barrier.ts';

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
  requesterFor(thread: number): Bus['request'] {
    return (subject, payload, timeoutMs) => {
      const request = this.#requestToLeader(payload);
      if (request === undefined) return this.#bus.request(subject, payload, timeoutMs);
      const { isBusy } = request;
      return new Promise((resolve) => {
        this.#barrier.add({ thread, isBusy, subject, payload, timeoutMs, resolve });
      });
    };
  }

  /** Undefined for anything but a request for the leader's index. */
  #requestToLeader(payload: Payload): ReadIndexRequest | undefined {
    const kind = claimedKind(payload);
    if (kind === FrameKind.readIndex)
      return this.#frames.receive(payload, FrameKind.readIndex, decodeReadIndexRequest)?.body;
    if (kind !== FrameKind.termQuery) return undefined;
    const to = this.#frames.unwrap(payload, TERM_QUERY)?.body.to;
    return to === undefined || to === 'voter' ? undefined : { isBusy: to !== 'leader' };
  }

  #send(group: readonly HeldRequest[]): void {
    // After an election, threads may ask different leaders. Each kind of frame has its own reply.
    const alike = Map.groupBy(
      group,
      ({ subject, payload }) => `${subject} ${claimedKind(payload)}`,
    );
    for (const requestsToLeader of alike.values()) {
      // Forward one request for the group.
      const { subject, payload, timeoutMs } = requestsToLeader[0] as HeldRequest;
      const reply = this.#bus.request(subject, payload, timeoutMs);
      for (const { resolve } of requestsToLeader) resolve(reply);
    }
  }
}
