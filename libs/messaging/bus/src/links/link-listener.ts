/**
 * Accepts links (direct connections) from other processes, for all lanes (traffic classes).
 *
 * A link is encrypted in one of two ways. With configured certificates (`identity.tls`), the
 * listener is a TLS server, and the link's own handshake follows that of TLS. Otherwise the link's
 * handshake comes first, and upgrades the socket to TLS unless the peer is too old for that.
 *
 * Invariants
 *   1. No message is accepted before the peer has authenticated (`handshake.ts`).
 *   2. At most `CONNECTIONS_MAX` connections are open. On most lanes a peer has one link: a new one
 *      replaces the old.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createSecureServer, type TLSSocket } from 'node:tls';
import { crash } from '@kvstore/std';
import { HANDSHAKE_MS, type LinkIdentity, acceptHandshake } from './handshake.ts';
import { type LinkCall, LinkError, type LinkFault, RefusedCallError } from './link-error.ts';
import { linkTlsOptions } from './link-tls.ts';
import type { LinkMessage } from './link-wire.ts';
import { ReceivingLink, type AcceptResult } from './receiving-link.ts';
import { isCertificateDateError, type NatsTls } from '../nats/nats-tls.ts';

export interface LinkRefusal {
  readonly why: LinkFault;
  readonly address: string | undefined;
  /**
   * The names of the connecting process and of the process that it wanted to reach. Set only if the
   * secret or the name was wrong (see `RefusedCallError`).
   */
  readonly call?: LinkCall | undefined;
}

export interface LinkListenerOptions {
  readonly identity: LinkIdentity;
  readonly host: string;
  readonly port: number;
  /** Called when a connection was closed because of its credentials or messages. */
  readonly onRefused?: (refusal: LinkRefusal) => void;
}

/**
 * Handles a message. `from` and `address` identify the sending process. Any result but true refuses
 * the message and closes the link.
 */
type MessageHandler = (message: LinkMessage, from: string, address: string) => AcceptResult;

/** The default for `receiptMs`: the longest delay before received messages are acknowledged. */
const RECEIPT_MS = 25;

interface Lane {
  readonly onMessage: MessageHandler;
  readonly receiptMs: number;
  /**
   * If true, a peer's new link replaces its previous one. Otherwise both stay open, and `onMessage`
   * decides whose messages to refuse.
   */
  readonly hasOneLinkPerPeer: boolean;
}

/** Twice what the largest cluster needs. */
const CONNECTIONS_MAX = 128;

export class LinkListener {
  readonly identity: LinkIdentity;
  readonly #onRefused: (refusal: LinkRefusal) => void;
  readonly #server: Server;
  readonly #lanes = new Map<string, Lane>();
  /** The open links of the lanes with `hasOneLinkPerPeer`, keyed by lane and name of the peer. */
  readonly #singleLinks = new Map<string, Socket>();
  readonly #sockets = new Set<Socket>();
  #currentTls: NatsTls | undefined;

  private constructor({ identity, onRefused = () => undefined }: LinkListenerOptions) {
    this.identity = identity;
    this.#onRefused = onRefused;
    this.#server =
      identity.tls === undefined ? createServer() : this.#createTlsServer(identity.tls);
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.on('connection', (socket: Socket) => this.#onConnection(socket));
  }

  /** Rejects with the system error if it cannot listen. Port 0 picks a free one. */
  static async open(options: LinkListenerOptions): Promise<LinkListener> {
    const listener = new LinkListener(options);
    listener.#server.listen(options.port, options.host);
    await once(listener.#server, 'listening');
    return listener;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** The number of open incoming links on the lanes with `hasOneLinkPerPeer`. */
  get incomingLinkCount(): number {
    return this.#singleLinks.size;
  }

  /** Starts accepting the messages of a lane. */
  serve(
    lane: string,
    handler: MessageHandler,
    hasOneLinkPerPeer = true,
    receiptMs = RECEIPT_MS,
  ): void {
    this.#lanes.set(lane, { onMessage: handler, hasOneLinkPerPeer, receiptMs });
  }

  async close(): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #createTlsServer(readTls: () => NatsTls): Server {
    this.#currentTls = readTls();
    const server = createSecureServer({
      ...linkTlsOptions(this.#currentTls),
      requestCert: true,
      handshakeTimeout: HANDSHAKE_MS,
    });
    // Load renewed certificates for each connection. This handler is prepended so that it runs
    // before the TLS handshake starts.
    server.prependListener('connection', () => {
      const latestTls = readTls();
      if (latestTls !== this.#currentTls) server.setSecureContext(linkTlsOptions(latestTls));
      this.#currentTls = latestTls;
    });
    server.on('secureConnection', (socket: TLSSocket) => {
      // Check both, because `authorized` can be true without a certificate (nodejs/node#35317).
      const isVerified = socket.getPeerX509Certificate() !== undefined && socket.authorized;
      if (isVerified) this.#authenticate(socket).catch(crash);
      else
        this.#refuse(
          socket,
          isCertificateDateError(socket.authorizationError) ? 'expired' : 'certificate',
        );
    });
    server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: TLSSocket) =>
      this.#refuse(socket, error.code === 'ECONNRESET' ? 'hung-up' : 'certificate'),
    );
    return server;
  }

  #onConnection(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('error', () => undefined);
    // Lets the kernel detect a dead peer without waking this process.
    socket.setKeepAlive(true, 60_000);
    // A TLS server authenticates the peer in its `secureConnection` handler instead.
    if (this.identity.tls === undefined) this.#authenticate(socket).catch(crash);
  }

  async #authenticate(incomingSocket: Socket): Promise<void> {
    // On a TLS server, `incomingSocket` wraps the socket that `#onConnection` has seen, and needs
    // its own error handler. Without one, a socket error would end the process.
    incomingSocket.on('error', () => undefined);
    incomingSocket.setNoDelay(true);
    const { remoteAddress: address = '' } = incomingSocket;
    try {
      const isServed = (lane: string): boolean => this.#lanes.has(lane);
      const { lane, from, socket, frames } = await acceptHandshake(
        incomingSocket,
        this.identity,
        isServed,
      );
      if (this.#lanes.get(lane)?.hasOneLinkPerPeer === true)
        this.#replaceLink(`${lane} ${from}`, socket);
      const link = new ReceivingLink(socket, {
        frames,
        deliver: (message) => this.#lanes.get(lane)?.onMessage(message, from, address) ?? false,
        receiptMs: this.#lanes.get(lane)?.receiptMs ?? RECEIPT_MS,
        onRefused: ({ code }) => this.#refuse(socket, code),
      });
      link.listen();
    } catch (error) {
      if (!(error instanceof LinkError)) throw error;
      this.#refuse(
        incomingSocket,
        error.code,
        error instanceof RefusedCallError ? error.call : undefined,
      );
    }
  }

  #replaceLink(linkKey: string, socket: Socket): void {
    this.#singleLinks.get(linkKey)?.destroy();
    this.#singleLinks.set(linkKey, socket);
    socket.once('close', () => {
      if (this.#singleLinks.get(linkKey) === socket) this.#singleLinks.delete(linkKey);
    });
  }

  #refuse(socket: Socket, why: LinkFault, call?: LinkCall): void {
    const address = socket.remoteAddress;
    socket.destroy();
    this.#onRefused({ why, address, call });
  }
}
