/**
 * The client address and identity that a trusted proxy forwards with a request.
 *
 * Invariant: the headers of a request are read only if its connection was registered here, which
 * `TrustedProxies` does by the address of the peer.
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Metadata } from '@kvstore/grpc';

export const FORWARDED_FOR = 'x-forwarded-for';
export const FORWARDED_CLIENT_CERT = 'x-forwarded-client-cert';

export interface Forwarded {
  /** If undefined, the address of the proxy is used. */
  readonly address: string | undefined;
  /**
   * Whether `spiffeId` identifies the client. If so, the connection's TLS certificate is ignored,
   * because it belongs to the proxy.
   */
  readonly replacesCertificate: boolean;
  /** Undefined if the client has no certificate. Empty if its certificate has no usable SPIFFE ID. */
  readonly spiffeId: string | undefined;
}

export interface Proxy {
  /** Takes the values of the two headers, with repeated lines joined by commas. */
  read(forwardedFor: string | undefined, clientCert: string | undefined): Forwarded;
}

const proxies = new WeakMap<Duplex, Proxy>();

export function registerProxy(connection: Duplex, proxy: Proxy): void {
  proxies.set(connection, proxy);
}

/** Returns undefined if the peer is not a trusted proxy. */
export function proxyOn(connection: Duplex): Proxy | undefined {
  return proxies.get(connection);
}

export function forwardedOfRequest({ socket, headers }: IncomingMessage): Forwarded | undefined {
  return proxyOn(socket)?.read(
    headers[FORWARDED_FOR]?.toString(),
    headers[FORWARDED_CLIENT_CERT]?.toString(),
  );
}

export function forwardedOfCall(call: {
  readonly metadata: Metadata;
  readonly socket: Duplex;
}): Forwarded | undefined {
  return proxyOn(call.socket)?.read(
    call.metadata.getJoined(FORWARDED_FOR),
    call.metadata.getJoined(FORWARDED_CLIENT_CERT),
  );
}
