/**
 * Publishes by writing the NATS protocol's PUB commands directly to the socket, so that payloads
 * are not copied again. The `nats` library would copy what is published into its own buffer. At
 * tens of megabytes a second, this memory outside the heap causes constant full garbage
 * collections.
 *
 * Everything published in one turn of the event loop is sent in one write (`cork`). Changes of
 * subscriptions that the library has buffered are sent first, so the order is kept.
 */
import type { Socket } from 'node:net';
import type { NatsConnection } from 'nats';

const CRLF = Buffer.from('\r\n');
/**
 * Payloads up to this size are copied into one buffer with their PUB line. That is cheaper than
 * three writes.
 */
const JOINED_BYTES_MAX = 1_024;

export class NatsPublisher {
  readonly #connection: NatsConnection;
  #corked: Socket | undefined;
  #mayHaveBuffered = false;

  constructor(connection: NatsConnection) {
    this.#connection = connection;
  }

  /**
   * Call after each subscribe or unsubscribe. The library buffers these until a microtask, so the
   * next `publish` must flush them first.
   */
  onSubscriptionsChanged(): void {
    this.#mayHaveBuffered = true;
  }

  /** `socket` must be the connection's current socket. The payload must not change afterwards. */
  publish(socket: Socket, subject: string, reply: string, payload: Uint8Array): void {
    if (this.#corked !== socket) this.#cork(socket);
    if (this.#mayHaveBuffered) {
      this.#mayHaveBuffered = false;
      // `flush` writes the library's buffer synchronously. Its promise only waits for the server's
      // PONG, so it need not be awaited.
      this.#connection.flush().catch(() => undefined);
    }
    const line =
      reply === ''
        ? `PUB ${subject} ${payload.length}\r\n`
        : `PUB ${subject} ${reply} ${payload.length}\r\n`;
    if (payload.length <= JOINED_BYTES_MAX) {
      socket.write(joinLineAndPayload(line, payload));
      return;
    }
    socket.write(line, 'utf8');
    socket.write(payload);
    socket.write(CRLF);
  }

  #cork(socket: Socket): void {
    this.#corked = socket;
    socket.cork();
    process.nextTick(() => {
      if (this.#corked === socket) this.#corked = undefined;
      socket.uncork();
    });
  }
}

function joinLineAndPayload(line: string, payload: Uint8Array): Buffer {
  const lineBytes = Buffer.byteLength(line);
  const bytes = Buffer.allocUnsafe(lineBytes + payload.length + CRLF.length);
  bytes.write(line, 0);
  bytes.set(payload, lineBytes);
  bytes.set(CRLF, lineBytes + payload.length);
  return bytes;
}
