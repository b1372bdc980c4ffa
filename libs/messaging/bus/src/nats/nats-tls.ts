/**
 * Sets up TLS 1.3 with nats-servers, and diagnoses failures. The `nats` library reports only some
 * causes: a server that refuses this process's certificate looks unreachable. So the diagnosis
 * makes its own connection to the server.
 */
import { once } from 'node:events';
import { connect as dial, type Socket } from 'node:net';
import { checkServerIdentity, type PeerCertificate, type TLSSocket } from 'node:tls';
import {
  connectTls,
  dialOptions,
  type TlsFiles,
  validitiesOf,
  whyInvalid,
} from '@kvstore/outbound';
import { hostPort } from '@kvstore/std';
import type { ServerInfo } from 'nats';

/** TLS certificates and key, in PEM format. */
export interface NatsTls {
  /** The CA certificates used to verify nats-servers. */
  readonly ca: string;
  /** The client certificate and key, used if the server requests a certificate. */
  readonly own: { readonly cert: string; readonly key: string } | undefined;
}

export type TlsFaultCode =
  /** This process requires TLS, but the server does not offer it. */
  | 'NO_TLS'
  /** The server requires TLS, but this process has no CA configured. */
  | 'TLS_REQUIRED'
  | 'SERVER_NOT_TRUSTED'
  /** A certificate or CA certificate on either side has expired or is not valid yet. */
  | 'EXPIRED'
  /** The certificate was issued for another server. */
  | 'OTHER_SERVER'
  | 'CERTIFICATE_REQUIRED'
  | 'CERTIFICATE_REFUSED';

export interface TlsFault {
  readonly code: TlsFaultCode;
  /** One line for an operator, which names the server. */
  readonly message: string;
}

/** Called for each dial, so that certificate files can be replaced. */
export type ReadTls = () => NatsTls;

export function natsTlsFilesOf({ ca, own }: NatsTls): TlsFiles {
  return { ca, cert: own?.cert, key: own?.key };
}

/**
 * Starts TLS on the connection to `host`. The server's certificate may name any of `servers`,
 * because they all form one bus.
 */
export function startTls(
  to: { readonly socket: Socket; readonly host: string },
  servers: readonly string[],
  files: TlsFiles,
): TLSSocket {
  const hosts = servers.map((server) => addressOf(server).host);
  return connectTls(to, files, {
    minVersion: 'TLSv1.3',
    checkServerIdentity: (_, certificate) => hostNameError(hosts, certificate),
  });
}

/**
 * Diagnoses a failed connection by dialling `server` again. `readTls` is undefined if this process has
 * no TLS configured. Returns undefined if TLS is not the problem, or the server does not respond.
 */
export async function diagnoseTls(
  server: string,
  readTls: ReadTls | undefined,
  timeoutMs: number,
): Promise<TlsFault | undefined> {
  const signal = AbortSignal.timeout(timeoutMs);
  const { host, port } = addressOf(server);
  const socket = dial({ host, port, ...dialOptions() });
  // Ignore errors that occur after the diagnosis.
  socket.on('error', () => undefined);
  const serverLabel = `the nats-server at ${hostPort(host, port)}`;
  try {
    const { info } = await readServerGreeting(socket, signal);
    const { tls_required: isRequired, tls_available: isOffered } = info;
    if (readTls === undefined) {
      if (isRequired !== true) return undefined;
      const message = `${serverLabel} requires TLS, but this process has no CA certificate to verify it`;
      return { code: 'TLS_REQUIRED', message };
    }
    if (isRequired !== true && isOffered !== true) {
      return { code: 'NO_TLS', message: `${serverLabel} does not speak TLS` };
    }
    const tls = readTls();
    const fault = await handshakeFault(socket, { serverLabel, server, tls, signal });
    // If one of our own certificates is outside its validity period, report that as the cause of
    // the failed handshake.
    return fault && (ownExpiryFault(serverLabel, tls) ?? fault);
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}

/** Returns a fault if this process's own certificate or CA has expired or is not valid yet. */
function ownExpiryFault(serverLabel: string, tls: NatsTls): TlsFault | undefined {
  const nowMs = Date.now();
  for (const validity of validitiesOf(natsTlsFilesOf(tls), nowMs)) {
    const why = whyInvalid(validity, nowMs);
    if (why === undefined) continue;
    return {
      code: 'EXPIRED',
      message: `no TLS with ${serverLabel}: the ${validity.kind} of nats_tls ${why}`,
    };
  }
  return undefined;
}

/** Whether OpenSSL has refused a chain because of its dates. */
export function isCertificateDateError(code: unknown): boolean {
  return code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID';
}

interface Handshake {
  readonly serverLabel: string;
  readonly server: string;
  readonly tls: NatsTls;
  readonly signal: AbortSignal;
}

/**
 * Tries a TLS handshake, and checks two things in turn: that this process accepts the server's
 * certificate, and that the server accepts this process.
 */
async function handshakeFault(
  socket: Socket,
  { serverLabel, server, tls, signal }: Handshake,
): Promise<TlsFault | undefined> {
  const tlsSocket = startTls(
    { socket, host: addressOf(server).host },
    [server],
    natsTlsFilesOf(tls),
  );
  try {
    await once(tlsSocket, 'secureConnect', { signal });
  } catch (error) {
    const code = tlsErrorCode(error);
    if (code === undefined) return undefined;
    if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
      return { code: 'OTHER_SERVER', message: `${serverLabel} has a certificate for other names` };
    }
    return {
      code: isCertificateDateError(code) ? 'EXPIRED' : 'SERVER_NOT_TRUSTED',
      message: `the certificate of ${serverLabel} is refused (${code})`,
    };
  }
  try {
    // In TLS 1.3, the server checks the client certificate only after the client's side of the
    // handshake has finished. So send a PING: the server responds unless it has refused the
    // certificate.
    tlsSocket.write('PING\r\n');
    await once(tlsSocket, 'data', { signal });
    return undefined;
  } catch (error) {
    if (signal.aborted) return undefined;
    if (tls.own === undefined) {
      return {
        code: 'CERTIFICATE_REQUIRED',
        message: `${serverLabel} requires a client certificate`,
      };
    }
    const message = `${serverLabel} refuses the certificate of this process (${tlsErrorCode(error) ?? 'connection closed'})`;
    return { code: 'CERTIFICATE_REFUSED', message };
  } finally {
    tlsSocket.destroy();
  }
}

/**
 * Returns the code of a TLS error. Returns undefined for a network error (which has a `syscall`),
 * and for an aborted wait.
 */
export function tlsErrorCode(error: unknown): string | undefined {
  const { code, syscall } = (error ?? {}) as Partial<NodeJS.ErrnoException>;
  return syscall === undefined && code !== 'ABORT_ERR' ? code : undefined;
}

/** Returns undefined if the certificate names any of `hosts`. */
function hostNameError(hosts: readonly string[], certificate: PeerCertificate): Error | undefined {
  const faults = hosts.map((host) => checkServerIdentity(host, certificate));
  return faults.includes(undefined) ? undefined : faults[0];
}

/** The INFO line that a nats-server sends first, and all bytes that were read with it. */
export async function readServerGreeting(
  socket: Socket,
  signal: AbortSignal,
): Promise<{ readonly info: ServerInfo; readonly bytes: Buffer }> {
  let bytes = Buffer.alloc(0);
  while (!bytes.includes('\n')) {
    await once(socket, 'readable', { signal });
    const chunk = socket.read() as Buffer | null;
    if (chunk !== null) bytes = Buffer.concat([bytes, chunk]);
  }
  const json = /^INFO\s+(.*)/i.exec(bytes.toString())?.[1];
  if (json === undefined) throw new Error('unexpected response from server');
  return { info: JSON.parse(json) as ServerInfo, bytes };
}

export function addressOf(server: string): { readonly host: string; readonly port: number } {
  const { hostname, port } = new URL(server);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 4222) };
}
