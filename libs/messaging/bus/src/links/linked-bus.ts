/**
 * A bus with direct links to peers, for subjects that only one peer subscribes to. Everything else,
 * and messages for which there is no link, goes over the fallback bus.
 *
 * Invariants
 *   1. A link is suspect while the peer is late to acknowledge earlier messages, and the fallback
 *      bus is used instead. Messages that a link may have lost are republished on the fallback bus,
 *      so they can arrive twice.
 *   2. Links open and close transparently: `status` is that of the fallback bus.
 *   3. The infrequent heartbeats of an idle cluster take the fallback bus (`hasBeats`).
 *
 * If the fallback bus refuses a message, even a suspect or idle link is tried as a last resort.
 *
 * Messages of one subject stay in order as long as they take the same path. A change of path can
 * reorder them, and requests always take the fallback bus.
 */
import {
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  Limits,
  type Payload,
  payloadBytes,
} from '@kvstore/contract';
import { assert } from '@kvstore/std';
import type { LinkListener } from './link-listener.ts';
import type { LinkMessage } from './link-wire.ts';
import { type LinkEvent, type PeerLocation, PeerLink, type PeerLinkOptions } from './peer-link.ts';

export interface LinkedBusOptions {
  readonly fallback: Bus;
  /** Accepts incoming links. Not closed by this bus. */
  readonly listener: LinkListener;
  /** The lane's name at both ends of a link. */
  readonly lane: string;
  /** The only peer that subscribes to this subject, if any. */
  readonly peerOf: (subject: string) => string | undefined;
  /** Whether this process accepts the subject over links. */
  readonly acceptsSubject: (subject: string) => boolean;
  /** Looks up the peer's link address. */
  readonly locate: (peer: string) => Promise<PeerLocation>;
  /**
   * Whether this lane carries heartbeats while the process is idle. If so, a message that follows
   * `IDLE_MS` of silence takes the fallback bus. Over a link, each heartbeat would cost two more
   * process wake-ups. The link may also have died unnoticed during the silence, and would then lose
   * the heartbeat.
   */
  readonly hasBeats?: boolean;
  /**
   * How long a message may stay unacknowledged before the link is suspect, and the fallback bus is
   * preferred.
   */
  readonly ackTimeoutMs?: number;
  readonly onEvent?: (event: LinkEvent) => void;
}

/** Counted since the bus was created, for subjects that have a peer. */
export interface LinkCounters {
  /** Sent over links. */
  readonly direct: number;
  /** Messages sent over the fallback bus. */
  readonly behind: number;
  /** Received over links. */
  readonly received: number;
  /** Links that were opened. */
  readonly opened: number;
}

type Handler = (message: BusMessage) => void;

/**
 * After this long without a message to a peer, the link to it counts as idle (see `hasBeats`). The
 * time is shorter than the heartbeat interval of an idle leader, and longer than that of an active
 * leader.
 */
const IDLE_MS = 500;
/**
 * Short enough to resend a lost heartbeat before an election starts. Heartbeats are sent every 100
 * ms, and a follower campaigns after 200 to 300 ms without one.
 */
const HEARTBEAT_ACK_TIMEOUT_MS = 75;
/**
 * The timeout for bulk data is longer: a late peer may only be busy, and resending over the
 * fallback bus would add to its load.
 */
const ACK_TIMEOUT_MS = 150;

export class LinkedBus implements Bus {
  readonly #options: LinkedBusOptions;
  readonly #fallback: Bus;
  /** A `PeerLink` manages the link to one peer across reconnects. */
  readonly #peerLinks = new Map<string, PeerLink>();
  readonly #peerOptions: PeerLinkOptions;
  readonly #handlers = new Map<string, Set<{ readonly handler: Handler }>>();
  readonly #counters = { direct: 0, behind: 0, received: 0, opened: 0 };
  #isClosed = false;

  constructor(options: LinkedBusOptions) {
    const { fallback, listener, lane, locate, hasBeats = false, onEvent } = options;
    this.#options = options;
    this.#fallback = fallback;
    this.#peerOptions = {
      identity: listener.identity,
      lane,
      locate,
      ackTimeoutMs: options.ackTimeoutMs ?? (hasBeats ? HEARTBEAT_ACK_TIMEOUT_MS : ACK_TIMEOUT_MS),
      onPossiblyLost: (messages) => this.#resend(messages),
      onEvent: (event) => {
        if (event.kind === 'opened') this.#counters.opened += 1;
        onEvent?.(event);
      },
    };
    listener.serve(lane, (message) => this.#deliver(message));
  }

  get status(): BusStatus {
    return this.#isClosed ? 'closed' : this.#fallback.status;
  }

  get counters(): LinkCounters {
    return this.#counters;
  }

  /** Number of open outgoing links. */
  get links(): number {
    return [...this.#peerLinks.values()].filter(({ currentLink }) => currentLink !== undefined)
      .length;
  }

  publish(subject: string, outgoing: Payload): boolean {
    const payload = payloadBytes(outgoing);
    assert(payload.length <= Limits.frameBytesMax, 'a payload must fit in one frame');
    if (this.#isClosed) return false;
    const peer = this.#options.peerOf(subject);
    if (peer === undefined) return this.#fallback.publish(subject, payload);
    return this.#send(this.#peerLinkFor(peer), { subject, payload });
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Payload> {
    return this.#fallback.request(subject, payload, timeoutMs);
  }

  subscribe(subject: string, handler: Handler): BusSubscription {
    const fallback = this.#fallback.subscribe(subject, handler);
    if (!this.#options.acceptsSubject(subject)) return fallback;
    const handlers = this.#handlers.get(subject) ?? new Set();
    // The wrapper keeps two subscriptions with the same handler apart in the set.
    const subscribed = { handler };
    handlers.add(subscribed);
    this.#handlers.set(subject, handlers);
    return {
      unsubscribe: () => {
        fallback.unsubscribe();
        handlers.delete(subscribed);
      },
    };
  }

  reconnect(): void {
    for (const peer of this.#peerLinks.values()) peer.reset();
    this.#fallback.reconnect();
  }

  probe(): void {
    this.#fallback.probe();
  }

  /** Also closes the fallback bus. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#handlers.clear();
    for (const peer of this.#peerLinks.values()) peer.close();
    await this.#fallback.close();
  }

  #peerLinkFor(peer: string): PeerLink {
    const known = this.#peerLinks.get(peer);
    if (known !== undefined) return known;
    const link = new PeerLink(peer, this.#peerOptions);
    this.#peerLinks.set(peer, link);
    return link;
  }

  #send(peer: PeerLink, message: LinkMessage): boolean {
    const nowMs = performance.now();
    const isIdle = this.#options.hasBeats === true && nowMs - peer.usedAtMs > IDLE_MS;
    peer.usedAtMs = nowMs;
    const link = peer.currentLink;
    if (!isIdle) {
      // If the link is full, the send fails. The fallback bus is not tried, because the message
      // would overtake those still queued on the link.
      if (link?.isResponsive === true) return this.#countIfSentDirectly(link.send(message));
      // Open a link for later messages.
      if (link === undefined) peer.dial(nowMs);
    }
    const isSent = this.#sendViaFallback(message);
    if (isSent) return true;
    // The fallback bus has refused the message, so try even an idle or suspect link.
    return link !== undefined && this.#countIfSentDirectly(link.send(message));
  }

  #countIfSentDirectly(isSent: boolean): boolean {
    if (isSent) this.#counters.direct += 1;
    return isSent;
  }

  #sendViaFallback({ subject, payload }: LinkMessage): boolean {
    const isSent = this.#fallback.publish(subject, payload);
    if (isSent) this.#counters.behind += 1;
    return isSent;
  }

  #resend(messages: readonly LinkMessage[]): void {
    if (this.#isClosed) return;
    for (const message of messages) this.#sendViaFallback(message);
  }

  /** Returns false if this process does not accept the subject over links. */
  #deliver({ subject, payload }: LinkMessage): boolean {
    if (!this.#options.acceptsSubject(subject)) return false;
    if (this.#isClosed) return true;
    this.#counters.received += 1;
    const handlers = this.#handlers.get(subject) ?? [];
    const message: BusMessage = {
      subject,
      payload,
      isRequest: false,
      respond: () => undefined,
    };
    // Iterate over a copy, so that a handler that subscribes meanwhile gets only later messages.
    // Skip any handler that has unsubscribed meanwhile.
    for (const each of Array.from(handlers)) {
      if (this.#handlers.get(subject)?.has(each) === true) each.handler(message);
    }
    return true;
  }
}
