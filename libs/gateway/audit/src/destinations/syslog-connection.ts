/**
 * One TCP or TLS connection to a syslog server.
 *
 * Syslog has no acknowledgements, so a write succeeds even if the server refuses the frames (the
 * syslog messages). This class infers a possible refusal from how and when the connection closed.
 */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Clock, Timers } from '@kvstore/std';

const KEEP_ALIVE_MS = 10_000;
/** Frames that were written this shortly before an orderly close may have crossed it. */
const IN_FLIGHT_MS_MAX = 1_000;
/**
 * A server may refuse a client just by disconnecting, without a TLS alert. So a disconnect counts
 * as a possible refusal while the connection is younger than these limits. A reset suggests that
 * the server left data unread, and gets the longer limit. An orderly close gets the shorter one,
 * because servers and proxies also close idle connections that way. Without TLS, an orderly close
 * never counts as a refusal.
 */
export const REFUSAL_AGE_MS_MAX = { reset: 300_000, close: 20_000 } as const;

export interface ClockAndTimers {
  readonly clock: Clock;
  readonly timers: Timers;
}

export class SyslogConnection {
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #hasTls: boolean;
  readonly #time: ClockAndTimers;
  readonly #dialedMs: number;
  #lastWriteMs = -Infinity;
  #error: NodeJS.ErrnoException | undefined;

  constructor(socket: Socket, time: ClockAndTimers) {
    this.#socket = socket;
    this.#hasTls = 'encrypted' in socket;
    this.#time = time;
    this.#dialedMs = time.clock.monotonicMs();
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()));
    socket.on('error', (error) => {
      this.#error ??= error;
      socket.destroy();
    });
    // The socket is read only to detect that the server has closed it.
    socket.on('end', () => socket.destroy());
    socket.setKeepAlive(true, KEEP_ALIVE_MS).resume();
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  get ageMs(): number {
    return this.#time.clock.monotonicMs() - this.#dialedMs;
  }

  get hasTlsAlert(): boolean {
    return String(this.#error?.code).includes('_ALERT_');
  }

  /**
   * Whether the disconnect may be a refusal. Depends on the connection's age, so read it as soon as
   * the connection closes.
   */
  get mayBeRefused(): boolean {
    if (this.hasTlsAlert) return true;
    if (this.#error !== undefined) return this.ageMs < REFUSAL_AGE_MS_MAX.reset;
    // The close was orderly. Without TLS, that means that the server has read the frames, because
    // unread data causes a reset. With TLS, the close may still be a refusal: the server's TLS
    // library may have read frames that the application never saw.
    return this.#hasTls && this.ageMs < REFUSAL_AGE_MS_MAX.close;
  }

  /**
   * Whether the server may not have read the last frames. Depends on the time, so read it as soon as
   * the connection closes.
   */
  get mayHaveLostFrames(): boolean {
    if (this.#error !== undefined) return true;
    return this.#time.clock.monotonicMs() - this.#lastWriteMs < IN_FLIGHT_MS_MAX;
  }

  /** Describes the disconnect as a refusal, with a remedy. */
  get refusalReason(): string {
    const cause = this.hasTlsAlert ? ` (${this.#error?.code})` : '';
    const check = this.#hasTls ? 'the certificate in cert_file' : 'this sender without TLS';
    return `it has closed the new connection${cause}: check that it accepts ${check}`;
  }

  async waitUntilConnected(): Promise<void> {
    await once(this.#socket, this.#hasTls ? 'secureConnect' : 'connect');
  }

  /** Resolves when the operating system has taken the frames, or the connection has ended. */
  write(frames: string): Promise<void> {
    this.#lastWriteMs = this.#time.clock.monotonicMs();
    return new Promise((resolve) => this.#socket.write(frames, 'latin1', () => resolve()));
  }

  async staysOpenFor(ms: number): Promise<boolean> {
    const { timers } = this.#time;
    const { promise, resolve } = Promise.withResolvers<void>();
    // Wait for the end of the event loop turn, so that a pending disconnect is noticed: after this
    // process stalls, timers run before the socket is polled.
    const timer = timers.after(ms, () => timers.endOfTurn(resolve));
    await Promise.race([promise, this.closed]);
    timer.cancel();
    return this.isOpen;
  }

  /** Ends the connection if `signal` aborts during `work`. */
  async closeOnAbort<Result>(signal: AbortSignal, work: Promise<Result>): Promise<Result> {
    const abort = (): void => void this.#socket.destroy(signal.reason as Error);
    signal.addEventListener('abort', abort);
    try {
      return await work;
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  close(): void {
    this.#socket.destroy();
  }
}
