/**
 * What an outgoing TLS connection trusts, and the certificate that it shows.
 *
 * Invariants
 *   1. Every authority in `ca` ends a chain. An intermediate authority is trusted without its root,
 *      and that root and its other intermediates are not.
 *   2. Each new connection uses the files as they are then.
 */
import { isIP, type TcpNetConnectOpts } from 'node:net';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { trustAnchorsIn } from './trust-anchors.ts';

/** All in PEM. */
export interface TlsFiles {
  /** Undefined: the authorities that Node.js trusts. */
  readonly ca?: string | Buffer | undefined;
  /** `ca` may also hold the server's own certificate, as between two stores. */
  readonly allowsPinning?: boolean;
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
}

/** Called for each new connection. It must not throw: see `reloading`. */
export type ReadTls = () => TlsFiles;

type Destination = { readonly host: string } & (
  Pick<TcpNetConnectOpts, 'port' | 'lookup'> | Pick<ConnectionOptions, 'socket'>
);

/**
 * Calls `read` at once, so that unusable files stop a start. If it throws later, the last usable
 * content stays: a certificate and its key are not replaced at the same instant.
 */
export function reloading(read: () => TlsFiles): ReadTls {
  let files = read();
  return () => {
    try {
      files = read();
    } catch {
      // The next connection reads them again.
    }
    return files;
  };
}

/** For `node:tls`, and for libraries that pass their options to it. */
export function tlsOptions({ ca, cert, key, allowsPinning = false }: TlsFiles) {
  const anchors = ca && trustAnchorsIn(String(ca));
  return { ca: anchors, cert, key, allowPartialTrustChain: allowsPinning };
}

/** The certificate of the server must name `host`. */
export function connectTls(to: Destination, files: TlsFiles = {}): TLSSocket {
  const servername = isIP(to.host) === 0 ? to.host : undefined;
  return connect({ ...to, ...tlsOptions(files), servername });
}
