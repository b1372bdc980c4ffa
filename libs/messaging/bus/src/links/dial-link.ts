/**
 * Opens a link (a direct connection) to one peer: connects, sets up TLS if the cluster uses
 * certificates, and performs the handshake.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as secure, TLSSocket } from 'node:tls';
import { dialOptions } from '@kvstore/outbound';
import {
  type AuthenticatedLink,
  initiateHandshake,
  HANDSHAKE_MS,
  type LinkIdentity,
} from './handshake.ts';
import { LinkError } from './link-error.ts';
import { verifyListenerCertificate, linkTlsOptions } from './link-tls.ts';

/** Where a process listens for links. */
export interface LinkEndpoint {
  readonly host: string;
  readonly port: number;
}

export interface LinkTarget {
  readonly lane: string;
  readonly to: string;
  readonly endpoint: LinkEndpoint;
}

/**
 * Resolves with a mutually authenticated connection. Rejects with `LinkError`; `signal` aborts it.
 */
export async function dialLink(
  identity: LinkIdentity,
  { lane, to, endpoint: { host, port } }: LinkTarget,
  signal: AbortSignal,
): Promise<AuthenticatedLink> {
  const tls = identity.tls?.();
  const peer = { host, port, ...dialOptions() };
  const socket = tls === undefined ? connect(peer) : secure({ ...peer, ...linkTlsOptions(tls) });
  // Errors need no handling here, because a `close` event follows each.
  socket.on('error', () => undefined);
  const end = (): void => void socket.destroy();
  signal.addEventListener('abort', end, { once: true });
  try {
    await waitUntilConnected(socket, signal);
    if (tls !== undefined && socket instanceof TLSSocket) verifyListenerCertificate(socket, tls);
    socket.setNoDelay(true);
    const link = await initiateHandshake(socket, identity, { lane, to });
    if (link.socket.destroyed) throw new LinkError('hung-up');
    return link;
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', end);
  }
}

async function waitUntilConnected(socket: Socket, signal: AbortSignal): Promise<void> {
  const event = socket instanceof TLSSocket ? 'secureConnect' : 'connect';
  try {
    await once(socket, event, {
      signal: AbortSignal.any([signal, AbortSignal.timeout(HANDSHAKE_MS)]),
    });
  } catch (error) {
    throw new LinkError('unreachable', error);
  }
}
