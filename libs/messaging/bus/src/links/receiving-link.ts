/**
 * The receiving end of a link: accepts messages and acknowledges them with receipts. A receipt has
 * the number of bytes received since the previous receipt. The special value `NAME_TAKEN` instead
 * tells the sender that another process has its name.
 *
 * Invariants
 *   1. The first message after a pause is acknowledged at once. Later ones are acknowledged in
 *      batches, within `receiptMs`, because a receipt costs as much as a message.
 *   2. A peer that does not read its receipts is disconnected before they fill the memory.
 */
import type { Socket } from 'node:net';
import { DecodeError } from '@kvstore/std';
import { LinkError } from './link-error.ts';
import type { LinkFrames } from './link-frames.ts';
import {
  decodeMessage,
  encodeReceipt,
  type LinkMessage,
  MESSAGE_BYTES_MAX,
  messageBytes,
  NAME_TAKEN,
  PieceReader,
} from './link-wire.ts';

/**
 * True if the message was delivered, false if this process does not accept the subject, or
 * 'name-taken' if another process has the sender's name.
 */
export type AcceptResult = boolean | 'name-taken';

export interface ReceivingOptions {
  readonly frames: LinkFrames;
  /** Delivers a received message. Any result but true closes the link. */
  readonly deliver: (message: LinkMessage) => AcceptResult;
  /** Maximum acknowledgement delay. Must be well below the sender's `ackTimeoutMs`. */
  readonly receiptMs: number;
  /** Called with the error for which the connection is closed. */
  readonly onRefused: (error: LinkError) => void;
}

/**
 * A receipt is sent immediately once this many bytes are unacknowledged, so that the sender's
 * window does not fill up.
 */
const UNACKED_BYTES_MAX = 1024 * 1024;
/** The link is closed if the receipts in the socket's write buffer exceed this size (invariant 2). */
const UNREAD_BYTES_MAX = 64 * 1024;

export class ReceivingLink {
  readonly #socket: Socket;
  readonly #options: ReceivingOptions;
  readonly #pieces = new PieceReader(MESSAGE_BYTES_MAX);
  #unackedBytes = 0;
  #lastReceiptAtMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, options: ReceivingOptions) {
    this.#socket = socket;
    this.#options = options;
  }

  /** Starts accepting messages. */
  listen(): void {
    this.#socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    this.#socket.on('close', () => clearTimeout(this.#timer));
  }

  #onData(chunk: Uint8Array): void {
    for (const message of this.#messagesOf(chunk)) {
      // An earlier message may have closed the socket.
      if (!this.#socket.writable) return;
      // If the payload ends with this link's authentication tag, `accept` overwrites that tag with
      // the one that the frame codecs of this process expect (see `link-frames.ts`).
      this.#options.frames.accept(message.payload);
      const result = this.#options.deliver(message);
      if (result !== true) {
        if (result === 'name-taken') this.#socket.end(encodeReceipt(NAME_TAKEN));
        else this.#refuse(new LinkError('malformed'));
        return;
      }
      this.#unackedBytes += messageBytes(message);
    }
    if (this.#unackedBytes > 0) this.#scheduleReceipt();
  }

  /**
   * Decodes the messages of a chunk. The messages are delivered outside this `try`, because
   * exceptions from their handlers are bugs and must end the process.
   */
  #messagesOf(chunk: Uint8Array): readonly LinkMessage[] {
    try {
      return this.#pieces.feed(chunk).map(decodeMessage);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#refuse(new LinkError('malformed', error));
      return [];
    }
  }

  #scheduleReceipt(): void {
    const waitMs = this.#lastReceiptAtMs + this.#options.receiptMs - performance.now();
    if (waitMs <= 0 || this.#unackedBytes >= UNACKED_BYTES_MAX) this.#sendReceipt();
    else this.#timer ??= setTimeout(() => this.#sendReceipt(), waitMs).unref();
  }

  #sendReceipt(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (!this.#socket.writable) return;
    this.#lastReceiptAtMs = performance.now();
    this.#socket.write(encodeReceipt(this.#unackedBytes));
    this.#unackedBytes = 0;
    if (this.#socket.writableLength > UNREAD_BYTES_MAX) this.#refuse(new LinkError('silent'));
  }

  #refuse(error: LinkError): void {
    this.#socket.destroy();
    this.#options.onRefused(error);
  }
}
