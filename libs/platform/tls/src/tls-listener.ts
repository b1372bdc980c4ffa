/**
 * Terminates TLS in front of a server for another protocol. That server listens and counts
 * connections as it does without TLS. The server gets each socket after a successful handshake, and
 * treats it like a plain socket.
 *
 * Invariant: what a peer sends is passed on only after the peer has passed the certificate check
 * that `ClientAuth` selects. With client certificates, sessions are never resumed: resuming would
 * skip the check of a certificate that may have expired since.
 */
import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { errorCode } from '@kvstore/lifecycle';
import type { Identity } from './identity.ts';

/**
 * With `none`, client certificates are not requested. With `given`, a certificate is optional, but
 * must be valid if sent.
 */
export type ClientAuth = 'none' | 'given' | 'required';

/** Clients that offer no ALPN protocol get `http/1.1`. */
export type Protocol = 'http/1.1' | 'h2';

export interface Refusal {
  /** A short, fixed identifier, suitable as a metric label. */
  readonly cause: 'no-certificate' | 'certificate' | 'plain-http' | 'version' | 'handshake';
  readonly detail: string;
  readonly address: string | undefined;
}

export interface TlsListenerOptions {
  readonly identity: Identity;
  readonly clientAuth: ClientAuth;
  /** TLS 1.3 cipher suites, in order of preference. */
  readonly cipherSuites: readonly string[];
  /** ALPN protocols in order of preference. The first one that the client offers is used. */
  readonly protocols: readonly Protocol[];
  readonly onSecure: (socket: TLSSocket, protocol: Protocol) => void;
  /** Called when a connection is refused. The listener closes the connection. */
  readonly onRefused: (refusal: Refusal) => void;
  /** Builds the response for an HTTP/1.1 client whose certificate is missing or refused. */
  readonly buildRefusalResponse?: (refusal: Refusal) => Uint8Array;
}

const HANDSHAKE_MS_MAX = 10_000;
/** Time for the client to read why it was refused. Closing immediately would reset the connection first. */
const LINGER_MS = 1_000;

export class TlsListener {
  readonly #options: TlsListenerOptions;
  /** Only runs handshakes, and never listens: `accept` feeds it the sockets. */
  readonly #server: Server;
  /** All open sockets, both during and after their handshake. */
  readonly #sockets = new Set<Socket>();

  constructor(options: TlsListenerOptions) {
    this.#options = options;
    this.#server = createServer({
      ...contextOf(options, options.identity),
      handshakeTimeout: HANDSHAKE_MS_MAX,
      requestCert: options.clientAuth !== 'none',
      // `#verifyClient` rejects invalid certificates instead, because it reports the reason and Node does
      // not.
      rejectUnauthorized: false,
      // Choose by the server's preference instead of the client's. Browsers prefer h2, but here h2
      // serves only gRPC.
      ALPNCallback: ({ protocols }) =>
        options.protocols.find((protocol) => protocols.includes(protocol)),
    });
    this.#server.on('secureConnection', (socket: TLSSocket) => this.#verifyClient(socket));
    this.#server.on('tlsClientError', (error: Error, socket: TLSSocket) => {
      options.onRefused({ ...refusalOf(error), address: socket.remoteAddress });
      socket.destroy();
    });
  }

  /** Begins a handshake. */
  accept(socket: Socket): void {
    this.#sockets.add(socket);
    // Disallow half-open sockets during the handshake, or the server would keep waiting for a peer
    // that has disconnected.
    socket.allowHalfOpen = false;
    socket.once('close', () => this.#sockets.delete(socket));
    this.#server.emit('connection', socket);
  }

  /** The new identity applies to new connections. Open connections are unaffected. */
  replaceIdentity(identity: Identity): void {
    this.#server.setSecureContext(contextOf(this.#options, identity));
  }

  /** Closes all connections that this listener has accepted, including those still in their handshake. */
  closeAllConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #verifyClient(socket: TLSSocket): void {
    const { clientAuth, onSecure, onRefused } = this.#options;
    const fault = certificateFault(socket, clientAuth);
    if (fault !== undefined) {
      const refusal = { ...fault, address: socket.remoteAddress };
      onRefused(refusal);
      this.#closeRefused(socket, refusal);
      return;
    }
    socket.allowHalfOpen = true;
    onSecure(socket, protocolOf(socket));
  }

  /** Closes a refused connection, ignoring anything that the peer sends. */
  #closeRefused(socket: TLSSocket, refusal: Refusal): void {
    const response =
      protocolOf(socket) === 'http/1.1' && this.#options.buildRefusalResponse?.(refusal);
    if (!response) {
      socket.destroy();
      return;
    }
    socket.on('error', () => undefined);
    socket.resume().end(response);
    setTimeout(() => socket.destroy(), LINGER_MS).unref();
  }
}

/** Returns undefined if the client is accepted. */
function certificateFault(
  socket: TLSSocket,
  clientAuth: ClientAuth,
): Omit<Refusal, 'address'> | undefined {
  if (clientAuth === 'none') return undefined;
  // Check this first, because `authorized` can be true without a certificate (nodejs/node#35317).
  if (socket.getPeerX509Certificate() === undefined) {
    if (clientAuth === 'given') return undefined;
    return { cause: 'no-certificate', detail: 'the client has sent no certificate' };
  }
  if (socket.authorized) return undefined;
  const detail = `the certificate of the client is refused: ${String(socket.authorizationError)}`;
  return { cause: 'certificate', detail };
}

function protocolOf({ alpnProtocol }: TLSSocket): Protocol {
  return alpnProtocol === 'h2' ? 'h2' : 'http/1.1';
}

function contextOf({ cipherSuites, clientAuth }: TlsListenerOptions, { cert, key, ca }: Identity) {
  return {
    cert,
    key,
    ...(ca !== undefined && { ca }),
    // Disable session tickets. Node has no session cache of its own, so this prevents all
    // resumption.
    ...(clientAuth !== 'none' && { secureOptions: constants.SSL_OP_NO_TICKET }),
    minVersion: 'TLSv1.3',
    ciphers: cipherSuites.join(':'),
    honorCipherOrder: true,
  } as const;
}

function refusalOf(error: Error): Omit<Refusal, 'address'> {
  switch (errorCode(error)) {
    case 'ERR_SSL_HTTP_REQUEST':
      return { cause: 'plain-http', detail: 'the client speaks HTTP without TLS: use https://' };
    case 'ERR_SSL_UNSUPPORTED_PROTOCOL':
      return { cause: 'version', detail: 'the client does not support TLS 1.3' };
    default:
      return { cause: 'handshake', detail: error.message };
  }
}
