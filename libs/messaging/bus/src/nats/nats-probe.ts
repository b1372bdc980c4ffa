/**
 * Checks one nats-server, which need not be the server that the bus is connected to. The probe
 * opens a new connection and publishes a message that the bus must receive. So the check also fails
 * if the server refuses this process, or has no route to the other servers. The probe also keeps
 * the server's certificate, so that its expiry can be monitored.
 *
 * A server whose disk was full turns JetStream off until it is restarted. That counts as a fault,
 * unless no server has been seen with JetStream.
 */
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Bus } from '@kvstore/contract';
import { hostPort } from '@kvstore/std';
import { createInbox, type NatsConnection } from 'nats';
import { connectionOptions, connectOnce, type NatsConnectOptions } from './nats-connect.ts';
import { addressOf } from './nats-tls.ts';

const TIMEOUT_MS = 3_000;

/** What the probes of one bus have found out together. */
export interface ProbeFindings {
  hasJetStream: boolean;
}

export class NatsProbe {
  /** Host and port, for messages. */
  readonly address: string;
  /** The last trusted certificate of the server, in PEM. */
  certificate: string | undefined;
  readonly #server: string;
  readonly #bus: Bus;
  readonly #options: NatsConnectOptions;
  readonly #subject: string;
  readonly #findings: ProbeFindings;
  #onArrival: (() => void) | undefined;

  /**
   * `options` must be the connection options of `bus`. The NATS user needs permission to publish to
   * its own inbox.
   */
  constructor(server: string, bus: Bus, options: NatsConnectOptions, findings: ProbeFindings) {
    this.#findings = findings;
    const { host, port } = addressOf(server);
    this.address = hostPort(host, port);
    this.#server = server;
    this.#bus = bus;
    this.#options = options;
    this.#subject = createInbox(options.inboxPrefix);
    bus.subscribe(this.#subject, () => this.#onArrival?.());
  }

  /**
   * Resolves to undefined if the server works. Otherwise resolves to a phrase that completes a
   * warning after the server's name, such as "cannot be used". Must not be called concurrently.
   */
  async findFault(): Promise<string | undefined> {
    let connection: NatsConnection | undefined;
    try {
      connection = await connectOnce({
        ...connectionOptions(this.#options),
        servers: [this.#server],
        certifiedServers: this.#options.servers,
        timeout: TIMEOUT_MS,
        onSocket: (socket) => this.#recordCertificate(socket),
      });
      connection.publish(this.#subject);
      // A disconnected bus receives nothing from any server, so do not blame the probed server.
      const isRouted = (await this.#awaitMessage()) || this.#bus.status !== 'connected';
      if (!isRouted) return 'does not route messages to the server in use';
      const hasJetStream = connection.info?.jetstream === true;
      this.#findings.hasJetStream ||= hasJetStream;
      if (hasJetStream || !this.#findings.hasJetStream) return undefined;
      return 'has JetStream off, as after a full disk: free space there, and restart it';
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return `cannot be used (${code ?? message})`;
    } finally {
      await connection?.close();
    }
  }

  #awaitMessage(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, TIMEOUT_MS, false);
      this.#onArrival = () => {
        clearTimeout(timer);
        resolve(true);
      };
    });
  }

  #recordCertificate(socket: Socket): void {
    if (socket instanceof TLSSocket) this.certificate = socket.getPeerX509Certificate()?.toString();
  }
}
