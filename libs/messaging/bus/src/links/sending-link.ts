/**
 * The sending end of an open link. The peer acknowledges messages with receipts, each of which
 * counts the bytes that have arrived since the previous one.
 *
 * Invariants
 *   1. At most `WINDOW_BYTES` are unacknowledged. Beyond that `send` returns false.
 *   2. After `ackTimeoutMs` without an awaited receipt, the link is suspect: `isResponsive` is
 *      false until a receipt arrives. After `DEAD_AFTER_MS`, the link is closed. In both cases, up
 *      to `KEPT_BYTES_MAX` of the unacknowledged messages go to `onPossiblyLost`.
 *   3. A link without unacknowledged messages sets no new timer: it never wakes an idle process.
 */
import type { Socket } from 'node:net';
import { DecodeError, joinParts } from '@kvstore/std';
import type { AuthenticatedLink } from './handshake.ts';
import type { LinkFault } from './link-error.ts';
import type { LinkFrames } from './link-frames.ts';
import {
  decodeReceipt,
  type LinkMessage,
  messageBytes,
  NAME_TAKEN,
  type OutgoingMessage,
  PieceReader,
  RECEIPT_BYTES,
} from './link-wire.ts';

export interface SendingOptions {
  readonly ackTimeoutMs: number;
  /**
   * Called with messages that may not have arrived. Without this callback, messages are not kept
   * after they are written.
   */
  readonly onPossiblyLost?: ((messages: readonly LinkMessage[]) => void) | undefined;
  readonly onClosed: (why: LinkFault) => void;
}

interface UnackedMessage {
  readonly message: OutgoingMessage;
  /** The stream offset at which the message ends. */
  readonly end: number;
}

/**
 * The limit on unacknowledged bytes. This is above Raft's own limit on the bytes in flight to one
 * follower.
 */
const WINDOW_BYTES = 16 * 1024 * 1024;
const KEPT_BYTES_MAX = 64 * 1024;
const DEAD_AFTER_MS = 2_000;
/** Time to flush pending messages before closing. */
const DRAIN_MS = 500;

export class SendingLink {
  readonly #socket: Socket;
  readonly #frames: LinkFrames;
  readonly #options: SendingOptions;
  readonly #receiptReader = new PieceReader(RECEIPT_BYTES);
  #sentBytes = 0;
  #ackedBytes = 0;
  /** The oldest unacknowledged messages. */
  #keptForLossReport: UnackedMessage[] = [];
  #keptBytes = 0;
  /** When the oldest unacknowledged message was sent, or the last receipt arrived. */
  #waitingSinceMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #isSuspect = false;
  /** Buffers queued in this turn of the event loop, which are sent in one write. */
  #unwritten: Uint8Array[] = [];
  #isClosedGracefully = false;
  #closeReason: LinkFault = 'hung-up';

  constructor({ socket, frames }: AuthenticatedLink, options: SendingOptions) {
    this.#socket = socket;
    this.#frames = frames;
    this.#options = options;
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('close', () => this.#onClose());
  }

  /** Whether the peer acknowledges in time, as far as is known. */
  get isResponsive(): boolean {
    return !this.#isSuspect && this.#socket.writable;
  }

  /** Returns false if the link is full or no longer writable. */
  send(message: OutgoingMessage): boolean {
    const bytes = messageBytes(message);
    const unackedBytes = this.#sentBytes - this.#ackedBytes;
    if (unackedBytes + bytes > WINDOW_BYTES || !this.#socket.writable) return false;
    if (unackedBytes === 0) this.#waitingSinceMs = performance.now();
    this.#sentBytes += bytes;
    if (this.#options.onPossiblyLost !== undefined && this.#keptBytes + bytes <= KEPT_BYTES_MAX) {
      this.#keptForLossReport.push({ message, end: this.#sentBytes });
      this.#keptBytes += bytes;
    }
    if (this.#unwritten.length === 0) process.nextTick(() => this.#flush());
    this.#unwritten.push(...this.#frames.encode(message));
    if (this.#timer === undefined) this.#scheduleCheck(this.#options.ackTimeoutMs);
    return true;
  }

  /** Destroys the connection at once. */
  destroy(why: LinkFault): void {
    if (!this.#socket.destroyed) this.#closeReason = why;
    this.#socket.destroy();
  }

  /** Flushes and closes, without passing unacknowledged messages to `onPossiblyLost`. */
  flushAndClose(): void {
    this.#isClosedGracefully = true;
    this.#flush();
    this.#socket.end();
    const drainTimer = setTimeout(() => this.#socket.destroy(), DRAIN_MS);
    this.#socket.once('close', () => clearTimeout(drainTimer));
  }

  #flush(): void {
    const parts = this.#unwritten;
    this.#unwritten = [];
    if (!this.#socket.writable) return;
    // Cork only for several buffers, so that a single one bypasses the stream's queue.
    if (parts.length > 1) this.#socket.cork();
    for (const part of parts) this.#socket.write(part);
    if (parts.length > 1) this.#socket.uncork();
  }

  #onData(chunk: Uint8Array): void {
    try {
      for (const piece of this.#receiptReader.feed(chunk)) this.#onReceipt(decodeReceipt(piece));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.destroy('malformed');
    }
  }

  #onReceipt(bytes: number): void {
    // This reserved value is not a count: the peer already has a link to another process with our
    // name.
    if (bytes === NAME_TAKEN) {
      this.destroy('taken');
      return;
    }
    this.#ackedBytes += bytes;
    if (this.#ackedBytes > this.#sentBytes)
      throw new DecodeError('the receipt acknowledges more than was sent');
    this.#waitingSinceMs = performance.now();
    this.#isSuspect = false;
    this.#keptForLossReport = this.#keptForLossReport.filter(({ end }) => end > this.#ackedBytes);
    this.#keptBytes = this.#keptForLossReport.reduce(
      (sum, { message }) => sum + messageBytes(message),
      0,
    );
  }

  /** Runs the check after pending I/O: if this process was stalled, receipts may still be unread. */
  #scheduleCheck(ms: number): void {
    this.#timer = setTimeout(() => setImmediate(() => this.#checkReceiptTimeout()), ms).unref();
  }

  #checkReceiptTimeout(): void {
    this.#timer = undefined;
    if (this.#socket.destroyed || this.#sentBytes === this.#ackedBytes) return;
    const { ackTimeoutMs } = this.#options;
    const waitedMs = performance.now() - this.#waitingSinceMs;
    if (waitedMs >= DEAD_AFTER_MS) {
      this.destroy('silent');
      return;
    }
    if (waitedMs >= ackTimeoutMs && !this.#isSuspect) {
      this.#isSuspect = true;
      this.#reportPossiblyLost();
    }
    // A suspect link is checked every `ackTimeoutMs`, not only at `DEAD_AFTER_MS`: a receipt may
    // clear the suspicion meanwhile, and the next stall must be noticed in time too.
    const limitMs = this.#isSuspect ? DEAD_AFTER_MS : ackTimeoutMs;
    this.#scheduleCheck(Math.min(limitMs - waitedMs, ackTimeoutMs));
  }

  #onClose(): void {
    clearTimeout(this.#timer);
    if (!this.#isClosedGracefully) this.#reportPossiblyLost();
    this.#options.onClosed(this.#closeReason);
  }

  #reportPossiblyLost(): void {
    const messages = this.#keptForLossReport.map(({ message: { subject, payload } }) => ({
      subject,
      payload: joinParts(payload),
    }));
    this.#keptForLossReport = [];
    this.#keptBytes = 0;
    if (messages.length > 0) this.#options.onPossiblyLost?.(messages);
  }
}
