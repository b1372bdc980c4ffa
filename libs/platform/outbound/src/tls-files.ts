/**
 * The trusted CAs and the client certificate for outgoing TLS connections.
 *
 * Invariants
 *   1. Every authority in `ca` is a trust anchor. An intermediate CA is trusted without its root,
 *      which does not make that root or its other intermediates trusted.
 *   2. When the files change, new connections use the new content within a second. A valid
 *      certificate is never replaced by an invalid one.
 *   3. No connection waits for a file. The files are read in the background.
 */
import { X509Certificate } from 'node:crypto';
import { isIP, type TcpNetConnectOpts } from 'node:net';
import { connect, type ConnectionOptions, createSecureContext, type TLSSocket } from 'node:tls';
import { CertificatesInUse } from './certificates/certificates-in-use.ts';
import { refusedReplacement } from './certificates/validity.ts';
import { PolledFiles, type ReadFile } from './polled-files.ts';
import { trustAnchorsIn } from './trust-anchors.ts';

/** The contents of the TLS files, in PEM. */
export interface TlsFiles {
  /** Defaults to the authorities that Node.js trusts. */
  readonly ca?: string | Buffer | undefined;
  /**
   * Allows `ca` to hold the server's own certificate instead of a CA. Used for connections from one
   * KVStore cluster to another.
   */
  readonly allowsPinning?: boolean;
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
}

/** Called for each new connection. It must not throw: see `reloadingTlsFiles`. */
export type ReadTls = () => TlsFiles;

type Destination = { readonly host: string } & (
  Pick<TcpNetConnectOpts, 'port' | 'lookup'> | Pick<ConnectionOptions, 'socket'>
);

type TlsRules = Pick<ConnectionOptions, 'minVersion' | 'checkServerIdentity'>;

/** The part of `EventLog` that `reloadingTlsFiles` needs. */
export interface ReloadLog {
  event(
    level: 'info' | 'warn',
    message: string,
    fields: { readonly cause?: string; readonly remedy?: string },
  ): void;
}

/**
 * Returns a function that gives the current content of the TLS files: the same object until they
 * change.
 *
 * `parse` runs immediately, so that invalid files abort startup, and again whenever the files
 * change. If they become invalid later, the last valid content stays in use. Files can be briefly
 * invalid even in a normal renewal, because the certificate and its key are replaced one after the
 * other. Each reason for a failed reload is logged once, under the name `ownerName`.
 */
export function reloadingTlsFiles<Files extends TlsFiles>(
  parse: (read: ReadFile) => Files,
  ownerName: string,
  log: ReloadLog,
): () => Files {
  const files = new PolledFiles<Files>({
    parse: (read, current) => (current ? validatedReplacement(parse(read), current) : parse(read)),
    onFault(cause) {
      // `onFault` is called without a cause when the fault has ended.
      if (cause === undefined)
        return log.event('info', `the files of ${ownerName} can be used again`, {});
      const message = `the files of ${ownerName} cannot be used: the previous ones stay in use`;
      log.event('warn', message, {
        cause,
        remedy: 'correct the files; they are read every second',
      });
    },
  });
  if ((files.current.ca ?? files.current.cert) !== undefined) {
    // Register the certificates for warnings about their expiry. `log` serves as the key for
    // finding this thread's list of certificates.
    CertificatesInUse.forLogger(log).add(ownerName, {
      current: () => files.current,
      fault: () => files.fault,
    });
  }
  return () => {
    // The files are polled every second, and each connection starts one more background read. If
    // this connection fails because the files are outdated, its retry gets the new ones.
    files.poll();
    return files.current;
  };
}

/**
 * Returns `files` if they may replace `current`, and throws otherwise. `createSecureContext`
 * detects a broken `cert` or `key`, but `ca` needs its own check: OpenSSL silently skips what it
 * cannot parse in `ca`, and would then trust no certificate.
 */
function validatedReplacement<Files extends TlsFiles>(files: Files, current: TlsFiles): Files {
  const { ca, cert, key } = files;
  if (ca !== undefined && !hasWholeCertificates(String(ca))) {
    throw new Error('the CA file is empty, truncated or not in PEM format');
  }
  createSecureContext({ cert, key });
  // Never replace a valid certificate with an invalid one (invariant 2).
  const refusal = refusedReplacement(current, files, Date.now());
  if (refusal !== undefined) throw new Error(refusal);
  return files;
}

function hasWholeCertificates(pem: string): boolean {
  const blocks = pem
    .split(/(?=-----BEGIN )/)
    .filter((block) => /^-----BEGIN [A-Z\d ]*CERTIFICATE/.test(block));
  try {
    // The constructor throws for a damaged certificate.
    return blocks.map((block) => new X509Certificate(block)).length > 0;
  } catch {
    return false;
  }
}

/** Returns the options for `node:tls`, and for libraries that pass their options to it. */
export function tlsOptions({ ca, cert, key, allowsPinning = false }: TlsFiles) {
  const anchors = ca && trustAnchorsIn(String(ca));
  return { ca: anchors, cert, key, allowPartialTrustChain: allowsPinning };
}

/** The server's certificate must match `host`, unless `rules` overrides that check. */
export function connectTls(to: Destination, files: TlsFiles = {}, rules: TlsRules = {}): TLSSocket {
  // TLS does not allow an IP address as the server name (SNI).
  const servername = isIP(to.host) === 0 ? to.host : undefined;
  return connect({ ...to, ...tlsOptions(files), servername, ...rules });
}
