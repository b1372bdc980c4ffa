/**
 * Encrypts a link without certificates: TLS 1.3 with a pre-shared key, valid for this one
 * connection. The link's own handshake, which precedes TLS, derives that key from the cluster
 * secret. TLS adds an ephemeral key exchange, so a secret that leaks later does not decrypt
 * recorded traffic.
 */
import { constants } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { LinkError } from './link-error.ts';

const OPTIONS = {
  minVersion: 'TLSv1.3',
  // A pre-shared key needs a suite with SHA-256.
  ciphers: 'TLS_CHACHA20_POLY1305_SHA256',
  secureOptions: constants.SSL_OP_NO_TICKET,
} as const;

/** The dialer's side. Rejects with `LinkError`; `closed` is aborted when the socket closes. */
export async function encryptDialled(
  socket: Socket,
  psk: Uint8Array,
  closed: AbortSignal,
): Promise<TLSSocket> {
  const secure = connect({
    ...OPTIONS,
    socket,
    // No CA is trusted, so a peer that presents a certificate in place of the key is refused.
    ca: [],
    // There is no certificate whose name could be checked. The pre-shared key authenticates the
    // peer.
    checkServerIdentity: () => undefined,
    pskCallback: () => ({ psk, identity: 'kvstore' }),
  });
  // Errors need no handling here, because a `close` event follows each.
  secure.on('error', () => undefined);
  try {
    await once(secure, 'secureConnect', { signal: closed });
    return secure;
  } catch (error) {
    throw new LinkError('hung-up', error);
  }
}

/** The listener's side. It has no certificate, so only a peer with the key can complete the handshake. */
export async function encryptAccepted(
  socket: Socket,
  psk: Uint8Array,
  closed: AbortSignal,
): Promise<TLSSocket> {
  const server = createServer({ ...OPTIONS, ca: [], pskCallback: () => psk });
  server.on('tlsClientError', () => socket.destroy());
  server.emit('connection', socket);
  try {
    const [secure] = (await once(server, 'secureConnection', { signal: closed })) as [TLSSocket];
    return secure.on('error', () => undefined);
  } catch (error) {
    throw new LinkError('hung-up', error);
  }
}
