/**
 * A bus between processes connected in a full mesh, without a server.
 *
 * Each process announces its subscriptions to the others, and receives only those subjects. A link
 * carries messages in one direction, from the process that has dialled it. So two processes have
 * two connections per lane (traffic class).
 *
 * An announcement (`MeshKind.interest`) also carries the sender's random process id, its address
 * and the addresses that it knows of other peers. Links acknowledge every message, and close if
 * that fails. So an announcement is also sent to probe whether a peer is alive.
 *
 * Invariants
 *   1. A process does not receive its own messages.
 *   2. A request goes to one process, once. NO_RESPONDERS means that none has seen it.
 *   3. If two processes have the same name, the first keeps it as long as it acknowledges messages.
 *   4. `status` is 'connected' while more than half of the members are reachable, this process
 *      included.
 */
import {
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  Limits,
  type Payload,
  payloadParts,
} from '@kvstore/contract';
import { assert, type ByteParts, DecodeError, isLoopback, partsLength } from '@kvstore/std';
import type { LinkEndpoint } from '../links/dial-link.ts';
import type { LinkListener } from '../links/link-listener.ts';
import type { LinkMessage } from '../links/link-wire.ts';
import type { AcceptResult } from '../links/receiving-link.ts';
import { type LinkEvent, PeerLink } from '../links/peer-link.ts';
import { PendingRequests } from '../pending-requests.ts';
import type { MeshPeers } from './mesh-peers.ts';
import {
  decodeInterest,
  encodeInterest,
  encodeMeshHeader,
  MeshKind,
  decodeMeshHeader,
} from './mesh-wire.ts';

export interface MeshBusOptions {
  /** Accepts incoming links. Not closed by this bus. */
  readonly listener: LinkListener;
  /** The lane's name at both ends of a link. */
  readonly lane: string;
  readonly peers: MeshPeers;
  /**
   * The address at which peers reach `listener`. Without a host, they use the source address of
   * this process's connections.
   */
  readonly endpoint: LinkEndpoint;
  readonly onEvent?: (event: LinkEvent) => void;
  /** `status` may have changed. */
  readonly onStatus?: () => void;
}

type Handler = (message: BusMessage) => void;

const EMPTY = new Uint8Array(0);
/**
 * A receipt is the receiver's acknowledgement of the messages on a link. After this long without
 * one the link is suspect, and after two seconds it is closed. See `SendingLink`.
 */
const ACK_TIMEOUT_MS = 1_000;
/** Receipts are batched for this long, because each one wakes the sender. */
const RECEIPT_DELAY_MS = 250;
/** How often links that are down are asked to dial, and an unsent announcement is retried. */
const RETRY_MS = 250;
/**
 * A link ignores those requests to dial during its backoff, which this constant caps. So a peer on
 * the same machine is dialled at every request.
 *
 * A member that restarts with an empty disk would soon serve an empty store, unless a dial shows it
 * that a cluster exists. The cap is low, so that the dial comes first.
 */
const BACKOFF_MS_MAX = { sameMachine: 100, otherMachine: 1_000 };

export class MeshBus implements Bus {
  readonly #options: MeshBusOptions;
  readonly #links = new Map<string, PeerLink>();
  /** The subjects that each peer last announced as its subscriptions (its "interest"), by peer name. */
  readonly #interests = new Map<string, ReadonlySet<string>>();
  /** For each peer name, the random id of the process that currently uses it. */
  readonly #processIds = new Map<string, string>();
  /**
   * The local subscriptions, by subject. Each handler is wrapped in an object, so that the same
   * function can subscribe twice.
   */
  readonly #handlers = new Map<string, Set<{ readonly handler: Handler }>>();
  readonly #requests = new PendingRequests();
  #redialTimer: NodeJS.Timeout | undefined;
  #isAnnouncementQueued = false;
  #isClosed = false;

  constructor(options: MeshBusOptions) {
    this.#options = options;
    const { listener, lane, peers } = options;
    // A peer's previous link stays open when a new link arrives under the same name. The links may
    // come from two processes, and `#onAnnouncement` decides which process keeps the name.
    listener.serve(
      lane,
      (message, from, address) => this.#onMessage(message, from, address),
      /* hasOneLinkPerPeer */ false,
      RECEIPT_DELAY_MS,
    );
    peers.onChange(() => this.#syncLinks());
    this.#syncLinks();
  }

  get status(): BusStatus {
    if (this.#isClosed) return 'closed';
    const { otherMembers } = this.#options.peers;
    // Both counts include this process.
    const memberCount = 1 + otherMembers.length;
    const reachableCount = 1 + otherMembers.filter((name) => this.canReach(name)).length;
    return reachableCount > memberCount / 2 ? 'connected' : 'disconnected';
  }

  /** The number of processes that this process can send to. */
  get links(): number {
    return [...this.#links.keys()].filter((peer) => this.canReach(peer)).length;
  }

  canReach(peer: string): boolean {
    return this.#links.get(peer)?.currentLink !== undefined;
  }

  publish(subject: string, outgoing: Payload): boolean {
    const payload = payloadParts(outgoing);
    assert(partsLength(payload) <= Limits.frameBytesMax, 'a payload must fit in one frame');
    if (this.#isClosed) return false;
    // The request id is 0, because this is not a request.
    const header = encodeMeshHeader(MeshKind.publish, 0, subject);
    let hasSubscribers = false;
    let hasSent = false;
    for (const [peer, subjects] of this.#interests) {
      if (!subjects.has(subject)) continue;
      hasSubscribers = true;
      const isSent = this.#send(peer, header, payload);
      hasSent ||= isSent;
    }
    // Fail only if there are subscribers and none of them could be reached.
    return hasSent || !hasSubscribers;
  }

  request(subject: string, outgoing: Payload, timeoutMs: number): Promise<Uint8Array> {
    const payload = payloadParts(outgoing);
    return this.#requests.sendAndWait(subject, timeoutMs, (id) => {
      assert(partsLength(payload) <= Limits.frameBytesMax, 'a payload must fit in one frame');
      if (this.#isClosed) return false;
      const peer = this.#subscriberOf(subject);
      if (peer !== undefined) {
        return this.#send(peer, encodeMeshHeader(MeshKind.request, id, subject), payload);
      }
      // Reject in a microtask, because `#requests` registers the request only after this callback
      // has returned true. Returning false would fail the request with NOT_SENT instead.
      queueMicrotask(() => this.#requests.reject(id, 'NO_RESPONDERS', 'no subscribers'));
      return true;
    });
  }

  subscribe(subject: string, handler: Handler): BusSubscription {
    if (this.#isClosed) return { unsubscribe: () => undefined };
    const handlers = this.#handlers.get(subject) ?? new Set();
    const subscription = { handler };
    handlers.add(subscription);
    this.#handlers.set(subject, handlers);
    this.#announceInterest();
    return {
      unsubscribe: () => {
        const wasSubscribed = handlers.delete(subscription);
        if (!wasSubscribed || handlers.size > 0) return;
        if (this.#handlers.get(subject) === handlers) this.#handlers.delete(subject);
        this.#announceInterest();
      },
    };
  }

  reconnect(): void {
    for (const link of this.#links.values()) link.reset();
  }

  /** Sends the subscriptions again as a probe. A dead link does not acknowledge them, and is closed. */
  probe(): void {
    this.#announceInterest();
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#redialTimer);
    this.#handlers.clear();
    this.#requests.rejectAll('the bus was closed');
    for (const link of this.#links.values()) link.close();
  }

  /** The name of the first reachable peer that subscribes to `subject`. */
  #subscriberOf(subject: string): string | undefined {
    for (const [peer, subjects] of this.#interests) {
      if (subjects.has(subject) && this.canReach(peer)) return peer;
    }
    return undefined;
  }

  /** `header`, an encoded `MeshHeader`, travels in the subject field of the link's message. */
  #send(peer: string, header: string, payload: ByteParts): boolean {
    const link = this.#links.get(peer)?.currentLink;
    return link !== undefined && link.send({ subject: header, payload });
  }

  // --- links ------------------------------------------------------------------------------------

  /** Keeps a link to each known process, and drops the links of those that have left. */
  #syncLinks(): void {
    if (this.#isClosed) return;
    const { endpoints } = this.#options.peers;
    for (const [name, link] of this.#links) {
      if (endpoints.has(name)) continue;
      link.close();
      this.#links.delete(name);
      this.#interests.delete(name);
      this.#processIds.delete(name);
    }
    for (const name of endpoints.keys()) {
      if (!this.#links.has(name)) this.#links.set(name, this.#linkTo(name));
    }
    this.#dialUnreachable();
    this.#announceInterest();
    this.#options.onStatus?.();
  }

  #linkTo(peer: string): PeerLink {
    const { listener, lane, peers, onEvent, onStatus } = this.#options;
    return new PeerLink(peer, {
      identity: listener.identity,
      lane,
      ackTimeoutMs: ACK_TIMEOUT_MS,
      locate: async () => peers.nextEndpoint(peer),
      pauseMsMax: ({ host }) =>
        isLoopback(host) ? BACKOFF_MS_MAX.sameMachine : BACKOFF_MS_MAX.otherMachine,
      onEvent: (event) => {
        if (event.kind === 'opened') {
          peers.recordReached(peer, event.endpoint);
          this.#send(peer, encodeMeshHeader(MeshKind.interest), this.#announcement);
        } else {
          // The link is down. Forget which process holds the peer's name, because the peer may come
          // back with a new process id after a restart.
          this.#processIds.delete(peer);
          this.#dialUnreachable();
        }
        onEvent?.(event);
        onStatus?.();
      },
    });
  }

  /** Dials every unreachable peer, and repeats until all are reachable. Each link has its own backoff. */
  #dialUnreachable(): void {
    if (this.#isClosed || this.#redialTimer !== undefined) return;
    const downLinks = [...this.#links.values()].filter(
      ({ currentLink }) => currentLink === undefined,
    );
    for (const link of downLinks) link.dial(performance.now());
    if (downLinks.length === 0) return;
    this.#redialTimer = setTimeout(() => {
      this.#redialTimer = undefined;
      this.#dialUnreachable();
    }, RETRY_MS).unref();
  }

  /** Announces the subscriptions to all peers, once per turn of the event loop. */
  #announceInterest(): void {
    if (this.#isAnnouncementQueued || this.#isClosed) return;
    this.#isAnnouncementQueued = true;
    queueMicrotask(() => {
      this.#isAnnouncementQueued = false;
      const interest = this.#announcement;
      let needsRetry = false;
      for (const peer of this.#links.keys()) {
        const hasSent = this.#send(peer, encodeMeshHeader(MeshKind.interest), interest);
        if (!hasSent && this.canReach(peer)) needsRetry = true;
      }
      // A link was full: retry.
      if (needsRetry) setTimeout(() => this.#announceInterest(), RETRY_MS).unref();
    });
  }

  get #announcement(): Uint8Array {
    const { endpoint, peers } = this.#options;
    const { processId, endpoints } = peers;
    return encodeInterest({
      processId,
      endpoint,
      peers: endpoints,
      subjects: [...this.#handlers.keys()],
    });
  }

  // --- incoming messages ------------------------------------------------------------------------

  /**
   * Returns false if the message is not valid in a mesh. A link message's subject is an encoded
   * `MeshHeader`: the message kind, the request id and the bus subject.
   */
  #onMessage(
    { subject: header, payload }: LinkMessage,
    from: string,
    address: string,
  ): AcceptResult {
    if (this.#isClosed) return true;
    try {
      const { kind, id, subject } = decodeMeshHeader(header);
      switch (kind) {
        case MeshKind.publish:
          this.#deliver(subject, payload, undefined);
          return true;
        case MeshKind.request:
          this.#onRequest(from, id, subject, payload);
          return true;
        case MeshKind.answer:
          this.#requests.resolve(id, payload);
          return true;
        case MeshKind.none:
          this.#requests.reject(id, 'NO_RESPONDERS', 'no subscribers');
          return true;
        case MeshKind.interest:
          return this.#onAnnouncement(from, address, payload);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return false;
    }
  }

  #onAnnouncement(from: string, address: string, payload: Uint8Array): AcceptResult {
    const { processId, endpoint, peers: reportedPeers, subjects } = decodeInterest(payload);
    const { peers } = this.#options;
    const holderProcessId = this.#processIds.get(from);
    const isHeldByOtherProcess = holderProcessId !== undefined && holderProcessId !== processId;
    if (isHeldByOtherProcess && this.canReach(from)) {
      // Probe the process that holds the name. If it is dead, the probe is not acknowledged and its
      // link closes, so the new process succeeds when it retries.
      this.#send(from, encodeMeshHeader(MeshKind.interest), this.#announcement);
      return 'name-taken';
    }
    this.#processIds.set(from, processId);
    this.#interests.set(from, new Set(subjects));
    // Record the sender's own address, then the addresses that it reports for other peers.
    peers.recordVisit(from, { ...endpoint, host: endpoint.host || address });
    for (const [name, where] of reportedPeers) peers.recordReported(name, where);
    // The peer is up: skip the backoff.
    if (!this.canReach(from)) this.#links.get(from)?.dialNow(performance.now());
    return true;
  }

  #onRequest(from: string, id: number, subject: string, payload: Uint8Array): void {
    let isUnanswered = true;
    const respond = (outgoing: Payload): void => {
      const answer = payloadParts(outgoing);
      assertAnswerFits(answer);
      if (isUnanswered && !this.#isClosed)
        this.#send(from, encodeMeshHeader(MeshKind.answer, id), answer);
      isUnanswered = false;
    };
    const hasSubscribers = this.#deliver(subject, payload, respond);
    if (!hasSubscribers) this.#send(from, encodeMeshHeader(MeshKind.none, id), EMPTY);
  }

  /**
   * Passes a message to the local subscribers, and returns whether there were any. `respond` is
   * undefined for a published message. An answer to such a message is only checked for its size,
   * and then dropped.
   */
  #deliver(
    subject: string,
    payload: Uint8Array,
    respond: ((answer: Payload) => void) | undefined,
  ): boolean {
    const handlers = this.#handlers.get(subject);
    if (handlers === undefined) return false;
    const message: BusMessage = {
      subject,
      payload,
      isRequest: respond !== undefined,
      respond: respond ?? ((answer) => assertAnswerFits(payloadParts(answer))),
    };
    // Iterate over a copy, so that a handler that subscribes meanwhile gets only later messages.
    for (const each of Array.from(handlers)) if (handlers.has(each)) each.handler(message);
    return true;
  }
}

function assertAnswerFits(answer: ByteParts): void {
  assert(partsLength(answer) <= Limits.frameBytesMax, 'a payload must fit in one frame');
}
