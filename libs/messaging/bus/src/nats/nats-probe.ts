/**
 * Checks one nats-server, whichever one the bus uses: a new connection to it sends a message that the bus has to receive.
 * So a server also fails if it refuses this process, or has no route to the others.
 */
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Bus } from '@kvstore/contract';
import { hostPort } from '@kvstore/std';
import { createInbox, type NatsConnection } from 'nats';
import { connectionOptions, connectOnce, type NatsConnectOptions } from './nats-connect.ts';
import { addressOf } from './nats-tls.ts';

const STEP_MS = 3_000;

export class NatsProbe {
  /** Host and port, for messages. */
  readonly address: string;
  /** The last trusted certificate of the server, in PEM. */
  certificate: string | undefined;
  readonly #server: string;
  readonly #bus: Bus;
  readonly #options: NatsConnectOptions;
  readonly #subject: string;
  #onArrival: (() => void) | undefined;

  /** `options` are those of `bus`. Its user needs the permission to publish to its own inbox. */
  constructor(server: string, bus: Bus, options: NatsConnectOptions) {
    const { host, port } = addressOf(server);
    this.address = hostPort(host, port);
    this.#server = server;
    this.#bus = bus;
    this.#options = options;
    this.#subject = createInbox(options.inboxPrefix);
    bus.subscribe(this.#subject, () => this.#onArrival?.());
  }

  /** Resolves with the words that follow the server's name in a warning, or with undefined if it works. One call at a time. */
  async fault(): Promise<string | undefined> {
    let connection: NatsConnection | undefined;
    try {
      connection = await connectOnce({
        ...connectionOptions(this.#options),
        servers: [this.#server],
        certifiedServers: this.#options.servers,
        timeout: STEP_MS,
        onSocket: (socket) => this.#noteCertificate(socket),
      });
      connection.publish(this.#subject);
      // A bus without a connection hears no server, which is not the fault of this one.
      if ((await this.#arrives()) || this.#bus.status !== 'connected') return undefined;
      return 'does not route messages to the server in use';
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return `cannot be used (${code ?? message})`;
    } finally {
      await connection?.close();
    }
  }

  #arrives(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, STEP_MS, false);
      this.#onArrival = () => {
        clearTimeout(timer);
        resolve(true);
      };
    });
  }

  #noteCertificate(socket: Socket): void {
    if (socket instanceof TLSSocket) this.certificate = socket.getPeerX509Certificate()?.toString();
  }
}
