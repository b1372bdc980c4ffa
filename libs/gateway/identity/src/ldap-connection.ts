/**
 * One connection to an LDAP directory: LDAPS, StartTLS (RFC 4513, section 3), or plain within this
 * machine.
 *
 * Invariant: where TLS is asked for, a password is sent and an answer is trusted only after the
 * server's certificate was verified. So this file performs the handshake itself, and gives the
 * finished socket to the ldapts library. The library's own `startTLS` is unsafe: it would keep
 * unverified bytes from before the handshake, and reconnect without TLS.
 */
import { once } from 'node:events';
import { connect as connectPlain, type Socket } from 'node:net';
import type { Client } from 'ldapts';
import { connectTls, checkedDialOptions, type ReadTls } from '@kvstore/outbound';

export interface LdapServer {
  readonly host: string;
  readonly port: number;
  readonly security: 'ldaps' | 'start-tls' | 'none';
  /** The CAs to trust for the server, instead of the public ones. */
  readonly tls: ReadTls | undefined;
  /** The timeout for connecting, and separately for each response. */
  readonly timeoutMs: number;
}

/** The server has answered the request for StartTLS with an error. */
export class StartTlsRefused extends Error {
  override readonly name = 'StartTlsRefused';
}

const START_TLS = '1.3.6.1.4.1.1466.20037';

/** Closes the connection when `use` has settled. */
export async function withConnection<Result>(
  server: LdapServer,
  use: (client: Client) => Promise<Result>,
): Promise<Result> {
  // Imported lazily, because loading it would add 100 ms to every start.
  const { Client: LdapClient, ResultCodeError } = await import('ldapts');
  const { host, port, security, tls, timeoutMs } = server;
  const signal = AbortSignal.timeout(timeoutMs);
  const clientOn = (socket: Socket): Client =>
    new LdapClient({
      // The client uses our socket and opens none itself, so any address will do.
      url: 'ldap://localhost',
      timeout: timeoutMs,
      connectTimeout: timeoutMs,
      createConnection: () => socket,
    });
  // `isLoopbackOnly` restricts an unencrypted connection to this machine.
  const plain = connectPlain({
    host,
    port,
    ...checkedDialOptions({ isLoopbackOnly: security === 'none' }),
  });
  // The empty listener keeps a socket error from crashing the process. The error still fails the
  // pending `once` or LDAP request.
  let socket = plain.on('error', () => undefined);
  try {
    await once(plain, 'connect', { signal });
    if (security === 'start-tls') {
      // A temporary client sends only the StartTLS request, which is an LDAP extended operation
      // (`exop`).
      await clientOn(plain)
        .exop(START_TLS)
        .catch((error: unknown) => {
          throw error instanceof ResultCodeError ? new StartTlsRefused() : error;
        });
    }
    if (security !== 'none') {
      socket = connectTls({ socket: plain, host }, tls?.()).on('error', () => undefined);
      await once(socket, 'secureConnect', { signal });
    }
    const client = clientOn(socket);
    return await use(client).finally(() => client.unbind().catch(() => undefined));
  } finally {
    socket.destroy();
    plain.destroy();
  }
}

/** Returns the LDAP result code (RFC 4511), or undefined if the error is not a server response. */
export function resultCodeOf(error: unknown): number | undefined {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'number' ? code : undefined;
}
