/**
 * Manages the link to one peer: dials it when the owner asks, and backs off while that fails. An
 * attempt has two steps: `locate` finds the peer's address, for example by asking over NATS ("the
 * bus"), and then that address is dialled.
 *
 * Invariant: this class has no timer, so it never wakes an idle process. A pause only means that
 * `dial` does nothing until it is over. The owner has to call `dial` again.
 */
import { Backoff, crash } from '@kvstore/std';
import { dialLink, type LinkEndpoint } from './dial-link.ts';
import type { LinkIdentity } from './handshake.ts';
import { LinkError, type LinkFault } from './link-error.ts';
import { SendingLink, type SendingOptions } from './sending-link.ts';

export type LinkEvent =
  | { readonly kind: 'opened'; readonly peer: string; readonly endpoint: LinkEndpoint }
  | { readonly kind: 'lost'; readonly peer: string; readonly why: LinkFault }
  /**
   * The peer answers on the bus but cannot be reached directly. Reported once while the cause stays
   * the same, except for a secret mismatch, which is reported again by an attempt after
   * `SECRET_REPORT_MS`.
   */
  | {
      readonly kind: 'failed';
      readonly peer: string;
      readonly endpoint: LinkEndpoint;
      readonly why: LinkFault;
    };

/** A peer's link address, `none` if the peer accepts no links, or undefined if it is not responding. */
export type PeerLocation = LinkEndpoint | 'none' | undefined;

export interface PeerLinkOptions extends Pick<SendingOptions, 'ackTimeoutMs' | 'onPossiblyLost'> {
  readonly identity: LinkIdentity;
  readonly lane: string;
  readonly locate: (peer: string) => Promise<PeerLocation>;
  readonly onEvent: (event: LinkEvent) => void;
  /** The longest pause between two attempts at this address. */
  readonly pauseMsMax?: (endpoint: LinkEndpoint) => number;
}

const RETRY = { pauseMsMin: 100, pauseMsMax: 5_000 };
/** How long until a peer that accepts no links is asked again. */
const NO_LINKS_PAUSE_MS = 30_000;
/** A link that stayed open this long counts as stable: its loss restarts the backoff. */
const STABLE_MS = 10_000;
/**
 * If a peer has a different cluster secret, the `failed` event raises an alarm that the peer
 * belongs to another store. The event is repeated at this interval, so that the alarm does not
 * lapse.
 */
const SECRET_REPORT_MS = 30_000;

export class PeerLink {
  /** The last time there was something to send. The owner of this object maintains it. */
  usedAtMs = Number.NEGATIVE_INFINITY;
  readonly #peer: string;
  readonly #options: PeerLinkOptions;
  #link: SendingLink | undefined;
  #dialling: AbortController | undefined;
  /** The last known address, for when the bus itself is down. */
  #endpoint: LinkEndpoint | undefined;
  readonly #backoff = new Backoff(RETRY);
  #nextDialAtMs = Number.NEGATIVE_INFINITY;
  #openedAtMs = 0;
  #reportedFault: LinkFault | undefined;
  #reportedAtMs = 0;
  #isClosed = false;

  constructor(peer: string, options: PeerLinkOptions) {
    this.#peer = peer;
    this.#options = options;
  }

  /** The open link, if any. */
  get currentLink(): SendingLink | undefined {
    return this.#link;
  }

  /** Has no effect while the link is open, being dialled, or between two attempts. */
  dial(nowMs: number): void {
    if (this.#link !== undefined || this.#dialling !== undefined || this.#isClosed) return;
    if (nowMs < this.#nextDialAtMs) return;
    const dialling = new AbortController();
    this.#dialling = dialling;
    this.#locateAndDial(dialling.signal)
      .finally(() => {
        this.#dialling = undefined;
      })
      .catch(crash);
  }

  /** The peer is known to be up: skips the backoff. */
  dialNow(nowMs: number): void {
    this.#nextDialAtMs = nowMs;
    this.#backoff.reset();
    this.dial(nowMs);
  }

  /** Drops an open link that the caller knows to be dead. */
  reset(): void {
    this.#link?.destroy('silent');
  }

  close(): void {
    this.#isClosed = true;
    this.#dialling?.abort();
    this.#link?.flushAndClose();
  }

  async #locateAndDial(signal: AbortSignal): Promise<void> {
    const located = await this.#options.locate(this.#peer);
    if (signal.aborted) return;
    if (located === 'none') {
      this.#nextDialAtMs = performance.now() + NO_LINKS_PAUSE_MS;
      return;
    }
    this.#endpoint = located ?? this.#endpoint;
    if (this.#endpoint === undefined) this.#backOff();
    else await this.#dialAt(this.#endpoint, located !== undefined, signal);
  }

  /**
   * Opens the link, or backs off if that fails. `isPeerUp` means that the peer has just answered on
   * the bus. A failure is reported only then, because otherwise the peer may simply be down.
   */
  async #dialAt(endpoint: LinkEndpoint, isPeerUp: boolean, signal: AbortSignal): Promise<void> {
    const { identity, lane, ackTimeoutMs, onPossiblyLost, onEvent } = this.#options;
    const peer = this.#peer;
    try {
      const link = await dialLink(identity, { lane, to: peer, endpoint }, signal);
      this.#link = new SendingLink(link, {
        ackTimeoutMs,
        onPossiblyLost,
        onClosed: (why) => this.#onLost(why),
      });
      this.#openedAtMs = performance.now();
      this.#reportedFault = undefined;
      onEvent({ kind: 'opened', peer, endpoint });
    } catch (error) {
      if (!(error instanceof LinkError)) throw error;
      this.#backOff();
      if (!isPeerUp || signal.aborted || !this.#shouldReport(error.code)) return;
      this.#reportedFault = error.code;
      this.#reportedAtMs = performance.now();
      onEvent({ kind: 'failed', peer, endpoint, why: error.code });
    }
  }

  #shouldReport(why: LinkFault): boolean {
    if (why !== this.#reportedFault) return true;
    return why === 'secret' && performance.now() - this.#reportedAtMs >= SECRET_REPORT_MS;
  }

  #onLost(why: LinkFault): void {
    this.#link = undefined;
    if (this.#isClosed) return;
    if (performance.now() - this.#openedAtMs >= STABLE_MS) this.#backoff.reset();
    this.#backOff();
    this.#options.onEvent({ kind: 'lost', peer: this.#peer, why });
  }

  /** Backs off with jitter, so that peers do not all dial a restarted process at once. */
  #backOff(): void {
    const limitMs = this.#endpoint && this.#options.pauseMsMax?.(this.#endpoint);
    const pauseMs = Math.min(this.#backoff.nextMs(), limitMs ?? Infinity);
    this.#nextDialAtMs = performance.now() + pauseMs * (0.5 + Math.random() / 2);
  }
}
