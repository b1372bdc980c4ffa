/**
 * The TLS handshake before a server of another protocol. That server listens and counts connections
 * as it does without TLS. It gets each socket when its handshake has succeeded, and reads from it as
 * from one without TLS.
 *
 * Invariant: what a peer sends is passed on only after its certificate was accepted, if one is asked
 * for. Every such connection has a full handshake: a resumed session would inherit an old verdict on a
 * chain that may have expired since.
 */
import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { errorCode } from '@kvstore/lifecycle';
import type { Identity } from './identity.ts';

/** none: certificates of clients are not asked for. given: one that is sent must be valid. */
export type ClientAuth = 'none' | 'given' | 'required';

/** `http/1.1` also for clients that offer no protocol. */
export type Protocol = 'http/1.1' | 'h2';

export interface Refusal {
  /** Short and the same for each cause, as for a metric. */
  readonly cause: 'no-certificate' | 'certificate' | 'plain-http' | 'version' | 'handshake';
  readonly detail: string;
  readonly address: string | undefined;
}

export interface TlsListenerOptions {
  readonly identity: Identity;
  readonly clientAuth: ClientAuth;
  /** Of TLS 1.3, in the order of preference. */
  readonly cipherSuites: readonly string[];
  /** The first of them that a client offers is spoken. */
  readonly protocols: readonly Protocol[];
  readonly onSecure: (socket: TLSSocket, protocol: Protocol) => void;
  /** The connection is closed. */
  readonly onRefused: (refusal: Refusal) => void;
  /** What a client is told whose certificate is missing or refused, if it speaks HTTP/1.1. */
  readonly farewell?: (refusal: Refusal) => Uint8Array;
}

const HANDSHAKE_MS_MAX = 10_000;
/** For the client to read why it was refused: closing at once would reset the connection before. */
const LINGER_MS = 1_000;

export class TlsListener {
  readonly #options: TlsListenerOptions;
  readonly #server: Server;
  /** Also after their handshake. */
  readonly #sockets = new Set<Socket>();

  constructor(options: TlsListenerOptions) {
    this.#options = options;
    this.#server = createServer({
      ...contextOf(options, options.identity),
      handshakeTimeout: HANDSHAKE_MS_MAX,
      requestCert: options.clientAuth !== 'none',
      // Why: `#judge` tells why a certificate is refused, and Node does not.
      rejectUnauthorized: false,
      // Why no list: browsers prefer h2, which here is for gRPC alone.
      ALPNCallback: ({ protocols }) =>
        options.protocols.find((protocol) => protocols.includes(protocol)),
    });
    this.#server.on('secureConnection', (socket: TLSSocket) => this.#judge(socket));
    this.#server.on('tlsClientError', (error: Error, socket: TLSSocket) => {
      options.onRefused({ ...refusalOf(error), address: socket.remoteAddress });
      socket.destroy();
    });
  }

  /** Begins a handshake. */
  accept(socket: Socket): void {
    this.#sockets.add(socket);
    // Why: else a peer that leaves during the handshake is waited for.
    socket.allowHalfOpen = false;
    socket.once('close', () => this.#sockets.delete(socket));
    this.#server.emit('connection', socket);
  }

  /** Holds for connections from now on. Those that are open stay. */
  replace(identity: Identity): void {
    this.#server.setSecureContext(contextOf(this.#options, identity));
  }

  /** Ends all connections that have come by this listener, and the handshakes under way. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #judge(socket: TLSSocket): void {
    const { clientAuth, onSecure, onRefused } = this.#options;
    const fault = certificateFault(socket, clientAuth);
    if (fault !== undefined) {
      const refusal = { ...fault, address: socket.remoteAddress };
      onRefused(refusal);
      this.#part(socket, refusal);
      return;
    }
    socket.allowHalfOpen = true;
    onSecure(socket, protocolOf(socket));
  }

  /** Nothing that the peer sends is looked at. */
  #part(socket: TLSSocket, refusal: Refusal): void {
    const words = protocolOf(socket) === 'http/1.1' && this.#options.farewell?.(refusal);
    if (!words) {
      socket.destroy();
      return;
    }
    socket.on('error', () => undefined);
    socket.resume().end(words);
    setTimeout(() => socket.destroy(), LINGER_MS).unref();
  }
}

/** Undefined: the client may come in. */
function certificateFault(
  socket: TLSSocket,
  clientAuth: ClientAuth,
): Omit<Refusal, 'address'> | undefined {
  if (clientAuth === 'none') return undefined;
  // Why first: `authorized` can be true without a certificate (nodejs/node#35317).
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
    // Node keeps no sessions itself, so without tickets none is resumed.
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
