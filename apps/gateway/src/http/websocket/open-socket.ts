/**
 * One WebSocket, for any subprotocol. If the peer stops reading, the gateway stops reading from it,
 * so that answers do not pile up.
 *
 * The owner calls `tick` every 20 s, which sends a ping. The socket is closed if the peer has
 * neither sent nor read anything for `SILENT_TICKS_MAX` ticks, or has long had no subscription.
 */
import type { Duplex } from 'node:stream';
import type { Sender, WatchConnection } from '@kvstore/service';
import type { WebSocket } from 'ws';
import type { SenderIdentity } from '../../tls/client-certificate.ts';

/** Implements a protocol on a socket. */
export interface SocketHandler {
  receive(message: Buffer): void;
  /** Called when the send buffer has drained. */
  onDrained(): void;
  /** Called when the socket has closed. No calls follow. */
  onClosed(code: number, reason: string): void;
  /** Whether the handler has no work in progress. */
  readonly isIdle: boolean;
  /** The close code for a peer that answers no ping. Default: 1008. */
  readonly pingTimeoutCloseCode?: number;
}

/** The close code for an outage. Clients reconnect after it. */
export const TRY_AGAIN_LATER = 1013;

/**
 * Above this many bytes that the peer has not read, the socket `isFull`. The handler should then
 * stop sending, because the send methods do not check the limit.
 */
const UNREAD_BYTES_MAX = 256 * 1024;
const OPEN = 1;
/** RFC 6455, 7.4.1: the peer has violated a policy. */
const POLICY_VIOLATION = 1008;
const INTERNAL_ERROR = 1011;

const SILENT_TICKS_MAX = 3;
/** A socket whose handler is idle, with no subscriptions, is closed after this many ticks. */
const IDLE_TICKS_MAX = 15;

export class OpenSocket implements WatchConnection {
  readonly requestId: string;
  /** The TCP or TLS connection underneath the WebSocket. */
  readonly connection: Duplex;
  /** The credentials and the forwarded address of the upgrade request. */
  readonly #identity: SenderIdentity;
  readonly #webSocket: WebSocket;
  readonly #onError: (error: unknown) => void;
  #handler: SocketHandler | undefined;
  #silentTicks = 0;
  #idleTicks = 0;

  constructor(
    socket: WebSocket,
    connection: Duplex,
    requestId: string,
    identity: SenderIdentity,
    onError: (error: unknown) => void,
  ) {
    this.#onError = onError;
    this.#webSocket = socket;
    this.#identity = identity;
    this.connection = connection;
    this.requestId = requestId;
    socket
      .on('message', (message: Buffer) => this.#receive(message))
      .on('pong', () => (this.#silentTicks = 0))
      // An error means an invalid frame. The library closes the socket with the right code.
      .on('error', () => undefined)
      .on('close', (code: number, reason: Buffer) =>
        this.#callHandler((handler) => handler.onClosed(code, reason.toString())),
      );
    connection.on('drain', () => {
      this.#silentTicks = 0;
      socket.resume();
      if (this.isOpen) this.#callHandler((handler) => handler.onDrained());
    });
  }

  get sender(): Sender {
    return { ...this.#identity, requestId: this.requestId, socket: this.connection };
  }

  setHandler(handler: SocketHandler): void {
    this.#handler = handler;
  }

  get isOpen(): boolean {
    return this.#webSocket.readyState === OPEN;
  }

  get protocol(): string {
    return this.#webSocket.protocol;
  }

  /** `SocketHandler.onDrained` is called when this becomes false. */
  get isFull(): boolean {
    return this.#webSocket.bufferedAmount > UNREAD_BYTES_MAX;
  }

  /** True for a TLS socket, which copies each message to encrypt it. */
  get copiesMessages(): boolean {
    return 'encrypted' in this.connection;
  }

  get unsentBytes(): number {
    return this.connection.destroyed ? 0 : this.#webSocket.bufferedAmount;
  }

  send(message: string): void {
    if (this.isOpen) this.#webSocket.send(message);
  }

  /** Sends UTF-8 as text messages, in one system call. */
  sendAll(messages: readonly Buffer[]): void {
    if (!this.isOpen) return;
    this.connection.cork();
    for (const message of messages) this.#webSocket.send(message, { binary: false });
    this.connection.uncork();
  }

  /** Sends one text message in parts, which may be shared with other sockets and are not copied. */
  sendParts(...parts: readonly (string | Buffer)[]): void {
    if (!this.isOpen) return;
    for (const [at, part] of parts.entries())
      this.#webSocket.send(part, { binary: false, fin: at === parts.length - 1 });
  }

  close(code: number, reason: string): void {
    // `#receive` may have paused reading, and the peer's answer to the close frame has to be read.
    this.#webSocket.resume();
    this.#webSocket.close(code, reason);
  }

  disconnect(): void {
    this.#webSocket.terminate();
  }

  /**
   * Closes the socket if the peer has been silent, or the handler idle, for too long. Otherwise
   * sends a ping.
   */
  tick(): void {
    this.#silentTicks += 1;
    if (this.#silentTicks > SILENT_TICKS_MAX) {
      // If the peer does not read the close frame, the library cuts the connection within half a
      // minute.
      const code = this.#handler?.pingTimeoutCloseCode ?? POLICY_VIOLATION;
      this.close(code, 'nothing was read or answered for about a minute');
      return;
    }
    this.#idleTicks = this.#handler?.isIdle === true ? this.#idleTicks + 1 : 0;
    if (this.#idleTicks >= IDLE_TICKS_MAX)
      this.close(1000, 'there was no subscription for a long time');
    else if (this.isOpen) this.#webSocket.ping();
  }

  #callHandler(call: (handler: SocketHandler) => void): void {
    try {
      if (this.#handler !== undefined) call(this.#handler);
    } catch (error) {
      this.#onError(error);
      this.close(INTERNAL_ERROR, 'an unexpected error; the log of the gateway has the cause');
    }
  }

  #receive(message: Buffer): void {
    this.#silentTicks = 0;
    if (!this.isOpen) return;
    this.#callHandler((handler) => handler.receive(message));
    if (this.isFull) this.#webSocket.pause();
  }
}
