/**
 * TLS 1.3 with nats-servers, and why it fails. The library tells only some of the causes: a server that refuses the
 * certificate of this process looks like one that does not answer. So the server is asked once more.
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

/** All in PEM. */
export interface NatsTls {
  /** Authorities whose nats-servers are trusted. */
  readonly ca: string;
  /** What this process shows, if the server asks for it. */
  readonly own: { readonly cert: string; readonly key: string } | undefined;
}

export type TlsFaultCode =
  /** This process is to speak TLS, and the server does not. */
  | 'NO_TLS'
  /** The server speaks nothing else, and this process knows no authority. */
  | 'TLS_REQUIRED'
  | 'SERVER_NOT_TRUSTED'
  /** A certificate or an authority of either side is not valid at this time. */
  | 'EXPIRED'
  /** The certificate is that of another server. */
  | 'OTHER_SERVER'
  | 'CERTIFICATE_REQUIRED'
  | 'CERTIFICATE_REFUSED';

export interface TlsFault {
  readonly code: TlsFaultCode;
  /** One line for an operator, which names the server. */
  readonly message: string;
}

/** Asked at each dial, so that files can be replaced. */
export type ReadTls = () => NatsTls;

export function filesOf({ ca, own }: NatsTls): TlsFiles {
  return { ca, cert: own?.cert, key: own?.key };
}

/** Starts TLS on the connection to `host`. Its certificate may name any of `servers`. */
export function secure(
  to: { readonly socket: Socket; readonly host: string },
  servers: readonly string[],
  files: TlsFiles,
): TLSSocket {
  const hosts = servers.map((server) => addressOf(server).host);
  return connectTls(to, files, {
    minVersion: 'TLSv1.3',
    checkServerIdentity: (_, certificate) => identityFault(hosts, certificate),
  });
}

/** Undefined: TLS is not what keeps this process from the server, or that does not answer. */
export async function tlsFault(
  server: string,
  read: ReadTls | undefined,
  timeoutMs: number,
): Promise<TlsFault | undefined> {
  const signal = AbortSignal.timeout(timeoutMs);
  const { host, port } = addressOf(server);
  const socket = dial({ host, port, ...dialOptions() });
  // What comes after the answer.
  socket.on('error', () => undefined);
  const at = `the nats-server at ${hostPort(host, port)}`;
  try {
    const { info } = await greeting(socket, signal);
    const { tls_required: isRequired, tls_available: isOffered } = info;
    if (read === undefined) {
      if (isRequired !== true) return undefined;
      const message = `${at} speaks TLS alone, and this process has no authority to know it by`;
      return { code: 'TLS_REQUIRED', message };
    }
    if (isRequired !== true && isOffered !== true) {
      return { code: 'NO_TLS', message: `${at} does not speak TLS` };
    }
    const tls = read();
    const fault = await handshakeFault(socket, { at, server, tls, signal });
    return fault && (ownExpiry(at, tls) ?? fault);
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}

function ownExpiry(at: string, tls: NatsTls): TlsFault | undefined {
  const nowMs = Date.now();
  for (const validity of validitiesOf(filesOf(tls), nowMs)) {
    const why = whyInvalid(validity, nowMs);
    if (why === undefined) continue;
    return {
      code: 'EXPIRED',
      message: `no TLS with ${at}: the ${validity.kind} of nats_tls ${why}`,
    };
  }
  return undefined;
}

/** Whether OpenSSL has refused a chain because of its dates. */
export function isExpiry(code: unknown): boolean {
  return code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID';
}

interface Handshake {
  readonly at: string;
  readonly server: string;
  readonly tls: NatsTls;
  readonly signal: AbortSignal;
}

async function handshakeFault(
  socket: Socket,
  { at, server, tls, signal }: Handshake,
): Promise<TlsFault | undefined> {
  const encrypted = secure({ socket, host: addressOf(server).host }, [server], filesOf(tls));
  try {
    await once(encrypted, 'secureConnect', { signal });
  } catch (error) {
    const code = tlsErrorCode(error);
    if (code === undefined) return undefined;
    return code === 'ERR_TLS_CERT_ALTNAME_INVALID'
      ? { code: 'OTHER_SERVER', message: `${at} has a certificate for other names` }
      : {
          code: isExpiry(code) ? 'EXPIRED' : 'SERVER_NOT_TRUSTED',
          message: `the certificate of ${at} is refused (${code})`,
        };
  }
  try {
    // It looks at the certificate of a client after that one's handshake, and answers anything but a refused one.
    encrypted.write('PING\r\n');
    await once(encrypted, 'data', { signal });
    return undefined;
  } catch (error) {
    if (signal.aborted) return undefined;
    if (tls.own === undefined) {
      return { code: 'CERTIFICATE_REQUIRED', message: `${at} asks for a certificate` };
    }
    const message = `${at} refuses the certificate of this process (${tlsErrorCode(error) ?? 'it hangs up'})`;
    return { code: 'CERTIFICATE_REFUSED', message };
  } finally {
    encrypted.destroy();
  }
}

/** Undefined: the error is one of the network. */
export function tlsErrorCode(error: unknown): string | undefined {
  const { code, syscall } = (error ?? {}) as Partial<NodeJS.ErrnoException>;
  return syscall === undefined && code !== 'ABORT_ERR' ? code : undefined;
}

/** Each of the servers may be any of them: they are one bus. */
function identityFault(hosts: readonly string[], certificate: PeerCertificate): Error | undefined {
  const faults = hosts.map((host) => checkServerIdentity(host, certificate));
  return faults.includes(undefined) ? undefined : faults[0];
}

/** The INFO line that a nats-server sends first, and all bytes that were read with it. */
export async function greeting(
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
