/** A TLS client that offers the session of its last connection, as curl and browsers do. */
import { connect, type ConnectionOptions } from 'node:tls';

export class ResumingClient {
  readonly #options: ConnectionOptions;
  #session: Buffer | undefined;
  /** The number of connections on which the client offered a session. */
  offered = 0;
  /** The number of connections on which the server resumed the session. */
  resumed = 0;

  constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  /** Sends `request` on a new connection. Resolves with what has arrived when the server closes it. */
  exchange(request = ''): Promise<string> {
    const session = this.#session;
    if (session !== undefined) this.offered++;
    const socket = connect({ host: '127.0.0.1', ...this.#options, ...(session && { session }) });
    let answer = '';
    socket.on('secureConnect', () => {
      if (socket.isSessionReused()) this.resumed++;
    });
    socket.on('session', (next: Buffer) => (this.#session = next));
    // Waits for the session first, because a server that closes early may not have sent one yet.
    if (request !== '') socket.once('session', () => setImmediate(() => socket.write(request)));
    socket.on('data', (bytes: Buffer) => (answer += bytes.toString('latin1')));
    // A server that refuses may reset the connection.
    socket.on('error', () => undefined);
    return new Promise((resolve) => socket.once('close', () => resolve(answer)));
  }
}
